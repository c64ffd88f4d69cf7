// Package decide has the decisions of a database failover, without I/O: which server can be promoted without losing a
// commit, whether a primary may take writes again, and what an agent does next. docs/design/database.md has the proofs.
package decide

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

const (
	// AloneAfter is how long commits wait for a replica that is gone, before the primary asks to go
	// on alone. It outlasts a replica's reconnect.
	AloneAfter = 3 * time.Second
	// readOnlyLimit is how long the replicas leave a read-only primary to its own agent, or to a command.
	readOnlyLimit = 3 * time.Second
	// hungLimit is how long a server that answers may finish no commit. A backup's lock or a large
	// transaction is shorter.
	hungLimit = 20 * time.Second
)

// An Action is a step that failover auto takes.
type Action string

// The actions. Each value completes the message "can't ...".
const (
	Nothing       Action = ""
	BeginTerm     Action = "begin a term"
	AnnounceAlone Action = "tell the cluster that it is alone"
	GoAlone       Action = "go on alone"
	Reopen        Action = "take writes again"
	FailOver      Action = "replace the primary"
	Rejoin        Action = "rejoin"
)

// A View is all that an agent knows when it decides. What comes from the store only chooses who
// acts: each action checks the servers again under their locks.
type View struct {
	// From drover.conf.
	Limit      Limit
	NeverAlone bool // writes wait for a replica, however long

	// From the database servers.
	Servers       topology.Servers
	Self          *topology.State // the local server; an element of Servers
	SinceCommit   time.Duration   // see Stopwatch
	SinceWritable time.Duration

	// From the store.
	StoreDown       bool
	LeaseHolder     string // a server's name; empty: the lease is free
	Tally           arbiter.Tally
	RecentFailovers int // the automatic failovers within the limit's period

	// From the cluster's roster.
	Arbiters       []string
	Paused         bool
	TooFewMachines bool   // the cluster can't decide without one of its machines
	LacksRole      string // a server that may not write the database's keys in the store
	QuorumRisk     string // see the function QuorumRisk; only Readiness needs it
}

// DeservesLease reports whether the local server is a primary that works, or that only waits for a replica.
func (v *View) DeservesLease() bool {
	return v.Self == v.Servers.Writer() && (v.SinceCommit < hungLimit || v.Self.LacksAcks())
}

// Decide returns the local agent's next action. If writes have stopped and no action is allowed, it returns the reason.
func (v *View) Decide() (Action, string) {
	writer := v.Servers.Writer()
	primary := v.Servers.Primary()
	writerWorks := writer != nil && v.SinceCommit < hungLimit

	switch {
	case v.Self == writer:
		return v.asPrimary()

	case writer != nil && MustRejoin(v.Self, writer):
		if v.Paused {
			return Nothing, whyPaused
		}
		return Rejoin, ""

	case !v.Self.Usable(), writerWorks:
		return Nothing, ""

	case v.Self == primary && v.mayResumeAlone():
		if why := v.voteObstacle(v.refusesAlone()); why != "" {
			return Nothing, why
		}
		return Reopen, ""

	case writer == nil && primary != nil && v.SinceWritable < readOnlyLimit:
		// The primary's own agent, or a command, may be about to make the primary writable.
		return Nothing, ""
	}

	if why := v.FailoverObstacle(); why != "" {
		return Nothing, why
	}

	// Either the primary's lease has yet to run out, or another agent is failing over.
	if v.LeaseHolder != "" {
		return Nothing, ""
	}

	return FailOver, ""
}

// asPrimary is Decide for the agent of the writable primary.
func (v *View) asPrimary() (Action, string) {
	s := v.Self
	if s.LacksAcks() && v.SinceCommit >= AloneAfter {
		return v.asWaitingPrimary()
	}

	term, arbiters, hasTerm := s.Record.Term()
	last := v.Tally.Motion
	if v.StoreDown || last.Epoch > term.Epoch {
		return Nothing, ""
	}

	if s.Record.Alone != topology.NotAlone {
		unannounced := last.Compare(term) < 0
		undecided := last.Compare(term) == 0 && last.Outcome == arbiter.Open
		if unannounced || undecided {
			return AnnounceAlone, ""
		}
		return Nothing, ""
	}

	// A term has at most one outcome, and fixed arbiters. So a vote or a change of the arbiters calls for a new term.
	termIsOpen := hasTerm && last == arbiter.Motion{Term: term} && slices.Equal(arbiters, v.Arbiters)
	hasWitness := len(v.Servers.Witnesses(s)) > 0
	if s.Protected() && hasWitness && !termIsOpen {
		return BeginTerm, ""
	}

	return Nothing, ""
}

// asWaitingPrimary is Decide for the agent of a primary whose commits wait for a replica.
func (v *View) asWaitingPrimary() (Action, string) {
	replicaIsOnlySlow := len(v.Servers.Witnesses(v.Self)) > 0 && v.SinceCommit < hungLimit
	if replicaIsOnlySlow {
		return Nothing, ""
	}

	if why := v.AloneObstacle(); why != "" {
		return Nothing, why
	}
	if v.LeaseHolder != v.Self.Name {
		return Nothing, ""
	}

	return GoAlone, ""
}

// MustRejoin reports whether s has an unfinished clone, or has missed the primary's promotion and can't catch up.
func MustRejoin(s, primary *topology.State) bool {
	if s.Cloning {
		return true
	}

	missedPromotion := s.Usable() && s.Record.Epoch < primary.Record.Epoch
	canCatchUp := s.Follows(primary.Address) && s.Source.IOErrno != sqlconn.CodeBinlogGone
	return missedPromotion && !canCatchUp
}

// mayResumeAlone reports whether the local server is a restarted primary that was alone, and still has no replica.
func (v *View) mayResumeAlone() bool {
	return v.Self.Record.Alone != topology.NotAlone &&
		len(v.Servers.Silent()) > 0 &&
		Superseded(v.Servers, v.Self) == nil
}
