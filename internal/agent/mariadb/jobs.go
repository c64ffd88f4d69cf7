package mariadb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	verifyDelay = 10 * time.Minute // after the agent's start
	verifyRetry = time.Hour        // after one incomplete comparison
	jobRetry    = 15 * time.Second // after a job's first failure; it doubles up to verifyRetry
)

// jobs is the agent's work that takes too long for a repair. Each job runs beside the agent's loop,
// in sessions of its own.
type jobs struct {
	emit    func(daemon.Event)
	started time.Time
	running sync.WaitGroup

	undo, verify, memory job
	replicas             map[string]*session.Session // our sessions with the servers that replicated at the last poll
	memoryDue            atomic.Bool
}

type job struct {
	busy  atomic.Bool
	pause time.Duration // after its last failure
}

// startDue starts the jobs that the state of c calls for.
func (j *jobs) startDue(ctx context.Context, c *Cluster) {
	if c.self.Err == nil && c.journal().Exists() {
		j.start(ctx, c, &j.undo, "undo its unfinished clone", j.undoClone)
	}

	p := c.servers.writer()
	before := j.replicas
	j.replicas = map[string]*session.Session{}

	if p != c.self {
		return
	}

	for _, s := range c.servers.where(func(s *server) bool { return s.checkApplies(p) == nil }) {
		j.replicas[s.Name] = s.Session
		if before[s.Name] != s.Session { // it may have restarted
			j.memoryDue.Store(true)
		}
	}

	if len(j.replicas) == 0 {
		return
	}
	if j.memoryDue.Load() {
		j.start(ctx, c, &j.memory, "compare its MEMORY tables", j.compareMemory)
	}

	every := c.config.VerifyEvery
	v := verifiedIn(&p.Record)
	if every > 0 && time.Since(j.started) >= min(every, verifyDelay) && v.due(every) {
		j.start(ctx, c, &j.verify, "compare its replicas", j.compareAll)
	}
}

func (v *verified) due(every time.Duration) bool {
	if v.Failures == 1 {
		every = min(every, verifyRetry)
	}
	return time.Since(v.At).Abs() >= every // the last primary's clock may have been ahead
}

func (j *jobs) start(ctx context.Context, from *Cluster, which *job, what string, work func(context.Context, *Cluster) error) {
	if which.busy.Swap(true) {
		return
	}

	config := from.config
	name := from.self.Name
	j.running.Go(func() {
		defer which.busy.Store(false)

		c, err := Open(config, nil)
		if err == nil {
			err = work(ctx, c)
			c.Close()
		}
		if err == nil || errors.Is(err, errBusy) || errors.Is(err, errPrimaryMoved) || ctx.Err() != nil {
			which.pause = 0
			return
		}

		j.emit(daemon.Event{
			State:   "FAILED",
			Subject: name,
			Level:   slog.LevelWarn,
			Message: name + " can't " + what + ": " + oneLine(err),
		})

		which.pause = min(max(2*which.pause, jobRetry), verifyRetry)
		_ = sleep.For(ctx, which.pause)
	})
}

// undoClone gives the local server its old data back after a clone was killed. A clone that still runs has the lock.
func (j *jobs) undoClone(ctx context.Context, c *Cluster) error {
	done, err := c.config.lockRejoin(ctx, 0)
	if err != nil {
		return err
	}
	defer done()

	outcome, err := c.undoClone(ctx)
	if outcome != "" {
		j.emit(daemon.Event{
			State:   "UNDONE",
			Subject: c.self.Name,
			Level:   slog.LevelWarn,
			Message: "a clone was interrupted; " + outcome,
		})
	}

	return err
}

// compareMemory finds the rows that a restart has taken from a replica.
func (j *jobs) compareMemory(ctx context.Context, c *Cluster) error {
	c.probe(ctx, c.self)
	if !c.self.Writable {
		return errPrimaryMoved
	}

	j.memoryDue.Store(false)

	tables, err := c.self.Column(ctx, "name", memoryTables)
	if len(tables) > 0 {
		var result Comparison
		result, err = c.Verify(ctx, VerifyOptions{Wait: DefaultVerifyWait, memory: tables})
		result.Replicas = slices.DeleteFunc(result.Replicas, func(r ComparedReplica) bool { return r.left }) // their return starts this job
		if gap := result.gap(); gap != "" {
			err = errors.New(gap)
		}
	}

	if err != nil {
		j.memoryDue.Store(true)
	}

	return err
}

func (j *jobs) compareAll(ctx context.Context, c *Cluster) error {
	c.probeAll(ctx)
	p := c.self
	epoch := c.self.Record.Epoch

	if v := verifiedIn(&p.Record); p != c.servers.writer() || !v.due(c.config.VerifyEvery) { // the agent's view was older
		return nil
	}

	result, err := c.Verify(ctx, VerifyOptions{Wait: DefaultVerifyWait})
	if err != nil {
		_ = c.updateVerified(ctx, p, epoch, func(v *verified) { v.finish(time.Now(), oneLine(err)) }) // the event has the cause
		return err
	}

	if gap := result.gap(); gap != "" {
		return errors.New(gap)
	}

	if result.Equal() { // a difference raises an alarm
		j.emit(daemon.Event{
			State:   "VERIFIED",
			Subject: p.Name,
			Message: fmt.Sprintf("the replicas of %s have the same data: %d rows", p.Name, result.Rows),
		})
	}

	return nil
}
