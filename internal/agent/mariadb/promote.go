package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Move is the result of a switchover or a failover.
type Move = wire.Move

// promote makes next the primary. The caller must hold the advisory lock of each usable server. No server may be able
// to commit, and next must have applied all that it will receive. If promote is interrupted, no server is writable, and
// a switchover or a failover can start over.
//
// The argument old is the previous primary in a switchover, or nil. An unclaimedError means that next is not
// the primary.
func (c *Cluster) promote(ctx context.Context, next, old *server) (Move, error) {
	c.meter.Begin("promoting "+next.Name, 0, "")

	last := c.servers.latest()
	followers := c.servers.usable().without(next).where(func(s *server) bool { return s.canFollow(next) })

	if err := c.endReplication(ctx, next, followers); err != nil {
		return Move{}, unclaimedError{err}
	}
	if err := c.takeOver(ctx, next, old, followers, last.Epoch); err != nil {
		return Move{}, err
	}

	replicas := followers.witnesses(next)
	return Move{
		From:     last.Name,
		To:       next.Name,
		Changed:  true,
		Replicas: replicas.names(),
		Left:     c.servers.without(next).without(replicas...).names(),
	}, nil
}

// canFollow reports whether s can become a replica of the primary without a rejoin.
func (s *server) canFollow(primary *server) bool {
	return !s.Writable && !s.Stranded() && !s.divergedFrom(primary)
}

// takeOver attaches the followers to next, records next as the primary, and makes it writable.
func (c *Cluster) takeOver(ctx context.Context, next, old *server, followers servers, lastEpoch uint64) error {
	// The followers come before the record. They keep their source across a restart, so the old primary gets no more
	// acknowledgements. Writes need only the fastest follower, and the others finish meanwhile.
	mode, waitForFollowers, err := c.attachFollowers(ctx, followers, next)
	defer waitForFollowers()

	// While the old primary answers, a switchover fails rather than leave the new primary without a replica.
	if mode == topology.Alone && old != nil && old.refresh(ctx) == nil {
		why := cmp.Or(old.Source.IOError, "see its error log")
		err = errors.Join(err, fmt.Errorf("no server can replicate from %s: %s", next.Name, why))
	}
	if err != nil {
		return unclaimedError{err}
	}

	if err := c.claimPrimary(ctx, next, lastEpoch, mode); err != nil {
		return err
	}

	return next.openAsPrimary(ctx, mode)
}

// endReplication ends replication on the future primary next, and on the servers that are not among its followers.
func (c *Cluster) endReplication(ctx context.Context, next *server, followers servers) error {
	for _, s := range c.servers.usable().without(next).without(followers...) {
		if err := s.detach(ctx); err != nil {
			return err
		}
	}

	// The followers are about to become witnesses. If all servers were witnesses, both sides of a partition could fail
	// over.
	if len(followers) == len(c.servers)-1 {
		if err := next.setWitness(ctx, false); err != nil {
			return err
		}
	}

	err := next.stopReplica(ctx, "end replication", "RESET SLAVE ALL; SET GLOBAL rpl_semi_sync_master_enabled=0")
	if err != nil {
		return err
	}

	return next.refresh(ctx)
}

// claimPrimary records next as the primary in drover.state. It returns an unclaimedError only if the write has
// certainly failed.
func (c *Cluster) claimPrimary(ctx context.Context, next *server, lastEpoch uint64, mode topology.AloneMode) error {
	err := next.claim(ctx, lastEpoch, mode)
	if !sqlconn.IsServerError(err) {
		// After a timeout or a broken connection, the write may still commit.
		return err
	}

	// A failed write closes its session. So it takes a new session, and the lock, to see what the record says.
	c.probe(ctx, next)
	if next.Err != nil {
		return err
	}

	lockErr := servers{next}.lock(ctx, session.AnswerTimeout)
	if lockErr == nil && next.Usable() && !next.ClaimsPrimary() {
		return unclaimedError{err}
	}

	return err
}

// finishPromotion completes a promotion that was interrupted after p became writable: it points the
// remaining servers at p.
func (c *Cluster) finishPromotion(ctx context.Context, p *server) (Move, error) {
	move := Move{From: p.Name, To: p.Name}

	for _, s := range c.servers.usable().without(p) {
		if s.halfAttached(p) {
			if err := s.dialect.startApplier(ctx, s); err != nil {
				return move, err
			}
		}

		leftBehind := !s.Follows(p.Address) && s.canFollow(p)
		if !leftBehind || !p.SemiSync {
			continue
		}

		if err := c.repoint(ctx, s, p); err != nil {
			return move, err
		}
		if err := s.becomeWitness(ctx, p.Applied, session.StatementTimeout); err != nil {
			return move, err
		}

		move.Replicas = append(move.Replicas, s.Name)
	}

	return move, nil
}

// attachFollowers makes the followers replicate from next, in parallel. It returns NotAlone as soon as one follower
// acknowledges commits, or Alone if all have failed. The function wait blocks until all followers are done. The caller
// must call it, also after an error.
func (c *Cluster) attachFollowers(
	ctx context.Context, followers servers, next *server,
) (mode topology.AloneMode, wait func(), err error) {
	// The followers read a copy, because the caller may refresh the facts of next meanwhile.
	source := new(*next)

	var running sync.WaitGroup
	results := make(chan error, len(followers))
	for _, s := range followers {
		running.Go(func() {
			results <- c.attachFollower(ctx, s, source)

			// Writes need not wait for the applier. If it fails to start, the follower's agent tries again.
			_ = s.dialect.startApplier(ctx, s)
		})
	}

	for range followers {
		if <-results == nil {
			return topology.NotAlone, running.Wait, nil
		}
	}

	// No server may be a witness of a primary that commits alone.
	for _, s := range followers {
		if err := s.setWitness(ctx, false); err != nil {
			return topology.Alone, running.Wait, err
		}
	}

	return topology.Alone, running.Wait, nil
}

// attachFollower makes s a witness of next. The applier of s may still be stopped afterwards.
func (c *Cluster) attachFollower(ctx context.Context, s, next *server) error {
	// Semi-sync takes effect when a replica connects. The old primary has all commits, so it can turn semi-sync on
	// first, and need not connect twice.
	isOldPrimary := !s.Witness && !s.Source.Exists()
	if isOldPrimary && s.Applied.Behind(next.Applied) == 0 {
		if err := s.setWitness(ctx, true); err != nil {
			return err
		}
	}

	if err := c.receiveFrom(ctx, s, next); err != nil {
		return err
	}

	// Becoming a witness needs both threads.
	if !s.Witness {
		if err := s.dialect.startApplier(ctx, s); err != nil {
			return err
		}
	}

	return s.becomeWitness(ctx, next.Applied, session.StatementTimeout)
}
