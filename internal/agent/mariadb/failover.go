package mariadb

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

const (
	primaryTimeout = 300 * time.Millisecond // for the primary to answer, after all its witnesses have
	commitLimit    = 2 * time.Second        // for a primary that answers to show that it can commit
)

// Failover replaces a primary that is dead or can't commit. If the primary works, Failover keeps it and returns a Move
// whose Changed is false.
func (c *Cluster) Failover(ctx context.Context, e Election) (Move, error) {
	begin := time.Now()

	c.probeForFailover(ctx)
	if err := c.lockAll(ctx); err != nil {
		return Move{}, err
	}

	// A stray FLUSH or ANALYZE must not cost a replica the election.
	c.servers.forgive(ctx)

	if p := c.servers.writer(); p != nil {
		err := c.tryCommit(ctx, p)
		if err == nil {
			return c.finishPromotion(ctx, p)
		}

		// A refused login says nothing about the applications' commits.
		if session.IsRefusal(err) {
			return Move{}, c.refusalError(p, err)
		}

		// This is the last chance to compare the replicas with the primary. If the primary dies meanwhile, the
		// failover goes on.
		if err := c.servers.strandAhead(ctx, p); err != nil && p.Err == nil {
			return Move{}, err
		}

		p.markDown(decide.ErrCantCommit)
	}

	move, err := c.replacePrimary(ctx, e, begin)
	if err != nil {
		return Move{}, err
	}

	return c.switchToUsed(ctx, e, move, begin)
}

// tryCommit returns nil if the primary p finishes a commit within commitLimit.
func (c *Cluster) tryCommit(ctx context.Context, p *server) error {
	ctx, cancel := context.WithTimeout(ctx, commitLimit)
	defer cancel()

	return c.withSession(ctx, p, func(p *server) error {
		return p.writeLogged(ctx, "commit", advanceHeartbeat, 1)
	})
}

// probeForFailover rereads the state of all servers. Once all but one have answered as witnesses, it waits only
// primaryTimeout for the remaining server, the primary. Safety does not depend on a dead primary's answer.
func (c *Cluster) probeForFailover(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var witnesses atomic.Int32
	c.servers.inParallel(func(s *server) {
		c.probe(ctx, s)
		if !s.Witness {
			return
		}

		answered := int(witnesses.Add(1))
		if answered == len(c.servers)-1 {
			time.AfterFunc(primaryTimeout, cancel)
		}
	})
}

// replacePrimary fences the old primary and promotes the election's winner. If no server wins, the
// replicas reconnect to the old primary.
func (c *Cluster) replacePrimary(ctx context.Context, e Election, begin time.Time) (Move, error) {
	receivers := c.servers.usable().where(func(s *server) bool { return s.Source.Exists() && !s.Source.IOStopped() })
	if err := c.trialElection(ctx, e, receivers); err != nil {
		return Move{}, err
	}

	// After the fence, no replica acknowledges anything more, so the election sees every acknowledged commit.
	receivers.inParallel(func(s *server) { s.fence(ctx) })

	next, risks, err := c.finalElection(ctx, e)
	if err != nil {
		receivers.inParallel(func(s *server) { s.unfence(ctx) })
		return Move{}, err
	}

	next = c.passToEqual(ctx, e, next)

	move, err := c.promote(ctx, next, nil)
	if err != nil {
		return Move{}, fmt.Errorf("%w; run the command again", err)
	}

	move.Risks = risks
	move.Seconds = time.Since(begin).Seconds()

	// The count comes before the term, so that each replica that may replace the new primary has the count.
	c.uncounted = c.countFailover(ctx, next, move)
	c.beginFirstTerm(ctx, next)

	return move, nil
}

// fence stops the IO thread of the replica s, so that s acknowledges no more semi-sync commits. Once all replicas are
// fenced, the old primary can't finish a commit. A server that can't be fenced counts as down.
func (s *server) fence(ctx context.Context) {
	// Once both threads are stopped, START SLAVE deletes the relay log. So the SQL thread starts first. If it fails to
	// start and this server wins, applyRelayLog reports the error.
	if !s.Source.Applying && !s.Errant() {
		_ = s.Exec(ctx, s.Spell("START SLAVE SQL_THREAD"))
	}

	if err := s.Exec(ctx, s.Spell("STOP SLAVE IO_THREAD")); err != nil {
		s.markDown(err)
	}

	_ = s.refresh(ctx) // the error is in s.Err
}

// unfence lets the replica s receive again, even if ctx has ended. A replica that is not applying stays fenced, because
// the start would delete its relay log. The status shows a replica that stays stopped.
func (s *server) unfence(ctx context.Context) {
	if s.Source.Applying {
		_ = s.Exec(context.WithoutCancel(ctx), s.Spell("START SLAVE IO_THREAD"))
	}
}
