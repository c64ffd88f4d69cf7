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

// promote makes a server (next) the primary. The caller must hold the advisory lock of each server
// that answers and is set up. No server may be able to commit, and next must have applied all that
// it will receive.
//
// The other servers are pointed at next before it records itself as the primary in drover.state.
// They keep that source across a restart, so the old primary gets no acknowledgements. If promote
// is interrupted, no server is writable, and a switchover or a failover can start over.
//
// The argument old is the previous primary in a switchover, or nil. While that server answers,
// promote fails rather than leave the new primary without a replica. An unclaimedError means that
// next is not the primary.
func (c *Cluster) promote(ctx context.Context, next, old *server) (Move, error) {
	c.meter.Begin("promoting "+next.Name, 0, "")
	last := c.servers.latest()

	others := c.servers.usable().without(next)
	followers := others.where(func(s *server) bool {
		return !s.Writable && !s.Stranded() && !s.divergedFrom(next)
	})
	if err := c.endReplication(ctx, next, followers); err != nil {
		return Move{}, unclaimedError{err}
	}

	mode, wait, err := c.attachFollowers(ctx, followers, next)
	if mode == topology.Alone && old != nil && old.refresh(ctx) == nil {
		err = errors.Join(err, fmt.Errorf("no server can replicate from %s: %s",
			next.Name, cmp.Or(old.Source.IOError, "see its error log")))
	}
	if err != nil {
		err = unclaimedError{err}
	} else {
		err = c.claimPrimary(ctx, next, last.Epoch, mode)
		if err == nil {
			err = next.openAsPrimary(ctx, mode)
		}
	}

	wait()
	if err != nil {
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

// endReplication ends replication on the future primary (next), and on the servers that can't
// become its replicas, which are those not in followers.
func (c *Cluster) endReplication(ctx context.Context, next *server, followers servers) error {
	for _, s := range c.servers.usable().without(next).without(followers...) {
		if err := s.detach(ctx); err != nil {
			return err
		}
	}

	if len(followers) == len(c.servers)-1 { // if all were witnesses, both sides of a partition could fail over
		if err := next.setWitness(ctx, false); err != nil {
			return err
		}
	}

	if err := next.stopReplica(ctx, "end replication", "RESET SLAVE ALL; SET GLOBAL rpl_semi_sync_master_enabled=0"); err != nil {
		return err
	}

	return next.refresh(ctx)
}

// claimPrimary records the server next as the primary in drover.state. It wraps an error in an
// unclaimedError only if that write certainly failed: MariaDB returned an error, and the server's
// row still does not name it as the primary.
func (c *Cluster) claimPrimary(ctx context.Context, next *server, after uint64, mode topology.AloneMode) error {
	err := next.claim(ctx, after, mode)
	if !sqlconn.IsServerError(err) {
		return err
	}

	c.probe(ctx, next)

	if next.Err == nil &&
		(servers{next}).lock(ctx, session.AnswerTimeout) == nil &&
		next.Usable() &&
		!next.ClaimsPrimary() {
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

		if !p.SemiSync ||
			s.Writable ||
			s.Follows(p.Address) ||
			s.Stranded() ||
			s.divergedFrom(p) {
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

// attachFollowers makes the followers replicate from the new primary (next), in parallel. It
// returns the mode NotAlone as soon as one of them acknowledges commits, or the mode alone if all
// have failed. The returned function blocks until the remaining followers are done.
func (c *Cluster) attachFollowers(ctx context.Context, followers servers, next *server) (mode topology.AloneMode, wait func(), err error) {
	var all sync.WaitGroup
	next = new(*next) // the caller may refresh its facts while followers still read them
	results := make(chan error, len(followers))
	for _, s := range followers {
		all.Go(func() {
			results <- c.attachFollower(ctx, s, next)
			_ = s.dialect.startApplier(ctx, s) // its agent tries again
		})
	}

	for range followers {
		if <-results == nil {
			return topology.NotAlone, all.Wait, nil
		}
	}

	for _, s := range followers { // no server may be a witness of a primary that commits alone
		if err := s.setWitness(ctx, false); err != nil {
			return topology.Alone, all.Wait, err
		}
	}

	return topology.Alone, all.Wait, nil
}

func (c *Cluster) attachFollower(ctx context.Context, s, next *server) error {
	if !s.Witness && !s.Source.Exists() && s.Applied.Behind(next.Applied) == 0 { // the old primary need not connect twice
		if err := s.setWitness(ctx, true); err != nil {
			return err
		}
	}

	if err := c.receiveFrom(ctx, s, next); err != nil {
		return err
	}

	if !s.Witness { // enlist needs both threads
		if err := s.dialect.startApplier(ctx, s); err != nil {
			return err
		}
	}

	return s.becomeWitness(ctx, next.Applied, session.StatementTimeout)
}
