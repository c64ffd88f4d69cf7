package mariadb

import (
	"context"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A shutdown waits for these, so they are shorter than a switchover's.
const (
	successorTimeout = 20 * time.Second // for a replica that has just started to be fit
	stepDownCatchUp  = 15 * time.Second
)

// StepDown moves the primary to another server if it is the local one, before that stops or is
// worked on. It does nothing, and returns a Move without Changed, unless failover is automatic. It
// also does nothing while the cluster is paused, or while Drover itself restarts the server. The
// function unused lists the servers that a director would send no writes to.
func (c *Cluster) StepDown(ctx context.Context, unused func(context.Context) wire.Unused) (Move, error) {
	if !c.mayStepDown() {
		return Move{}, nil
	}

	c.probe(ctx, c.self)
	if !c.self.ClaimsPrimary() || !c.self.Writable {
		return Move{}, nil
	}

	begin := time.Now()
	for {
		avoid := unused(ctx)

		c.probeAll(ctx)
		if c.servers.writer() != c.self {
			return Move{}, ctx.Err()
		}

		next, err := c.servers.bestSuccessor(c.self, avoid)
		if err == nil {
			return c.Switchover(ctx, next.Name, stepDownCatchUp)
		}
		err = fmt.Errorf("%s stays the primary: %w", c.self.Name, err)

		// A replica that has just started needs a moment to become fit. Without any replica, waiting is useless.
		noReplicaAnswers := len(c.servers.usable()) == 1
		if noReplicaAnswers || time.Since(begin) > successorTimeout {
			return Move{}, err
		}
		if sleep.For(ctx, watchEvery/4) != nil {
			return Move{}, err
		}
	}
}

// StandAside lets the primary commit alone if the local server, which is about to stop, is the last
// replica that acknowledges. Otherwise writes would wait until the cluster has noticed the stop. It
// returns the primary's name, or "" if it did nothing.
func (c *Cluster) StandAside(ctx context.Context) (string, error) {
	if !c.mayStepDown() || c.config.NeverAlone {
		return "", nil
	}

	c.probe(ctx, c.self)
	if !c.self.Witness {
		return "", nil
	}

	c.Close() // locks are taken in order
	c.probeAll(ctx)

	if p := c.servers.writer(); p == nil || len(c.servers.silent()) > 0 || !c.soleWitness(p) {
		return "", nil
	}

	return c.Alone(ctx, false)
}

// mayStepDown reports whether a stop of the local server should move its duties to other servers.
func (c *Cluster) mayStepDown() bool {
	if !c.config.AutoFailover || c.config.restarting() {
		return false
	}
	q, err := c.needQuorum()
	return err != nil || !q.session.Roster().Paused // a switchover needs no cluster
}

// markRestart marks the next stop of the local server as Drover's own, until end is called or the
// process ends. The mark is a lock on the secret's file, which only root can open. It is fcntl's,
// because a rejoin restarts the server while it holds that file's flock.
func (c *Config) markRestart() (end func()) {
	f, err := os.Open(c.SecretFile)
	if err != nil {
		return func() {} // without the secret, nothing steps down
	}

	// If the mark fails, the restart moves the primary, which is safe.
	_ = unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_RDLCK})
	return func() { f.Close() }
}

func (c *Config) restarting() bool {
	f, err := os.Open(c.SecretFile)
	if err != nil {
		return false
	}
	defer f.Close()

	mark := unix.Flock_t{Type: unix.F_WRLCK}
	return unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, &mark) == nil && mark.Type != unix.F_UNLCK
}
