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

// Candidates returns the servers that could be promoted, best first. It prefers fewer risks, then more transactions
// received, then no SQL error, then more transactions applied.
func Candidates(l topology.Servers) []Candidate {
	fit := l.Usable().Where(func(s *topology.State) bool { return !s.Writable })
	slices.SortStableFunc(fit, func(a, b *topology.State) int {
		return cmp.Or(
			cmp.Compare(len(promotionRisks(l, a)), len(promotionRisks(l, b))),
			cmp.Compare(b.Received().Count(), a.Received().Count()),
			cmp.Compare(len(a.Source.SQLError), len(b.Source.SQLError)),
			cmp.Compare(b.Applied.Count(), a.Applied.Count()),
		)
	})

	list := make([]Candidate, len(fit))
	for i, s := range fit {
		list[i] = Candidate{s.Name, promotionRisks(l, s)}
	}

	return list
}

// promotionRisks returns the reasons why promoting the server next could lose acknowledged commits.
// Either of two cases rules out a loss: the last primary answers and the candidate has all its
// transactions, or all other servers are semi-sync replicas and the candidate has all their
// transactions.
func promotionRisks(l topology.Servers, next *topology.State) (risks []string) {
	last := l.Latest()

	if next.Errant() {
		risks = append(risks, fmt.Sprintf("%s has transactions of its own, up to %s", next.Name, next.ErrantGTIDs()))
		if n := next.SlavePos.Behind(next.Source.Received); n > 0 {
			risks = append(risks, fmt.Sprintf("%s can't apply %s that it has received",
				next.Name, topology.Transactions(n)))
		}
	}

	if extra := next.Injected(); len(extra) > 0 {
		risks = append(risks, fmt.Sprintf("%s has transactions that did not come from %s: %s",
			next.Name, next.Record.Name, extra))
	}

	if next.Stranded() {
		risks = append(risks, next.Name+" has missed transactions since its primary's binary log was reset or bypassed")
	}
	if next.Source.Filter != "" {
		risks = append(risks, fmt.Sprintf("%s has %s, and may have dropped commits", next.Name, next.Source.Filter))
	}

	var old *topology.State
	for _, s := range l.Usable() {
		switch {
		case s.ID == last.ServerID && s.Record.Epoch == last.Epoch:
			old = s
		case s.Record.Epoch < last.Epoch && !s.Witness: // an earlier failover has dealt with what it has
		default:
			risks = append(risks, lacking(next, s)...)
		}
	}

	switch {
	case old != nil && !old.Writable && lacking(next, old) == nil && l.HasMajority() && !anyFollowsSilent(l):
		return risks
	case old == nil || witnessRisks(l) == nil && !old.Witness:
		return append(risks, witnessRisks(l)...)
	}

	return slices.Concat(risks, lacking(next, old), witnessRisks(l))
}

// lacking returns a sentence about the transactions that other has and s lacks, or nil if there are none.
func lacking(s, other *topology.State) []string {
	missing := slices.Concat(s.FullHistory(), other.Injected()).Lacks(other.Received())
	if len(missing) == 0 && s.Record.Epoch == other.Record.Epoch && other.Applied.Behind(s.Applied) > 0 && !s.Errant() &&
		other.Record.Heartbeat-s.Record.Heartbeat > topology.HeartbeatLimit { // sequence numbers were used twice
		return []string{fmt.Sprintf("%s has older data than %s, although its position is higher", s.Name, other.Name)}
	}
	if len(missing) == 0 {
		return nil
	}

	return []string{fmt.Sprintf("%s lacks %s that %s has, up to %s",
		s.Name, topology.Transactions(max(1, s.Received().Behind(missing))), other.Name, missing)}
}

// anyFollowsSilent reports whether any server replicates from an unreachable server, which may therefore be a newer
// primary.
func anyFollowsSilent(l topology.Servers) bool {
	return slices.ContainsFunc(l, func(s *topology.State) bool {
		return slices.ContainsFunc(l.Silent(), func(source *topology.State) bool { return s.Follows(source.Address) })
	})
}

// witnessRisks returns the reasons why the reachable semi-sync replicas may not hold every acknowledged commit.
func witnessRisks(l topology.Servers) (risks []string) {
	last := l.Latest()
	if p := l.Primary(); primaryWasAlone(l) && (p == nil || !p.Witness) { // a primary that is still a witness has never opened
		risks = append(risks, last.Name+" was committing alone, without waiting for a replica")
	}

	if r := FinalRecord(l); r != nil {
		risks = append(risks, OutsiderRisks(l, r.Ackers)...)
	}

	others := l.Where(func(s *topology.State) bool { return !s.Usable() || !s.Witness })
	if len(others) <= 1 { // a primary that takes writes is no witness, so it is this one
		return risks
	}

	for _, s := range others {
		switch {
		case s.Name == last.Name:
		case s.Err != nil:
			risks = append(risks, fmt.Sprintf("%s may have commits that no other server has (%s)",
				s.Name, session.Brief(s.Err)))
		case s.Broken():
			risks = append(risks, fmt.Sprintf("%s has stopped applying, and may have lost commits that it acknowledged", s.Name))
		default:
			risks = append(risks, fmt.Sprintf("%s has restarted or left semi-sync, and may lack commits after %s",
				s.Name, cmp.Or(s.Received().String(), "the start")))
		}
	}

	return risks
}

func primaryWasAlone(l topology.Servers) bool {
	r := FinalRecord(l)
	return r != nil && r.Alone != topology.NotAlone
}

// FinalRecord returns Drover's replicated state (drover.state and drover.notes) from the server
// that has applied the most. It returns nil while that server's relay log holds more, because the
// state may still change. A failover checks again when the elected server has applied everything.
func FinalRecord(l topology.Servers) *topology.Record {
	var best *topology.State
	odd := func(s *topology.State) bool { return s.Broken() || len(s.Injected()) > 0 }
	for _, s := range l.Usable() {
		if s.Record.Epoch == l.Latest().Epoch && (best == nil || odd(best) && !odd(s) ||
			odd(best) == odd(s) && best.Applied.Behind(s.Applied) > 0) {
			best = s
		}
	}

	if best == nil || best.Applied.Behind(best.Received()) > 0 {
		return nil
	}

	return &best.Record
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
