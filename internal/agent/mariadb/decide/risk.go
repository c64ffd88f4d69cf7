package decide

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// A Candidate is a server that could become the primary.
type Candidate struct {
	Name  string
	Risks []string // why acknowledged commits could be lost if it wins
}

// Candidates returns the servers that could be promoted, best first.
func Candidates(l topology.Servers) []Candidate {
	ranked := rank(l)

	candidates := make([]Candidate, len(ranked))
	for i, s := range ranked {
		candidates[i] = Candidate{Name: s.Name, Risks: promotionRisks(l, s)}
	}

	return candidates
}

// rank returns the usable servers that are read-only, best first. It prefers fewer risks, then more transactions
// received, then no SQL error, then more transactions applied.
func rank(l topology.Servers) topology.Servers {
	ranked := l.Usable().Where(func(s *topology.State) bool { return !s.Writable })

	slices.SortStableFunc(ranked, func(a, b *topology.State) int {
		return cmp.Or(
			cmp.Compare(len(promotionRisks(l, a)), len(promotionRisks(l, b))),
			cmp.Compare(b.Received().Count(), a.Received().Count()),
			cmp.Compare(len(a.Source.SQLError), len(b.Source.SQLError)),
			cmp.Compare(b.Applied.Count(), a.Applied.Count()),
		)
	})

	return ranked
}

// promotionRisks returns the reasons why promoting next could lose acknowledged commits. Either of two proofs rules out
// a loss:
//
//   - By the old primary: it answers and is read-only, and next has all its transactions.
//   - By the witnesses: all servers but one are witnesses, and next has all their transactions.
func promotionRisks(l topology.Servers, next *topology.State) []string {
	risks := dataRisks(next)

	last := l.Latest()
	var old *topology.State
	for _, s := range l.Usable() {
		switch {
		case s.ID == last.ServerID && s.Record.Epoch == last.Epoch:
			old = s
		case s.Record.Epoch < last.Epoch && !s.Witness:
			// An earlier failover has dealt with this server's transactions.
		default:
			risks = append(risks, lacking(next, s)...)
		}
	}

	unproven := witnessRisks(l)
	if old == nil {
		return append(risks, unproven...)
	}

	// Every safe promotion involves a majority, so a newer primary would show in a record or as a replica's source.
	noNewerPrimary := l.HasMajority() && !anyFollowsSilent(l)
	missing := lacking(next, old)

	provenByPrimary := !old.Writable && missing == nil && noNewerPrimary
	provenByWitnesses := unproven == nil && !old.Witness
	if provenByPrimary || provenByWitnesses {
		return risks
	}

	return slices.Concat(risks, missing, unproven)
}

// dataRisks returns the reasons why the data of s may differ from its primary's, whatever its position says.
func dataRisks(s *topology.State) (risks []string) {
	add := func(format string, args ...any) {
		risks = append(risks, fmt.Sprintf(format, args...))
	}

	if s.Errant() {
		add("%s has transactions of its own, up to %s", s.Name, s.ErrantGTIDs())
		if n := s.SlavePos.Behind(s.Source.Received); n > 0 {
			add("%s can't apply %s that it has received", s.Name, topology.Transactions(n))
		}
	}
	if extra := s.Injected(); len(extra) > 0 {
		add("%s has transactions that did not come from %s: %s", s.Name, s.Record.Name, extra)
	}
	if s.Stranded() {
		add("%s has missed transactions since its primary's binary log was reset or bypassed", s.Name)
	}
	if s.Source.Filter != "" {
		add("%s has %s, and may have dropped commits", s.Name, s.Source.Filter)
	}

	return risks
}

// lacking returns a sentence about the transactions that peer has and s lacks, or nil if there are none.
func lacking(s, peer *topology.State) []string {
	// The peer's injected transactions did not come from the primary, so s does not need them.
	missing := slices.Concat(s.FullHistory(), peer.Injected()).Lacks(peer.Received())
	if len(missing) > 0 {
		count := topology.Transactions(max(1, s.Received().Behind(missing)))
		return []string{fmt.Sprintf("%s lacks %s that %s has, up to %s", s.Name, count, peer.Name, missing)}
	}

	// After RESET MASTER, a primary uses sequence numbers again. Only the heartbeat then shows whose data is newer.
	seemsAhead := s.Record.Epoch == peer.Record.Epoch && peer.Applied.Behind(s.Applied) > 0 && !s.Errant()
	hasOlderData := peer.Record.Heartbeat-s.Record.Heartbeat > topology.HeartbeatLimit
	if seemsAhead && hasOlderData {
		return []string{fmt.Sprintf("%s has older data than %s, although its position is higher", s.Name, peer.Name)}
	}

	return nil
}

