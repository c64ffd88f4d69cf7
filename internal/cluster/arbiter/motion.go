// Package arbiter decides between a database's primary, which wants to go on without its replicas, and the replicas,
// which want to replace the primary. At most one side wins: each needs signed votes from a majority of the arbiters,
// and an arbiter saves its vote on disk. The store only carries the messages, so a voter of the store that lies can
// delay a decision, but can't make both sides win.
//
// See docs/design/database.md#automatic-failover.
package arbiter

import "cmp"

// A Term is a period in which one primary waits for a replica at each commit. It has at most one outcome.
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
	Open    Outcome = ""        // the term has not ended
	Alone   Outcome = "alone"   // the primary may commit without a replica
	Replace Outcome = "replace" // a replica may take over
)

// A Motion is a proposal for the outcome of a term. A database server writes the motion to the store, and an arbiter
// votes for the motion by signing a copy.
type Motion struct {
	Term
	Outcome Outcome `json:"outcome,omitempty"`
}

// nextVote returns how an arbiter whose last vote was m votes when it receives the motion next. An arbiter never
// returns to an older term, and never changes a term's outcome.
func (m Motion) nextVote(next Motion) Motion {
	order := next.Compare(m.Term)
	newerTerm := order > 0
	sameOpenTerm := order == 0 && m.Outcome == Open
	if newerTerm || sameOpenTerm {
		return next
	}

	return m
}

// A Tally is the current proposal about one database, and each arbiter's last vote.
type Tally struct {
	Motion Motion            // the latest proposal; zero if there is none
	Votes  map[string]Motion // by machine ID
}

// Carried reports whether a majority of the arbiters, which are machine IDs, has voted for m.
func (t Tally) Carried(m Motion, arbiters []string) bool {
	return Majority(arbiters, func(id string) bool { return m != Motion{} && t.Votes[id] == m })
}

// defeated reports whether m can't get a majority any more.
func (t Tally) defeated(m Motion, arbiters []string) bool {
	return !Majority(arbiters, func(id string) bool { return t.Votes[id].nextVote(m) == m })
}

// Majority reports whether more than half of the arbiters agree. In a tie, the first arbiter decides. Any two
// majorities therefore share an arbiter.
func Majority(arbiters []string, agrees func(id string) bool) bool {
	agreeing := 0
	for _, id := range arbiters {
		if agrees(id) {
			agreeing++
		}
	}

	tie := agreeing > 0 && 2*agreeing == len(arbiters)
	if tie {
		return agrees(arbiters[0])
	}

	return 2*agreeing > len(arbiters)
}
