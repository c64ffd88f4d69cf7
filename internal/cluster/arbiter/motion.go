// Package arbiter makes two things exclusive: that a database's primary goes on without its replicas, and that the
// replicas replace it. Each side needs signed votes from a majority of the arbiters, and an arbiter remembers its vote
// on disk. The store only carries the messages, so a voter that lies can delay a decision, but not make both sides win.
// See docs/design/database.md#automatic-failover.
package arbiter

import (
	"cmp"
	"slices"
)

// A Term is a time in which one primary waits for a replica at each commit. It has at most one outcome.
type Term struct {
	Epoch uint64 `json:"epoch"` // grows with each promotion
	Round uint64 `json:"round"` // grows each time that the primary has a replica again
}

// Compare returns -1, 0 or 1 if t is older than other, the same, or newer.
func (t Term) Compare(other Term) int {
	return cmp.Or(cmp.Compare(t.Epoch, other.Epoch), cmp.Compare(t.Round, other.Round))
}

// An Outcome is how a term ends.
type Outcome string

// The outcomes of a term.
const (
	Open    Outcome = ""        // it has not ended
	Alone   Outcome = "alone"   // the primary may commit without a replica
	Replace Outcome = "replace" // a replica may take over
)

// A Motion is a term with its outcome. A database server proposes it, and an arbiter votes by repeating it.
type Motion struct {
	Term
	Outcome Outcome `json:"outcome,omitempty"`
}

// after returns the vote of an arbiter that has voted for m, and hears next. It never returns to an older term, and
// never changes a term's outcome.
func (m Motion) after(next Motion) Motion {
	if order := next.Compare(m.Term); order > 0 || order == 0 && m.Outcome == Open {
		return next
	}
	return m
}

// A Tally is what the store says about one database, without the values whose signatures are wrong.
type Tally struct {
	Motion Motion            // the last one proposed; zero if there is none
	Votes  map[string]Motion // by machine ID
}

// Carried reports whether a majority of the arbiters, which are machine IDs, has voted for m.
func (t Tally) Carried(m Motion, arbiters []string) bool {
	return Majority(arbiters, func(id string) bool { return m != Motion{} && t.Votes[id] == m })
}

// defeated reports whether m can't get a majority any more.
func (t Tally) defeated(m Motion, arbiters []string) bool {
	return !Majority(arbiters, func(id string) bool { return t.Votes[id].after(m) == m })
}

// Majority reports whether more than half of the arbiters agree, or half of them including the first. Any two
// majorities share an arbiter.
func Majority(arbiters []string, agrees func(id string) bool) bool {
	n := len(slices.DeleteFunc(slices.Clone(arbiters), func(id string) bool { return !agrees(id) }))
	return 2*n > len(arbiters) || n > 0 && 2*n == len(arbiters) && agrees(arbiters[0])
}
