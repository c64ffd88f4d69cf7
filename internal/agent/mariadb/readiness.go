package mariadb

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// AutoFailover says whether the agents would replace the primary by themselves.
type AutoFailover = wire.AutoFailover

// statusTimeout is how long a status waits for the store.
const statusTimeout = 2 * time.Second

const seeCluster = "see drover cluster status"

// readiness returns why no replica would take over by itself if the primary died, and what to do about it. The cure is
// empty if another problem of the status has it.
func (v *view) readiness() (why, cure string) {
	p := v.servers.writer()
	term, arbiters, ok := p.record.term()
	switch {
	case v.tooFew:
		return "two machines can't tell a dead peer from a cut cable, and need a third as witness",
			"make a token for it on a director: drover cluster token --role witness"
	case v.lacksRole != "":
		return v.lacksRole + " lacks the role database", "let it leave the cluster, and join with: drover cluster token --role database"
	case v.away:
		return store.ErrUnavailable.Error(), seeCluster
	case v.quorumRisk != "":
		return v.quorumRisk, seeCluster
	case !p.protected():
		return p.Name + " has no replica that has all commits", ""
	}
	if l := v.servers.where(func(s *server) bool { return session.IsRefusal(s.err) || session.IsRefusal(s.nextLogin) }); len(l) > 0 {
		return l[0].Name + " refuses the login", ""
	}
	if len(v.servers.witnesses(p)) < len(v.servers)-1 {
		return "not all replicas acknowledge commits", ""
	}
	if risks := v.servers.outsiders(p.record.ackers); len(risks) > 0 {
		return risks[0], ""
	}
	switch open := (arbiter.Motion{Term: term}); {
	case !ok || v.tally.Motion != open || v.holder != p.Name:
		return "the agent of " + p.Name + " has not reported to the cluster", "check that it runs, has joined, and has failover auto"
	case !v.tally.Carried(open, arbiters):
		return arbiter.ErrNoVotes.Error(), seeCluster
	case v.paused:
		return whyPaused, "on a director, run: drover cluster resume"
	case v.limitReached() != "":
		return v.limitReached(), "look for the cause in the agents' logs; the limit ends by itself"
	}
	return "", ""
}

// explain adds to the status whether a failover would work, or why the agents leave writes stopped. failure is the error
// of the local agent's last action, or "".
func (v *view) explain(s *Status, failure string) {
	waits := func(why string, kinds ...string) {
		if why == "" {
			why = failure
		}
		s.Failover.Reason = why
		if i := slices.IndexFunc(s.Problems, func(p Problem) bool { return slices.Contains(kinds, p.Kind) }); i >= 0 && why != "" {
			s.Problems[i].Text += "; Drover waits: " + why
		}
	}
	switch {
	case v.servers.writer() == nil:
		waits(v.failoverObstacle(), "NO_PRIMARY", "READ_ONLY")
		i := slices.IndexFunc(s.Problems, func(p Problem) bool { return p.Kind == "READ_ONLY" })
		if p := v.servers.primary(); i >= 0 && p != nil && p.missedPromotion(v.tally) {
			s.Problems[i].Cure = outdatedCure
		}
	case s.Writes == WritesWaiting:
		waits(v.aloneObstacle(), "WAITING")
	default:
		why, cure := v.readiness()
		s.Failover.Ready, s.Failover.Reason = why == "", why
		if cure != "" {
			s.Problems = append(s.Problems, noFailover(s.Primary, why, cure)...)
		}
		if failure != "" {
			s.Problems = append(s.Problems, problem(v.self.Name, "FAILED", "see its agent's log", "%s", failure)...)
		}
	}
}

func noFailover(primary, why, cure string) []Problem {
	return problem(primary, wire.NoFailover, cure, "would not be replaced by itself: %s", why)
}

// explainFailover adds the state of failover auto to the status. It gets the store's keys from read.
func (c *Cluster) explainFailover(ctx context.Context, s *Status, failure string, read func(*quorum) store.State) {
	if !c.config.AutoFailover || s.Primary == "" {
		return
	}
	s.Failover = &AutoFailover{}
	q, err := c.needQuorum()
	if err == nil {
		v := q.view(&c.config, c.servers, c.self, read(q))
		if p := c.servers.writer(); p != nil && !v.away {
			asking, cancel := context.WithTimeout(ctx, statusTimeout)
			defer cancel()
			machines, err := q.census.Read(asking)
			v.away, v.quorumRisk = err != nil, quorumRisk(&machines, p, v.arbiters)
		}
		v.explain(s, failure)
		return
	}
	cure := seeCluster
	if s.Failover.Reason = err.Error(); errors.Is(err, cluster.ErrNotMember) {
		s.Failover.Reason, cure = c.self.Name+" is in no cluster", "on "+c.self.Name+", run: drover cluster join"
	}
	s.Problems = append(s.Problems, noFailover(s.Primary, s.Failover.Reason, cure)...)
}

// list reads the database's keys from the store.
func (q *quorum) list(ctx context.Context) store.State {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	s, err := q.session.Store().List(ctx, q.Prefix())
	s.Err = err
	return s
}
