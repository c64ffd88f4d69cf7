package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// DefaultCatchUpTimeout is how long a switchover waits for the replica to catch up, unless the user chooses.
const DefaultCatchUpTimeout = 30 * time.Second

const (
	closeEnough = 100 * time.Millisecond // a replica that catches up within this time may take over
	pauseLimit  = 5 * time.Second        // for the replica to apply the last transactions, while writes are stopped
)

// Switchover moves the primary to the named replica, or to the most advanced replica. Before writes stop, the replica
// has up to timeout to catch up. If an earlier move was interrupted, Switchover finishes it.
func (c *Cluster) Switchover(ctx context.Context, to string, timeout time.Duration) (Move, error) {
	if to != "" {
		if _, err := c.servers.named(to); err != nil {
			return Move{}, err
		}
	}

	c.probeAll(ctx)
	if err := c.lockAll(ctx); err != nil {
		return Move{}, err
	}

	// A stray FLUSH or ANALYZE must not keep a replica from taking over.
	c.servers.forgive(ctx)

	name := c.servers.latest().Name
	if slices.Contains(c.servers.silent().names(), name) {
		return Move{}, fmt.Errorf("the primary %s does not answer: if it is dead, run drover mariadb failover", name)
	}

	old := c.servers.primary()
	if c.needsElection(old, to) {
		return c.replacePrimary(ctx, Operator{To: to}, time.Now())
	}
	if old.Name == to {
		return c.finishPromotion(ctx, old)
	}

	// After the move, positions would no longer show which replicas have missed transactions.
	if err := c.servers.strandAhead(ctx, old); err != nil {
		return Move{}, err
	}

	next, err := c.servers.successor(old, to)
	if err != nil {
		return Move{}, err
	}

	if err := c.prepareSwap(ctx, old, next, timeout); err != nil {
		return Move{}, fmt.Errorf("%w; %s stays the primary", err, old.Name)
	}

	return c.swap(ctx, old, next)
}

// needsElection reports whether a switchover must take the steps of a failover, as after an interrupted move. The
// primary old may be nil.
func (c *Cluster) needsElection(old *server, to string) bool {
	if old == nil {
		return true
	}
	if old.Writable {
		return false
	}

	return old.Name == to || decide.Superseded(c.servers.states(), &old.State) != nil
}

// prepareSwap does the slow work of a switchover while the old primary still takes writes.
func (c *Cluster) prepareSwap(ctx context.Context, old, next *server, timeout time.Duration) error {
	if old.Writable {
		err := c.noteEvents(ctx, old)
		_ = old.awaitEvents(ctx, min(timeout, pauseLimit)) // handOver deals with an event that is still running
		if err != nil {
			return err
		}
	}

	return c.awaitSmallLag(ctx, old, next, timeout)
}

// swap moves the primary role from the old primary to a replica (next) that has nearly caught up.
// If that replica does not take over, the old primary takes writes again.
func (c *Cluster) swap(ctx context.Context, old, next *server) (Move, error) {
	// New connections wait at the directors until the move has ended, so that no request is cut off.
	if old.Writable {
		release, err := old.holdClients(ctx, c.config.DrainTimeout)
		defer release()
		if err != nil {
			return Move{}, fmt.Errorf("%w; %s stays the primary", err, old.Name)
		}
	}

	begin := time.Now()

	// The next steps change the facts that undoSwitchover needs.
	wasWritable := old.Writable
	mode := old.Record.Alone
	replicas := c.servers.usable().where(func(s *server) bool { return s.replicates(old) })

	if err := c.handOver(ctx, old, next); err != nil {
		return Move{}, err
	}

	// Open transactions would block replication on the old primary.
	old.dropClients(ctx)

	move, err := c.promote(ctx, next, old)
	if _, unclaimed := errors.AsType[unclaimedError](err); unclaimed && wasWritable {
		return Move{}, c.undoSwitchover(ctx, old, next, replicas, mode, err)
	}
	if err != nil {
		return Move{}, fmt.Errorf("%w; run the command again", err)
	}

	move.Seconds = time.Since(begin).Seconds()
	c.beginFirstTerm(ctx, next)

	return move, nil
}

// awaitSmallLag waits until the replica to be promoted (next) has nearly caught up with the old
// primary, which still takes writes.
func (c *Cluster) awaitSmallLag(ctx context.Context, old, next *server, timeout time.Duration) error {
	deadline := time.Now().Add(timeout)

	// The acceptable lag grows with each round, because a slow replica never gets within closeEnough.
	for acceptable := closeEnough; ; acceptable += closeEnough / 2 {
		if err := old.refresh(ctx); err != nil {
			return err
		}

		begin := time.Now()
		err := c.awaitApplied(ctx, next, old.Applied, time.Until(deadline))
		if errors.Is(err, session.ErrTooSlow) {
			lag := topology.Transactions(next.Applied.Behind(old.Applied))
			return fmt.Errorf("%s is still %s behind after %s", next.Name, lag, timeout)
		}
		if err != nil {
			return err
		}

		if time.Since(begin) < acceptable {
			return nil
		}
	}
}

// handOver stops writes on the old primary, and waits until its successor (next) has applied the last of them. If that
// fails, the old primary takes writes again.
func (c *Cluster) handOver(ctx context.Context, old, next *server) error {
	// A cancelled request would end the session, and leave the old primary read-only.
	ctx = context.WithoutCancel(ctx)
	wasWritable := old.Writable

	err := c.drainWrites(ctx, old, next)
	switch {
	case err == nil:
		return nil
	case sqlconn.IsError(err, sqlconn.CodeLockWait):
		err = errors.New("a long write or LOCK TABLES is in the way (see SHOW PROCESSLIST)")
	case errors.Is(err, session.ErrTooSlow):
		err = fmt.Errorf("%s did not apply the last transactions within %s", next.Name, pauseLimit)
	}

	if wasWritable {
		if undoErr := old.allowWrites(ctx, "SET GLOBAL read_only=0"); undoErr == nil {
			return fmt.Errorf("%w; %s stays the primary", err, old.Name)
		}
	}

	return fmt.Errorf("%w; see drover mariadb status", err)
}

// drainWrites makes the old primary read-only, and returns nil once next has applied all its transactions.
func (c *Cluster) drainWrites(ctx context.Context, old, next *server) error {
	wasWritable := old.Writable
	if err := old.makeReadOnly(ctx); err != nil {
		return err
	}

	// read_only does not stop the events that root has defined.
	if err := c.stopEvents(ctx, old, wasWritable); err != nil {
		return err
	}

	if err := old.refresh(ctx); err != nil {
		return err
	}

	final := old.Applied
	if err := c.awaitApplied(ctx, next, final, pauseLimit); err != nil {
		return err
	}

	// read_only does not stop root's sessions either, so the position must be confirmed.
	if err := old.refresh(ctx); err != nil {
		return err
	}
	if final.Behind(old.Applied) > 0 {
		return errors.New("an account with READ_ONLY ADMIN, such as root, keeps writing")
	}

	return nil
}
