package plan

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/host"
)

// A Shell runs scripts on one machine. *host.Host is one.
type Shell interface {
	Run(ctx context.Context, script string, stdin io.Reader, stdout io.Writer) error
	Output(ctx context.Context, script string) (string, error)
}

// An Engine carries out plans.
type Engine struct {
	Shells       map[string]Shell // by the machine's name, with Local
	State, Locks string           // folders on the machines: the constants of these names, except in tests
	Report       func(Event)      // gets one event at a time

	lastEntry atomic.Int64 // of the journal
	mu        sync.Mutex   // held during Report
}

// An Outcome is how far a task has come.
type Outcome string

// The outcomes.
const (
	Started Outcome = "started"
	Changed Outcome = "changed"
	Passed  Outcome = "passed" // of a Check
	Failed  Outcome = "failed"
)

// An Event reports progress. Tasks that are not needed have none.
type Event struct {
	Phase, Machine, Title string
	Outcome               Outcome
	Took                  time.Duration
	Output                string // of a task with Show
	HasDetails            bool   // as in the Task
}

// A TaskError reports a task that has failed, or that its guard has stopped.
type TaskError struct {
	Machine, Title string
	Err            error
}

func (e *TaskError) Error() string {
	return fmt.Sprintf("%s: %s:\n  %s", e.Machine, e.Title, strings.ReplaceAll(host.Printable(e.Err.Error()), "\n", "\n  "))
}

func (e *TaskError) Unwrap() error { return e.Err }

func (e *Engine) report(event Event) {
	e.mu.Lock()
	defer e.mu.Unlock()

	if e.Report != nil {
		e.Report(event)
	}
}

// Machines returns the machines of tasks, in the order of their first task.
func Machines(tasks []Task) (names []string) {
	for _, t := range tasks {
		if !slices.Contains(names, t.Machine) {
			names = append(names, t.Machine)
		}
	}
	return names
}

func tasksOf(machine string, tasks []Task) []Task {
	return slices.DeleteFunc(slices.Clone(tasks), func(t Task) bool { return t.Machine != machine })
}

// Each calls do for all items side by side, and returns their errors in order.
func Each[T any](items []T, do func(i int, item T) error) error {
	errs := make([]error, len(items))
	var running sync.WaitGroup
	for i, item := range items {
		running.Go(func() { errs[i] = do(i, item) })
	}

	running.Wait()
	return errors.Join(errs...)
}

func (e *Engine) shell(machine string) (Shell, error) {
	sh, ok := e.Shells[machine]
	if !ok {
		return nil, fmt.Errorf("no connection to %q", machine)
	}

	return sh, nil
}

func (e *Engine) run(ctx context.Context, machine, script string, stdin io.Reader, stdout io.Writer) error {
	sh, err := e.shell(machine)
	if err != nil {
		return err
	}

	return sh.Run(ctx, script, stdin, stdout)
}
