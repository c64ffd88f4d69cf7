// Package decide has the decisions of a database failover, without I/O: which server can be promoted without losing a
// commit, whether a primary may take writes again, and what an agent does next. docs/design/database.md has the proofs.
package decide

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

const (
	// AloneAfter is how long commits wait for a replica that is gone, before the primary asks to go
	// on alone. It outlasts a replica's reconnect.
	AloneAfter = 3 * time.Second
	// closedLimit is how long the replicas leave a read-only primary to its own agent, or to a command.
	closedLimit = 3 * time.Second
	// hungLimit is how long a server that answers may finish no commit. A backup's lock or a large
	// transaction is shorter.
	hungLimit = 20 * time.Second
)

// An Action is a step that failover auto takes.
type Action string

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
	Limit      Limit
	NeverAlone bool // writes wait for a replica, however long

	Servers       topology.Servers
	Self          *topology.State
	SinceCommit   time.Duration // for which the primary has finished no commit
	SinceWritable time.Duration // for which no server has taken writes

	StoreDown       bool   // the store does not answer
	LeaseHolder     string // the server that has the lease; empty: it is free
	Tally           arbiter.Tally
	RecentFailovers int      // automatic failovers within the limit's period
	Arbiters        []string // by the roster
	TooFewMachines  bool     // the cluster can't decide without one of its machines
	LacksRole       string   // a server that may not write the database's keys in the store
	QuorumRisk      string   // see the function quorumRisk; only a status sets it
	Paused          bool
}

// DeservesLease reports whether the local server is a primary that works, or that only waits for a replica.
func (v *View) DeservesLease() bool {
	return v.Self == v.Servers.Writer() && (v.SinceCommit < hungLimit || v.Self.LacksAcks())
}

// Decide returns the local agent's next action. If writes have stopped and no action is allowed, it returns the reason.
func (v *View) Decide() (Action, string) {
	p := v.Servers.Writer()
	switch {
	case v.Self == p:
		return v.asPrimary()
	case p != nil && MustRejoin(v.Self, p):
		return v.unlessPaused(Rejoin)
	case !v.Self.Usable(), p != nil && v.SinceCommit < hungLimit:
		return Nothing, ""
	case v.Self == v.Servers.Primary() && v.mayResumeAlone():
		return v.byVote(Reopen, v.refusesAlone())
	case p == nil && v.Servers.Primary() != nil && v.SinceWritable < closedLimit:
		return Nothing, ""
	}

	if why := v.FailoverObstacle(); why != "" || v.LeaseHolder != "" {
		return Nothing, why
	}

	return FailOver, ""
}

func (v *View) asPrimary() (Action, string) {
	s := v.Self
	term, arbiters, ok := s.Record.Term()
	switch last := v.Tally.Motion; {
	case s.LacksAcks() && v.SinceCommit >= AloneAfter:
		if len(v.Servers.Witnesses(s)) > 0 && v.SinceCommit < hungLimit { // a replica is connected, and only slow
			return Nothing, ""
		}

		if why := v.AloneObstacle(); why != "" || v.LeaseHolder != s.Name {
			return Nothing, why
		}

		return GoAlone, ""

	case v.StoreDown || last.Epoch > term.Epoch:

	case s.Record.Alone != topology.NotAlone:
		if order := last.Compare(term); order < 0 || order == 0 && last.Outcome == arbiter.Open {
			return AnnounceAlone, ""
		}

	case s.Protected() && len(v.Servers.Witnesses(s)) > 0 && (!ok || last != arbiter.Motion{Term: term} || !slices.Equal(arbiters, v.Arbiters)):
		return BeginTerm, ""
	}

	return Nothing, ""
}

// MustRejoin reports whether s has missed the promotion of p, and can't catch up as it is.
func MustRejoin(s, p *topology.State) bool {
	return s.Cloning ||
		s.Usable() && s.Record.Epoch < p.Record.Epoch && (!s.Follows(p.Address) || s.Source.IOErrno == sqlconn.CodeBinlogGone)
}

// mayResumeAlone reports whether the local server is a restarted primary that was alone, and still has no replica.
func (v *View) mayResumeAlone() bool {
	return v.Self.Record.Alone != topology.NotAlone &&
		len(v.Servers.Silent()) > 0 &&
		Superseded(v.Servers, v.Self) == nil
}

// refusesAlone returns an error if the store already shows that the primary can't go on alone.
func (v *View) refusesAlone() error {
	p := v.Servers.Primary()
	term, _, _ := p.Record.Term()
	if p.Record.Alone != topology.NotAlone && v.Tally.Motion.Compare(term) < 0 { // it announces the term first
		return nil
	}
	return v.Tally.Allows(arbiter.Motion{Term: term, Outcome: arbiter.Alone})
}

const whyPaused = "the cluster is paused"

func (v *View) unlessPaused(a Action) (Action, string) {
	if v.Paused {
		return Nothing, whyPaused
	}
	return a, ""
}

func (v *View) byVote(a Action, refusal error) (Action, string) {
	switch {
	case v.StoreDown && !v.Paused:
		return Nothing, store.ErrUnavailable.Error()
	case refusal != nil && !v.Paused:
		return Nothing, refusal.Error()
	}

	return v.unlessPaused(a)
}

// AloneObstacle returns why the writable primary may not go on alone, or "".
func (v *View) AloneObstacle() string {
	if v.NeverAlone {
		return "drover.conf says without_replica wait"
	}
	_, why := v.byVote(GoAlone, cmp.Or(Superseded(v.Servers, v.Servers.Writer()), v.refusesAlone()))
	return why
}

// FailoverObstacle returns why no server may take over, or "". A primary that is still writable counts as down.
func (v *View) FailoverObstacle() string {
	if _, why := v.byVote(FailOver, nil); why != "" {
		return why
	}

	if p := RefusingPrimary(v.Servers); p != nil {
		return p.Name + " refuses the login"
	}

	l := withoutWriter(v.Servers)
	candidates := Candidates(l)
	last := l.Latest()

	if len(candidates) == 0 {
		return "no replica can take over"
	}

	next := l[slices.IndexFunc(l, func(s *topology.State) bool { return s.Name == candidates[0].Name })]
	risks := candidates[0].Risks
	if r := FinalRecord(l); r != nil && len(risks) == 0 && NeedsVote(l, next, r) {
		term, _, _ := r.Term()
		if err := v.Tally.Allows(arbiter.Motion{Term: term, Outcome: arbiter.Replace}); err != nil {
			risks = append(risks, AloneRisk(last.Name, err))
		}
	}

	switch {
	case len(risks) > 0:
		return "commits could be lost: " + strings.Join(risks, "; ")
	case next.Name != last.Name:
		return v.limitReached()
	}

	return ""
}

func (v *View) limitReached() string {
	if err := v.Limit.Check(v.RecentFailovers); err != nil {
		return err.Error()
	}
	return ""
}

// withoutWriter returns l with a silent server in place of the writable primary.
func withoutWriter(l topology.Servers) topology.Servers {
	all := slices.Clone(l)
	if i := slices.Index(l, l.Writer()); i >= 0 {
		all[i] = &topology.State{Member: l[i].Member, Err: ErrCantCommit}
	}
	return all
}

var ErrCantCommit = errors.New("it can't commit")