// anyFollowsSilent reports whether any server replicates from an unreachable server, which may therefore be a newer
// primary.
func anyFollowsSilent(l topology.Servers) bool {
	return slices.ContainsFunc(l.Silent(), func(s *topology.State) bool { return hasFollower(l, s) })
}

// hasFollower reports whether any server is set to replicate from source.
func hasFollower(l topology.Servers, source *topology.State) bool {
	return slices.ContainsFunc(l, func(s *topology.State) bool { return s.Follows(source.Address) })
}

// witnessRisks returns the reasons why the witnesses that answer may not have every acknowledged commit.
func witnessRisks(l topology.Servers) (risks []string) {
	oldName := l.Latest().Name

	if r := FinalRecord(l); r != nil {
		// A new primary stops being a witness when it becomes writable.
		p := l.Primary()
		neverWritable := p != nil && p.Witness
		if r.Alone != topology.NotAlone && !neverWritable {
			risks = append(risks, oldName+" was committing alone, without waiting for a replica")
		}

		risks = append(risks, OutsiderRisks(l, r.Ackers)...)
	}

	// A primary that takes writes is no witness. So if only one server is no witness, that server is the primary.
	nonWitnesses := l.Where(func(s *topology.State) bool { return !s.Usable() || !s.Witness })
	if len(nonWitnesses) <= 1 {
		return risks
	}

	for _, s := range nonWitnesses {
		if s.Name != oldName {
			risks = append(risks, nonWitnessRisk(s))
		}
	}

	return risks
}

// nonWitnessRisk says why a failover can't rely on a replica that is not known to be a witness.
func nonWitnessRisk(s *topology.State) string {
	switch {
	case s.Err != nil:
		return fmt.Sprintf("%s may have commits that no other server has (%s)", s.Name, session.Brief(s.Err))
	case s.Broken():
		return fmt.Sprintf("%s has stopped applying, and may have lost commits that it acknowledged", s.Name)
	default:
		position := cmp.Or(s.Received().String(), "the start")
		return fmt.Sprintf("%s has restarted or left semi-sync, and may lack commits after %s", s.Name, position)
	}
}

// FinalRecord returns Drover's replicated state (drover.state and drover.notes) from the server
// that has applied the most. It returns nil while that server's relay log holds more, because the
// state may still change. A failover checks again when the elected server has applied everything.
func FinalRecord(l topology.Servers) *topology.Record {
	epoch := l.Latest().Epoch

	var best *topology.State
	for _, s := range l.Usable() {
		if s.Record.Epoch != epoch {
			continue
		}
		if best == nil || hasBetterRecord(s, best) {
			best = s
		}
	}

	if best == nil || best.Applied.Behind(best.Received()) > 0 {
		return nil
	}
	return &best.Record
}

// hasBetterRecord reports whether the record of a is to be preferred to the record of b. A sound server wins even if it
// has applied less, because the position of an unsound server may count transactions that are not the primary's.
func hasBetterRecord(a, b *topology.State) bool {
	sound := func(s *topology.State) bool { return !s.Broken() && len(s.Injected()) == 0 }

	if sound(a) != sound(b) {
		return sound(a)
	}
	return b.Applied.Behind(a.Applied) > 0
}

// OutsiderRisks returns a warning for each host that is not in drover.conf but may have
// acknowledged semi-sync commits. Its argument is the primary's stored list of the hosts that may
// acknowledge.
func OutsiderRisks(l topology.Servers, a topology.Ackers) (risks []string) {
	for _, host := range l.Unlisted(a) {
		risks = append(risks, host+" is not in drover.conf, and may have acknowledged commits")
	}

	for _, name := range a.Strangers {
		risks = append(risks, "the replica "+name+" may have acknowledged commits")
	}

	return risks
}
