package mariadb

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

const (
	// aloneAfter is how long commits wait for a replica that is gone, before the primary asks to go on alone. It outlasts a
	// replica's reconnect.
	aloneAfter = 3 * time.Second
	// closedLimit is how long the replicas leave a read-only primary to its own agent, or to a command.
	closedLimit = 3 * time.Second
	// hungLimit is how long a server that answers may finish no commit. A backup's lock or a large transaction is shorter.
	hungLimit = 20 * time.Second
)

// An action is a step that failover auto takes.
type action string

const (
	doNothing  action = ""
	doTerm     action = "begin a term"
	doAnnounce action = "tell the cluster that it is alone"
	doAlone    action = "go on alone"
	doReopen   action = "take writes again"
	doFailover action = "replace the primary"
	doRejoin   action = "rejoin"
)

// A view is all that an agent knows when it decides. What comes from the store only chooses who acts: each action checks
// the servers again under their locks.
type view struct {
	config  *Config
	servers servers
	self    *server
	still   time.Duration // for which the primary has finished no commit
	closed  time.Duration // for which no server has taken writes

	away       bool   // the store does not answer
	holder     string // the server that has the lease; empty: it is free
	tally      arbiter.Tally
	recent     int      // automatic failovers within the limit's period
	arbiters   []string // by the roster
	tooFew     bool     // the cluster can't decide without one of its machines
	lacksRole  string   // a server that may not write the database's keys in the store
	quorumRisk string   // see the function quorumRisk; only a status sets it
	paused     bool
}

// deservesLease reports whether the local server is a primary that works, or that only waits for a replica.
func (v *view) deservesLease() bool {
	return v.self == v.servers.writer() && (v.still < hungLimit || v.self.lacksAcks())
}

func (s *server) lacksAcks() bool { return s.semiSync && (s.waiting || s.ackers == 0) }

// decide returns the local agent's next action. If writes have stopped and no action is allowed, it returns the reason.
func (v *view) decide() (action, string) {
	p := v.servers.writer()
	switch {
	case v.self == p:
		return v.asPrimary()
	case p != nil && v.self.mustRejoin(p):
		return v.unlessPaused(doRejoin)
	case !v.self.usable(), p != nil && v.still < hungLimit:
		return doNothing, ""
	case v.self == v.servers.primary() && v.mayResumeAlone():
		return v.byVote(doReopen, v.refusesAlone())
	case p == nil && v.servers.primary() != nil && v.closed < closedLimit:
		return doNothing, ""
	}
	if why := v.failoverObstacle(); why != "" || v.holder != "" {
		return doNothing, why
	}
	return doFailover, ""
}

func (v *view) asPrimary() (action, string) {
	s := v.self
	term, arbiters, ok := s.record.term()
	switch last := v.tally.Motion; {
	case s.lacksAcks() && v.still >= aloneAfter:
		if len(v.servers.witnesses(s)) > 0 && v.still < hungLimit { // a replica is connected, and only slow
			return doNothing, ""
		}
		if why := v.aloneObstacle(); why != "" || v.holder != s.Name {
			return doNothing, why
		}
		return doAlone, ""
	case v.away || last.Epoch > term.Epoch:
	case s.record.alone != notAlone:
		if order := last.Compare(term); order < 0 || order == 0 && last.Outcome == arbiter.Open {
			return doAnnounce, ""
		}
	case s.protected() && len(v.servers.witnesses(s)) > 0 && (!ok || last != arbiter.Motion{Term: term} || !slices.Equal(arbiters, v.arbiters)):
		return doTerm, ""
	}
	return doNothing, ""
}

// mustRejoin reports whether s has missed the promotion of p, and can't catch up as it is.
func (s *server) mustRejoin(p *server) bool {
	return s.cloning || s.usable() && s.record.epoch < p.record.epoch && (!s.follows(p) || s.source.ioErrno == sqlconn.CodeBinlogGone)
}

// mayResumeAlone reports whether the local server is a restarted primary that was alone, and still has no replica.
func (v *view) mayResumeAlone() bool {
	return v.self.record.alone != notAlone && len(v.servers.silent()) > 0 && v.servers.superseded(v.self) == nil
}

// refusesAlone returns an error if the store already shows that the primary can't go on alone.
func (v *view) refusesAlone() error {
	p := v.servers.primary()
	term, _, _ := p.record.term()
	if p.record.alone != notAlone && v.tally.Motion.Compare(term) < 0 { // it announces the term first
		return nil
	}
	return v.tally.Allows(arbiter.Motion{Term: term, Outcome: arbiter.Alone})
}

const whyPaused = "the cluster is paused"

func (v *view) unlessPaused(a action) (action, string) {
	if v.paused {
		return doNothing, whyPaused
	}
	return a, ""
}

func (v *view) byVote(a action, refusal error) (action, string) {
	switch {
	case v.away && !v.paused:
		return doNothing, store.ErrUnavailable.Error()
	case refusal != nil && !v.paused:
		return doNothing, refusal.Error()
	}
	return v.unlessPaused(a)
}

// aloneObstacle returns why the writable primary may not go on alone, or "".
func (v *view) aloneObstacle() string {
	if v.config.NeverAlone {
		return "drover.conf says without_replica wait"
	}
	_, why := v.byVote(doAlone, cmp.Or(v.servers.superseded(v.servers.writer()), v.refusesAlone()))
	return why
}

// failoverObstacle returns why no server may take over, or "". A primary that is still writable counts as down.
func (v *view) failoverObstacle() string {
	if _, why := v.byVote(doFailover, nil); why != "" {
		return why
	}
	if p := v.servers.unseenPrimary(); p != nil {
		return p.Name + " refuses the login"
	}
	l := v.servers.withoutWriter()
	candidates, last := l.candidates(), l.latest()
	if len(candidates) == 0 {
		return "no replica can take over"
	}
	next, _ := l.named(candidates[0].Name) // a candidate is one of them
	risks := candidates[0].Risks
	if r := l.finalRecord(); r != nil && len(risks) == 0 && l.needsVote(next, r) {
		term, _, _ := r.term()
		if err := v.tally.Allows(arbiter.Motion{Term: term, Outcome: arbiter.Replace}); err != nil {
			risks = append(risks, mayBeAlone(last.name, err))
		}
	}
	switch {
	case len(risks) > 0:
		return "commits could be lost: " + strings.Join(risks, "; ")
	case next.Name != last.name:
		return v.limitReached()
	}
	return ""
}

func (v *view) limitReached() string {
	if err := v.config.FailoverLimit.check(v.recent); err != nil {
		return err.Error()
	}
	return ""
}

// withoutWriter returns l with a silent server in place of the writable primary.
func (l servers) withoutWriter() servers {
	all := slices.Clone(l)
	if i := slices.Index(l, l.writer()); i >= 0 {
		all[i] = &server{Member: l[i].Member, err: errCantCommit}
	}
	return all
}
