package mariadb

import (
	"context"
	"errors"
	"fmt"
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

// Switchover moves the primary to the named replica, or to the most advanced one. Before writes stop, the replica
// has up to timeout to catch up.
// If an earlier move was interrupted, Switchover finishes it.
func (c *Cluster) Switchover(ctx context.Context, to string, timeout time.Duration) (Move, error) {
	if _, err := c.servers.named(to); to != "" && err != nil {
		return Move{}, err
	}

	c.probeAll(ctx)
	if err := c.lockAll(ctx); err != nil {
		return Move{}, err
	}

	c.servers.forgive(ctx)
	old := c.servers.primary()

	name := c.servers.latest().Name
	if _, err := c.servers.silent().named(name); err == nil {
		return Move{}, fmt.Errorf("the primary %s does not answer: if it is dead, run drover mariadb failover", name)
	}

	if old == nil || !old.Writable && (old.Name == to || decide.Superseded(c.servers.states(), &old.State) != nil) {
		return c.replacePrimary(ctx, Operator{To: to}, time.Now())
	}
	if old.Name == to {
		return c.finishPromotion(ctx, old)
	}

	if err := c.servers.strandAhead(ctx, old); err != nil {
		return Move{}, err
	}

	next, err := c.servers.successor(old, to)
	if err != nil {
		return Move{}, err
	}

	if old.Writable {
		err = c.noteEvents(ctx, old)
		_ = old.awaitEvents(ctx, min(timeout, pauseLimit)) // handOver deals with an event that is still running
	}
	if err == nil {
		err = c.awaitSmallLag(ctx, old, next, timeout)
	}
	if err != nil {
		return Move{}, fmt.Errorf("%w; %s stays the primary", err, old.Name)
	}

	return c.swap(ctx, old, next)
}

// swap moves the primary role from the old primary to a replica (next) that has nearly caught up.
// If that replica does not take over, the old primary takes writes again.
func (c *Cluster) swap(ctx context.Context, old, next *server) (Move, error) {
	if old.Writable {
		release, err := old.holdClients(ctx, c.config.DrainTimeout)
		defer release()
		if err != nil {
			return Move{}, fmt.Errorf("%w; %s stays the primary", err, old.Name)
		}
	}

	begin := time.Now()
	wasOpen := old.Writable
	mode := old.Record.Alone
	replicas := c.servers.usable().where(func(s *server) bool {
		return s.Follows(old.Address) && s.Source.Running() && !s.Broken()
	})

	if err := c.handOver(ctx, old, next); err != nil {
		return Move{}, err
	}

	old.dropClients(ctx)

	move, err := c.promote(ctx, next, old)
	if _, unclaimed := errors.AsType[unclaimedError](err); unclaimed && wasOpen {
		return Move{}, c.undoSwitchover(ctx, old, replicas, mode, err)
	}
	if err != nil {
		return Move{}, fmt.Errorf("%w; run the command again", err)
	}

	move.Seconds = time.Since(begin).Seconds()
	c.beginFirstTerm(ctx, next)
	return move, nil
}

func (l servers) successor(old *server, to string) (best *server, err error) {
	fit := l.usable().where(func(s *server) bool {
		return s.Follows(old.Address) &&
			s.Source.Running() &&
			!s.Broken() &&
			!s.mismatched(old) &&
			len(s.foreign(old)) == 0 &&
			s.Source.Filter == "" &&
			!s.Writable
	})

	if equal := fit.where(l.equal); len(equal) > 0 {
		if s, err := fit.named(to); err == nil && l.differs(s) {
			return nil, errDiffers(s, equal[0])
		}
		fit = fit.without(fit.where(l.differs)...)
	}

	for _, s := range fit {
		if s.Name == to || to == "" && (best == nil || best.Applied.Behind(s.Applied) > 0) {
			best = s
		}
	}

	switch {
	case best == nil && to != "":
		return nil, fmt.Errorf("%s is not a working replica of %s: see drover mariadb status", to, old.Name)
	case best == nil:
		return nil, fmt.Errorf("%s has no working replica: see drover mariadb status", old.Name)
	case !l.states().HasMajority():
		return nil, fmt.Errorf("a switchover needs more than half of the servers, and only %s are there", l.usable())
	}

	return best, nil
}

// awaitSmallLag waits until the replica to be promoted (next) has nearly caught up with the old
// primary, which still takes writes.
func (c *Cluster) awaitSmallLag(ctx context.Context, old, next *server, timeout time.Duration) error {
	deadline := time.Now().Add(timeout)
	for enough := closeEnough; ; enough += closeEnough / 2 { // a slow replica never gets that close
		if err := old.refresh(ctx); err != nil {
			return err
		}

		begin := time.Now()
		err := c.awaitApplied(ctx, next, old.Applied, time.Until(deadline))
		if errors.Is(err, session.ErrTooSlow) {
			return fmt.Errorf("%s is still %s behind after %s",
				next.Name, topology.Transactions(next.Applied.Behind(old.Applied)), timeout)
		}
		if err != nil || time.Since(begin) < enough {
			return err
		}
	}
}

// handOver stops writes on the old primary, and waits until its successor (next) has applied the last of them. If that
// fails, the old primary takes writes again.
func (c *Cluster) handOver(ctx context.Context, old, next *server) error {
	ctx = context.WithoutCancel(ctx)
	wasOpen := old.Writable
	err := old.makeReadOnly(ctx)
	if err == nil {
		err = c.stopEvents(ctx, old, wasOpen)
	}
	if err == nil {
		err = old.refresh(ctx)
	}

	position := old.Applied
	if err == nil {
		err = c.awaitApplied(ctx, next, position, pauseLimit)
	}
	if err == nil {
		err = old.refresh(ctx)
	}

	switch {
	case sqlconn.IsError(err, sqlconn.CodeLockWait):
		err = errors.New("a long write or LOCK TABLES is in the way (see SHOW PROCESSLIST)")
	case errors.Is(err, session.ErrTooSlow):
		err = fmt.Errorf("%s did not apply the last transactions within %s", next.Name, pauseLimit)
	case err == nil && position.Behind(old.Applied) > 0:
		err = errors.New("an account with READ_ONLY ADMIN, such as root, keeps writing")
	case err == nil:
		return nil
	}

	if !wasOpen || old.allowWrites(ctx, "SET GLOBAL read_only=0") != nil {
		return fmt.Errorf("%w; see drover mariadb status", err)
	}

	return fmt.Errorf("%w; %s stays the primary", err, old.Name)
}
