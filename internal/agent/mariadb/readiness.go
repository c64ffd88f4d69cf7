package mariadb

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// AutoFailover says whether the agents would replace the primary by themselves.
type AutoFailover = wire.AutoFailover

// statusTimeout is how long a status waits for the store.
const statusTimeout = 2 * time.Second

// explain adds to the status whether a failover would work, or why the agents leave writes stopped.
// failure is the error of the local agent's last action, or "".
func explain(v *decide.View, s *Status, failure string) {
	waits := func(why string, kinds ...string) {
		if why == "" {
			why = failure
		}

		s.Failover.Reason = why

		i := slices.IndexFunc(s.Problems, func(p Problem) bool { return slices.Contains(kinds, p.Kind) })
		if i >= 0 && why != "" {
			s.Problems[i].Text += "; Drover waits: " + why
		}
	}

	switch {
	case v.Servers.Writer() == nil:
		waits(v.FailoverObstacle(), "NO_PRIMARY", "READ_ONLY")
		i := slices.IndexFunc(s.Problems, func(p Problem) bool { return p.Kind == "READ_ONLY" })
		if p := v.Servers.Primary(); i >= 0 && p != nil && missedPromotion(p, v.Tally) {
			s.Problems[i].Cure = outdatedCure
		}

	case s.Writes == WritesWaiting:
		waits(v.AloneObstacle(), "WAITING")

	default:
		why, cure := v.Readiness()
		s.Failover.Ready = why == ""
		s.Failover.Reason = why

		if cure != "" {
			s.Problems = append(s.Problems, noFailover(s.Primary, why, cure)...)
		}
		if failure != "" {
			s.Problems = append(s.Problems, problem(v.Self.Name, "FAILED", "see its agent's log", "%s", failure)...)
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
		if p := c.servers.writer(); p != nil && !v.StoreDown {
			readCtx, cancel := context.WithTimeout(ctx, statusTimeout)
			defer cancel()

			machines, err := q.census.Read(readCtx)
			v.StoreDown = err != nil
			v.QuorumRisk = decide.QuorumRisk(&machines, &p.State, v.Arbiters)
		}

		explain(v, s, failure)
		return
	}

	cure := decide.SeeCluster
	s.Failover.Reason = err.Error()
	if errors.Is(err, cluster.ErrNotMember) {
		s.Failover.Reason = c.self.Name + " is in no cluster"
		cure = "on " + c.self.Name + ", run: drover cluster join"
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
