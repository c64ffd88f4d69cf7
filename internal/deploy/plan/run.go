package plan

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// retryEvery is the pause between two attempts of a task with Retry.
const retryEvery = 500 * time.Millisecond

// Run carries out the tasks that are needed when their turn comes. After a failure, the other machines finish the
// phase, unless it is rolling. The error has a *TaskError for each machine that has failed.
func (e *Engine) Run(ctx context.Context, p Plan) error {
	for _, phase := range p {
		work := func(_ int, machine string) error {
			return e.runTasks(ctx, phase, machine)
		}
		if !phase.Rolling {
			if err := Each(Machines(phase.Tasks), work); err != nil {
				return err
			}
			continue
		}

		for i, machine := range Machines(phase.Tasks) {
			if err := work(i, machine); err != nil {
				return err
			}
		}
	}

	return nil
}

// runTasks runs one machine's tasks of a phase.
func (e *Engine) runTasks(ctx context.Context, phase Phase, machine string) error {
	tasks := tasksOf(machine, phase.Tasks)
	var verdicts []verdict // of tasks, until one of them runs
	for ; len(tasks) > 0; tasks = tasks[1:] {
		var err error
		if tasks[0].isUnconditional() { // the machine may be rebooting
			verdicts = []verdict{{needed: true}}
		} else if len(verdicts) == 0 {
			if verdicts, err = e.inspect(ctx, machine, tasks); err != nil {
				return err
			}
			prepare(tasks, verdicts)
		}

		switch {
		case !verdicts[0].needed:
			verdicts = verdicts[1:]
		case verdicts[0].stopped != nil:
			return verdicts[0].stopped
		default:
			if err := e.runTask(ctx, phase, tasks[0]); err != nil {
				return err
			}
			verdicts = nil
		}
	}

	return nil
}

func (e *Engine) runTask(ctx context.Context, phase Phase, t Task) error {
	event := Event{Phase: phase.Title, Machine: t.Machine, Title: t.Title, Outcome: Started}
	began := time.Now()
	e.report(event)

	var prelude string
	if phase.Undoable && !t.Check {
		prelude = e.noteUndo(t)
	}

	output, err := e.retry(ctx, t, prelude)
	event.Took = time.Since(began)
	event.Outcome = Changed
	switch {
	case err != nil:
		event.Outcome = Failed
	case t.Check:
		event.Outcome = Passed
	}

	if t.Show && err == nil {
		event.Output = output
		event.HasDetails = t.HasDetails
	}

	e.report(event)
	if err != nil {
		return &TaskError{t.Machine, t.Title, err}
	}

	return nil
}

// retry attempts a task until it succeeds or its Retry is over.
func (e *Engine) retry(ctx context.Context, t Task, prelude string) (output string, err error) {
	for deadline := time.Now().Add(t.Retry); ; {
		output, err = e.attempt(ctx, t, prelude)
		again := err != nil && (t.Reconnects || !errors.Is(err, host.ErrConnection))
		if !again || !time.Now().Before(deadline) {
			return output, err
		}

		if err := sleep.For(ctx, retryEvery); err != nil {
			return "", err
		}
	}
}

// attempt runs a task's script, and then its Go code.
func (e *Engine) attempt(ctx context.Context, t Task, prelude string) (output string, err error) {
	m := e.remote(t.Machine)

	onlyFunc := t.Func != nil && t.Script == "" && prelude == ""
	if !onlyFunc {
		err = e.runScript(ctx, t, prelude, m.output)
	}
	if err == nil && t.Func != nil {
		err = t.Func(ctx, m)
	}

	if failure, ok := errors.AsType[*host.ScriptError](err); ok && t.Check { // a check may explain itself on either stream
		lines := slices.Collect(strings.Lines(host.Printable(m.output.String())))
		failure.Output = strings.TrimSpace(strings.Join(lines[max(0, len(lines)-30):], "") + failure.Output)
	}

	return m.output.String(), err
}

func (e *Engine) runScript(ctx context.Context, t Task, prelude string, stdout io.Writer) error {
	var inputs strings.Builder
	for _, in := range t.Inputs {
		value, err := e.fetchInput(ctx, in)
		if err != nil {
			return fmt.Errorf("get %s from %s: %w", in.Name, label(in.Machine), err)
		}

		fmt.Fprintf(&inputs, "%s=%s\n", in.Name, shell.Quote(value))
	}

	script := inputs.String() + t.Script
	if !t.Check {
		script = e.changeScript(t, prelude+inputs.String())
	}

	if t.Stdin == nil {
		return e.run(ctx, t.Machine, script, nil, stdout)
	}

	err := e.withSource(ctx, t.Stdin, func(stdin io.Reader) error {
		return e.run(ctx, t.Machine, script, stdin, stdout)
	})
	if err != nil || !t.runsOnce() {
		return err
	}

	return e.run(ctx, t.Machine, e.stampScript(t), nil, nil)
}

func (e *Engine) fetchInput(ctx context.Context, in Input) (string, error) {
	if in.Value != nil {
		return in.Value(ctx, e.remote(in.Machine))
	}

	value, err := e.remote(in.Machine).Output(ctx, in.Script)
	return strings.TrimSuffix(value, "\n"), err
}

// withSource calls use with a source's stream. A failure of the source counts, even if use has succeeded.
func (e *Engine) withSource(ctx context.Context, s *Source, use func(io.Reader) error) error {
	if s.Open != nil {
		stream, err := s.Open()
		if err != nil {
			return err
		}
		defer stream.Close()
		return use(stream)
	}

	r, w := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		ended <- e.run(ctx, s.Machine, s.Script, nil, w)
		w.Close()
	}()

	err := use(r)
	if err == nil {
		_, _ = io.Copy(io.Discard, r) // tar stops reading before the padding
	}

	select {
	case sourceErr := <-ended:
		if sourceErr != nil {
			return fmt.Errorf("read from %s: %w", label(s.Machine), sourceErr)
		}
	default: // the source still writes, so the reader has failed first
		r.Close()
		<-ended //nolint:errcheck // the reader's error is the cause
	}

	return err
}

func label(machine string) string {
	if machine == Local {
		return "this machine"
	}
	return machine
}
