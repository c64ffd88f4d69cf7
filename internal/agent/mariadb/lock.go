package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

var errBusy = errors.New("another drover mariadb command is at work: try again when it has ended")

// lockWait is how long a command waits for a server's advisory lock (GET_LOCK). It outlasts an agent's automatic repair
// step, and the session of a machine that vanished while it held the lock.
const lockWait = session.IdleTimeout + 5*time.Second

// lock takes the advisory lock (GET_LOCK) of each server in address order, waiting up to wait for each, and then
// refreshes their facts. Code that changes a server must hold its lock.
func (l servers) lock(ctx context.Context, wait time.Duration) error {
	// With one order for all commands, no two commands can wait for each other.
	byAddress := func(a, b *server) int { return a.Address.Compare(b.Address) }

	for _, s := range slices.SortedFunc(slices.Values(l), byAddress) {
		ctx, cancel := context.WithTimeout(ctx, wait+session.AnswerTimeout)
		r, err := s.One(ctx, "SELECT GET_LOCK('drover', ?) locked", wait.Seconds())
		cancel()
		if err != nil {
			s.markDown(err)
			continue
		}

		if r["locked"] != "1" {
			return fmt.Errorf("%s: %w", s.Name, errBusy)
		}
	}

	// The previous holder of the locks may have changed the servers.
	l.refresh(ctx)
	return ctx.Err()
}

// lockAll takes the advisory lock of each server that answers and is set up. It fails if another command has promoted a
// server since their state was last read, or if the primary refuses the login.
func (c *Cluster) lockAll(ctx context.Context) error {
	for _, s := range c.servers {
		if _, ok := errors.AsType[session.UnsupportedError](s.Err); ok {
			return fmt.Errorf("%s: %w", s.Name, s.Err)
		}
	}

	if err := c.checkPrimaryLogin(); err != nil {
		return err
	}

	before := c.servers.latest().Epoch
	if before == 0 {
		return errors.New("no server that is set up answers: see drover mariadb status")
	}

	if err := c.servers.usable().lock(ctx, c.lockWait); err != nil {
		return err
	}

	if now := c.servers.latest(); now.Epoch > before {
		return fmt.Errorf("another command has just made %s the primary: see drover mariadb status", now.Name)
	}

	return c.checkPrimaryLogin()
}

// lockSelf takes the local server's advisory lock, and refreshes its facts. It fails if the server is down.
func (c *Cluster) lockSelf(ctx context.Context) error {
	if err := c.needSelf(); err != nil {
		return err
	}

	if err := (servers{c.self}).lock(ctx, lockWait); err != nil {
		return err
	}

	return c.needSelf()
}

func (s *server) unlock(ctx context.Context) error {
	return s.Do(ctx, "unlock", "DO RELEASE_ALL_LOCKS()")
}

// lockRejoin keeps a command and the agent from rejoining at the same time, and returns the
// function that unlocks. MariaDB's advisory lock can't do that, because a rejoin restarts the
// server. It returns errBusy after wait.
func (c *Config) lockRejoin(ctx context.Context, wait time.Duration) (func(), error) {
	f, err := os.Open(c.SecretFile)
	if err != nil {
		return nil, err
	}

	err = session.Poll(ctx, wait, func() (bool, error) {
		return !errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK), nil
	})
	if err != nil {
		f.Close()
		return nil, cmp.Or(ctx.Err(), errBusy)
	}

	return func() { f.Close() }, nil
}
