package mariadb

import (
	"cmp"
	"context"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
)

// PreflightFailover checks a failover to the server named to, or to the best one. It returns a *LossError if a commit
// could be lost. It takes no lock, asks for no vote, and changes nothing.
func (c *Cluster) PreflightFailover(ctx context.Context, to string) (*wire.FailoverPreflight, error) {
	if to != "" {
		if _, err := c.servers.named(to); err != nil {
			return nil, err
		}
	}

	c.probeForFailover(ctx)
	if err := c.checkPrimaryLogin(); err != nil {
		return nil, err
	}

	// A preflight must not write, so the heartbeat stands in for Failover's own commit.
	if p := c.servers.writer(); p != nil {
		if p.awaitHeartbeat(ctx, commitLimit) {
			return nil, fmt.Errorf("the primary %s works: move it with a switchover", p.Name)
		}
		p.markDown(decide.ErrCantCommit)
	}

	winner, _, err := c.elect(ctx, Operator{To: to})
	if err != nil {
		return nil, err
	}

	states := c.servers.states()
	if r := decide.FinalRecord(states); r != nil && decide.NeedsVote(states, &winner.State, r) {
		if err := c.predictVote(ctx, r); err != nil {
			risks := []string{decide.AloneRisk(r.Name, err)}
			return nil, &LossError{decide.Candidate{Name: winner.Name, Risks: risks}}
		}
	}

	// A stand-in would first get all that the winner has.
	next := cmp.Or(c.standIn(winner), winner)
	replicas := c.servers.usable().without(next).where(func(s *server) bool {
		return !s.Broken() && len(s.extraGTIDs(winner.FullHistory())) == 0
	})

	return &wire.FailoverPreflight{
		From:     c.servers.latest().Name,
		To:       next.Name,
		Behind:   next.Applied.Behind(winner.Received()),
		Replicas: replicas.names(),
		Left:     c.servers.without(next).without(replicas...).names(),
	}, nil
}

// predictVote returns an error if the store shows that the arbiters won't vote to replace the primary of r.
func (c *Cluster) predictVote(ctx context.Context, r *topology.Record) error {
	q, err := c.needQuorum()
	if err != nil {
		return err
	}

	s := q.list(ctx)
	if s.Err != nil {
		return s.Err
	}

	term, _, _ := r.Term()
	return q.Tally(s).Allows(arbiter.Motion{Term: term, Outcome: arbiter.Replace})
}
