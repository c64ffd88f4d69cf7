package cluster

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os/exec"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/lock"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A contender takes the lock "job" again and again.
type contender struct {
	machine *Machine
	command bool // it runs drover lock as root; the others use the agent's socket

	process atomic.Pointer[exec.Cmd] // its latest drover lock
	grants  atomic.Int64
	keep    atomic.Bool // it does not release the lock while this is set
	keeping atomic.Bool
	missed  atomic.Value // a string: why its last failed request failed
}

// A holding is a lock that a contender has.
type holding struct {
	token int64
	// check returns the last time at which the lock was safe, and whether it still is.
	check   func() (time.Time, bool)
	release func()
}

// contend returns the contender's grants when ctx ends.
func (c *contender) contend(ctx context.Context, id int, random *rand.Rand, start time.Time) (history []grant) {
	take := c.takeBySocket
	if c.command {
		take = c.takeByCommand
	}

	waits := []time.Duration{0, 300 * time.Millisecond, 3 * time.Second, lock.Forever}
	for misses := 0; sleep.For(ctx, time.Duration(random.IntN(400))*time.Millisecond) == nil; {
		g := grant{contender: id, shared: random.IntN(2) == 0, asked: time.Since(start)}
		wait := waits[random.IntN(len(waits))]
		if misses >= len(waits) { // a slow queue outlasts every short wait, and a grant must not depend on luck
			wait = lock.Forever
		}

		h, err := take(ctx, lock.Request{Name: "job", Shared: g.shared, Wait: wait})
		if err != nil {
			misses++
			c.missed.Store(fmt.Sprint(time.Now().Format(time.TimeOnly), " ", err))
			continue
		}

		misses = 0
		g.token = h.token
		g.got = time.Since(start)
		c.grants.Add(1)

		for checks := 1 + random.IntN(4); ; checks-- {
			time.Sleep(10 * time.Millisecond)
			at, safe := h.check()
			g.held = max(g.held, at.Sub(start))

			keep := c.keep.Load()
			c.keeping.Store(keep)
			if !safe || ctx.Err() != nil || (checks <= 1 && !keep) {
				break
			}
		}

		c.keeping.Store(false)
		h.release()
		history = append(history, g)
	}

	return history
}

// takeBySocket relies on the lock up to the promised expiry, even after the agent has hung up.
func (c *contender) takeBySocket(ctx context.Context, r lock.Request) (holding, error) {
	l, err := lock.NewClient(c.machine.lockSocket()).Acquire(ctx, r)
	if err != nil {
		return holding{}, err
	}

	check := func() (time.Time, bool) {
		now := time.Now()
		if until := l.Until(); until.Before(now) {
			return until, false
		}
		return now, true
	}

	return holding{l.Token(), check, func() { _ = l.Release(ctx) }}, nil
}

// takeByCommand relies on the lock for as long as the command answers.
func (c *contender) takeByCommand(ctx context.Context, r lock.Request) (h holding, err error) {
	args := []string{"lock"}
	if r.Shared {
		args = append(args, "-s")
	}
	if r.Wait != lock.Forever {
		args = append(args, "-w", fmt.Sprint(r.Wait.Seconds()))
	}

	cmd := exec.CommandContext(ctx, Program, append(args, r.Name, "sh", "-c", "echo $DROVER_LOCK_TOKEN; exec cat")...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = limit

	in, err := cmd.StdinPipe()
	if err != nil {
		return h, err
	}

	out, err := cmd.StdoutPipe()
	if err != nil {
		return h, err
	}
	if err := c.machine.Start(cmd); err != nil {
		return h, err
	}

	c.process.Store(cmd)
	lines := bufio.NewReader(out)

	h.release = func() {
		_ = in.Close()
		_ = cmd.Wait()
	}

	h.check = func() (time.Time, bool) {
		now := time.Now()
		_, _ = io.WriteString(in, "\n") // the read fails too
		if _, err := lines.ReadString('\n'); err != nil {
			return time.Time{}, false
		}
		return now, true
	}

	if _, err = fmt.Fscanln(lines, &h.token); err != nil {
		h.release()
	}

	return h, err
}
