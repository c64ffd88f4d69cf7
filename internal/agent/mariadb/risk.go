package mariadb

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

// candidates returns the servers that could be promoted, best first. It prefers fewer risks, then more transactions
// received, then no SQL error, then more transactions applied.
func (l servers) candidates() []Candidate {
	fit := l.usable().where(func(s *server) bool { return !s.writable })
	slices.SortStableFunc(fit, func(a, b *server) int {
		return cmp.Or(
			cmp.Compare(len(l.risks(a)), len(l.risks(b))),
			cmp.Compare(b.reach().Count(), a.reach().Count()),
			cmp.Compare(len(a.source.sqlError), len(b.source.sqlError)),
			cmp.Compare(b.applied.Count(), a.applied.Count()),
		)
	})
	list := make([]Candidate, len(fit))
	for i, s := range fit {
		list[i] = Candidate{s.Name, l.risks(s)}
	}
	return list
}

func (l servers) majority() bool { return 2*len(l.usable()) > len(l) }

// risks returns the reasons why promoting the server next could lose acknowledged commits. Either of two cases rules out a
// loss: the last primary answers and the candidate has all its transactions, or all other servers are semi-sync replicas and
// the candidate has all their transactions.
func (l servers) risks(next *server) (risks []string) {
	last := l.latest()
	if next.errant() {
		risks = append(risks, fmt.Sprintf("%s has transactions of its own, up to %s", next.Name, next.strays()))
		if n := next.slavePos.Behind(next.source.received); n > 0 {
			risks = append(risks, fmt.Sprintf("%s can't apply %s that it has received", next.Name, transactions(n)))
		}
	}
	if extra := next.injected(); len(extra) > 0 {
		risks = append(risks, fmt.Sprintf("%s has transactions that did not come from %s: %s", next.Name, next.record.name, extra))
	}
	if next.stranded() {
		risks = append(risks, next.Name+" has missed transactions since its primary's binary log was reset or bypassed")
	}
	if next.source.filter != "" {
		risks = append(risks, fmt.Sprintf("%s has %s, and may have dropped commits", next.Name, next.source.filter))
	}
	var old *server
	for _, s := range l.usable() {
		switch {
		case s.id == last.serverID && s.record.epoch == last.epoch:
			old = s
		case s.record.epoch < last.epoch && !s.witness: // an earlier failover has dealt with what it has
		default:
			risks = append(risks, next.lacking(s)...)
		}
	}
	switch {
	case old != nil && !old.writable && next.lacking(old) == nil && l.majority() && !l.followSilent():
		return risks
	case old == nil || l.unvouched() == nil && !old.witness:
		return append(risks, l.unvouched()...)
	}
	return slices.Concat(risks, next.lacking(old), l.unvouched())
}

// lacking returns a sentence about the transactions that other has and s lacks, or nil if there are none.
func (s *server) lacking(other *server) []string {
	missing := slices.Concat(s.holds(), other.injected()).Lacks(other.reach())
	if len(missing) == 0 && s.record.epoch == other.record.epoch && other.applied.Behind(s.applied) > 0 && !s.errant() &&
		other.record.heartbeat-s.record.heartbeat > heartbeatLimit { // sequence numbers were used twice
		return []string{fmt.Sprintf("%s has older data than %s, although its position is higher", s.Name, other.Name)}
	}
	if len(missing) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s lacks %s that %s has, up to %s", s.Name, transactions(max(1, s.reach().Behind(missing))), other.Name, missing)}
}

// followSilent reports whether any server replicates from an unreachable server, which may therefore be a newer
// primary.
func (l servers) followSilent() bool {
	return slices.ContainsFunc(l, func(s *server) bool { return slices.ContainsFunc(l.silent(), s.follows) })
}

// unvouched returns the reasons why the reachable semi-sync replicas may not hold every acknowledged commit.
func (l servers) unvouched() (risks []string) {
	last := l.latest()
	if p := l.primary(); l.wasAlone() && (p == nil || !p.witness) { // a primary that is still a witness has never opened
		risks = append(risks, last.name+" was committing alone, without waiting for a replica")
	}
	if r := l.finalRecord(); r != nil {
		risks = append(risks, l.outsiders(r.ackers)...)
	}
	others := l.where(func(s *server) bool { return !s.usable() || !s.witness })
	if len(others) <= 1 { // a primary that takes writes is no witness, so it is this one
		return risks
	}
	for _, s := range others {
		switch {
		case s.Name == last.name:
		case s.err != nil:
			risks = append(risks, fmt.Sprintf("%s may have commits that no other server has (%s)", s.Name, session.Brief(s.err)))
		case s.broken():
			risks = append(risks, fmt.Sprintf("%s has stopped applying, and may have lost commits that it acknowledged", s.Name))
		default:
			risks = append(risks, fmt.Sprintf("%s has restarted or left semi-sync, and may lack commits after %s", s.Name, cmp.Or(s.reach().String(), "the start")))
		}
	}
	return risks
}

func (l servers) wasAlone() bool {
	r := l.finalRecord()
	return r != nil && r.alone != notAlone
}

// finalRecord returns Drover's replicated state (drover.state and drover.notes) from the server that has applied the most.
// It returns nil while that server's relay log holds more, because the state may still change. A failover checks again when
// the elected server has applied everything.
func (l servers) finalRecord() *record {
	var best *server
	odd := func(s *server) bool { return s.broken() || len(s.injected()) > 0 }
	for _, s := range l.usable() {
		if s.record.epoch == l.latest().epoch && (best == nil || odd(best) && !odd(s) ||
			odd(best) == odd(s) && best.applied.Behind(s.applied) > 0) {
			best = s
		}
	}
	if best == nil || best.applied.Behind(best.reach()) > 0 {
		return nil
	}
	return &best.record
}
