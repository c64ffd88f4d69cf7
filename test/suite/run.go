package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/lab/leftover"
)

// grace is how long a command may take to clean up after an interrupt.
const grace = 20 * time.Second

// A runner runs slices, and keeps their logs and results in a folder.
type runner struct {
	out        io.Writer
	folder     string
	tests      []test
	times      times
	seed       uint64
	commit     string
	allowSkips bool
}

// runAll runs slices in turn, also after a failure. With resume it keeps the results of those that have passed.
func (r *runner) runAll(ctx context.Context, all []slice, resume bool) ([]result, error) {
	results := make([]result, len(all))
	for i, s := range all {
		results[i] = r.load(s.name)
		if !resume || results[i].Outcome != passed {
			results[i] = result{Name: s.name, Outcome: notRun}
			if err := r.store(results[i]); err != nil {
				return nil, err
			}
		}
	}

	for i, s := range all {
		if results[i].Outcome == notRun && ctx.Err() == nil {
			results[i] = r.run(ctx, s)
			if err := r.store(results[i]); err != nil {
				return results, err
			}
		}
	}

	return results, nil
}

// run runs a slice. It fails after its timeout. If ctx ends first, it counts as stopped, unless a test has failed.
func (r *runner) run(ctx context.Context, s slice) result {
	res := result{Name: s.name, Commit: r.commit, Digest: s.digest(), Began: time.Now()}
	if s.seeded() {
		res.Seed = r.seed
	}

	fmt.Fprintf(r.out, "== %s (measured %s, timeout %s)\n", s.name, r.times.text(s), minutes(s.timeout))
	if err := r.runCommands(ctx, s, &res); err != nil {
		res.failures = append(res.failures, failure{name: err.Error()})
	}
	res.Took = time.Since(res.Began)

	switch {
	case len(res.failures) > 0:
		res.Outcome = failed
	case ctx.Err() != nil:
		res.Outcome = stopped
		res.skipped = nil
	case len(res.skipped) > 0:
		res.Outcome = incomplete
	default:
		res.Outcome = passed
	}
	fmt.Fprintf(r.out, "== %s: %s after %s\n\n", s.name, res.Outcome, minutes(res.Took))
	return res
}

func (r *runner) runCommands(ctx context.Context, s slice, res *result) error {
	deadline := res.Began.Add(s.timeout)

	if err := os.MkdirAll(r.folder, 0o755); err != nil {
		return err
	}

	log, err := os.Create(r.logFile(s.name))
	if err != nil {
		return err
	}
	defer log.Close()

	p := newProgress(s, r.tests)
	if s.tier == everyday {
		stop := p.show(r.out)
		defer stop()
	}

	if s.needs != "" {
		s.prepare = append(run(command("make -s "+s.needs)), s.prepare...)
	}

	for _, c := range s.prepare {
		res.add(r.execute(ctx, c, deadline, log, p))
		if len(res.failures) > 0 {
			return nil
		}
	}

	var mu sync.Mutex // guards res
	var group errgroup.Group
	group.SetLimit(max(s.atOnce, 1))

	for _, c := range s.commands {
		group.Go(func() error {
			t := r.execute(ctx, c, deadline, log, p)
			mu.Lock()
			defer mu.Unlock()
			res.add(t)
			return nil
		})
	}

	return errors.Join(group.Wait(), leftover.Sweep()) // a test that was killed could not remove its labs
}

// execute runs a command. A test that it selects and that never ends counts as skipped.
func (r *runner) execute(ctx context.Context, c command, deadline time.Time, log io.Writer, p *progress) *tally {
	timeout := max(time.Until(deadline), time.Millisecond)          // go test takes 0 as no timeout
	limited, cancel := context.WithTimeout(ctx, timeout+timeout/10) // go test's own timeout says more
	defer cancel()

	output, input := io.Pipe()
	var err error
	go func() {
		defer input.Close()
		err = runGroup(limited, c.argv(r.seed, timeout), untilDone{ctx, input})
	}()

	t := count(output, log, r.out, p)
	switch {
	case ctx.Err() != nil: // stopped, which is no failure
	case limited.Err() != nil:
		t.exited(c, fmt.Errorf("timed out after %s", minutes(timeout)))
	case err != nil:
		t.exited(c, err)
	default:
		for _, test := range r.tests {
			if !t.ended[test.String()] && c.selects(test) {
				t.skipped = append(t.skipped, test.String())
			}
		}
	}

	return t
}

// runGroup runs a program in a process group of its own. When ctx ends, it interrupts the group, and later kills it.
func runGroup(ctx context.Context, argv []string, output io.Writer) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = grace

	if err := cmd.Start(); err != nil {
		return err
	}

	err := cmd.Wait()
	if ctx.Err() != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // usually the group is gone
	}

	return err
}

// untilDone drops what is written after its context ends: tests that fail then fail from the interrupt.
type untilDone struct {
	ctx context.Context
	w   io.Writer
}

func (u untilDone) Write(p []byte) (int, error) {
	if u.ctx.Err() != nil {
		return len(p), nil
	}
	return u.w.Write(p)
}
