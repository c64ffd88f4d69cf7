package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/config/keyword"
)

// The user locks through which a switchover talks to the directors' writer checks
// (internal/net/checker). While a session has holdLock, the directors make new connections wait. A
// check's session has its openLock until its director does so.
const (
	holdLock = `'drover_hold'`
	openLock = `CONCAT('drover_open_', id)`
)

const (
	defaultDrainTimeout = 5 * time.Second
	maxDrainTimeout     = 10 * time.Second // the directors end a hold after 15 seconds
	// confirmTimeout is how long the directors may take to confirm a hold. A check that has been silent for longer is
	// taken for one of a dead director.
	confirmTimeout = 2 * time.Second
)

func readDrainTimeout(l *keyword.Line) (time.Duration, error) {
	d, err := l.Duration()
	if err == nil && d > maxDrainTimeout {
		err = fmt.Errorf("%s: expected at most %s, because new connections wait meanwhile", d, maxDrainTimeout)
	}
	return d, err
}

// holdClients has the directors make new connections to the primary s wait, and lets the open ones
// end for up to timeout. The primary takes writes meanwhile. The hold lasts until release is
// called, also after an error, or until the session ends.
func (s *server) holdClients(ctx context.Context, timeout time.Duration) (release func(), err error) {
	release = func() {
		// If the session has ended, so has the lock.
		_ = s.Exec(context.WithoutCancel(ctx), "DO RELEASE_LOCK("+holdLock+")")
	}

	// Without a director that holds new clients back, waiting for the clients to end is useless.
	checks, err := s.openChecks(ctx)
	if err != nil || len(checks) == 0 {
		return release, err
	}

	if err := s.Do(ctx, "hold new connections", "DO GET_LOCK("+holdLock+", 0)"); err != nil {
		return release, err
	}

	// A director that does not confirm the hold in time must not prevent the switchover.
	err = session.Poll(ctx, confirmTimeout, func() (bool, error) {
		unconfirmed, err := s.openChecks(ctx)
		return len(unconfirmed) == 0, err
	})
	if err != nil && !errors.Is(err, session.ErrTooSlow) {
		return release, err
	}

	return release, s.awaitClients(ctx, timeout, checks)
}

// openChecks returns the session IDs of the writer checks whose directors still send new connections to s.
func (s *server) openChecks(ctx context.Context) ([]string, error) {
	const query = "SELECT id FROM information_schema.processlist WHERE time <= %d AND IS_USED_LOCK(%s) = id"
	return s.Column(ctx, "id", fmt.Sprintf(query, int(confirmTimeout.Seconds()), openLock))
}

// awaitClients waits up to timeout for the applications' sessions to end. It ignores the sessions
// with the given IDs, and any that has been idle for longer than timeout, such as the spare
// connections of a pool.
func (s *server) awaitClients(ctx context.Context, timeout time.Duration, except []string) error {
	format := s.Spell("SELECT id FROM %s AND (command <> 'Sleep' OR time_ms <= %d)")
	query := fmt.Sprintf(format, clients, timeout.Milliseconds())

	err := session.Poll(ctx, timeout, func() (bool, error) {
		ids, err := s.Column(ctx, "id", query)
		ids = slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(except, id) })
		return len(ids) == 0, err
	})
	if errors.Is(err, session.ErrTooSlow) {
		return nil
	}

	return err
}
