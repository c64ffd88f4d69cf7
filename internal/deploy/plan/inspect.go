package plan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/deploy/host"
)

// A verdict says whether a task is needed, and whether its guard stops it.
type verdict struct {
	needed  bool
	stopped error
}

// inspect runs the Done tests and the guards of one machine's tasks: their scripts all in one, and then their Go code.
func (e *Engine) inspect(ctx context.Context, machine string, tasks []Task) ([]verdict, error) {
	var script, out strings.Builder
	for _, t := range tasks {
		script.WriteString(e.inspectScript(t))
	}

	if err := e.run(ctx, machine, script.String(), nil, &out); err != nil {
		return nil, &TaskError{machine, "look at what is done", err}
	}

	answers := strings.Split(out.String(), "\x00")
	if len(answers) != len(tasks)+1 {
		return nil, fmt.Errorf("%s: got %d answers for %d tasks", machine, len(answers)-1, len(tasks))
	}

	verdicts := make([]verdict, len(tasks))
	for i, t := range tasks {
		word, found, _ := strings.Cut(answers[i], "\n")
		verdicts[i].needed = word != "done"
		if word == "stopped" {
			verdicts[i].stopped = &TaskError{machine, t.Title, errors.New(host.Printable(strings.TrimSpace(found)))}
		}

		var err error
		verdicts[i], err = e.revise(ctx, t, verdicts[i])
		if err != nil {
			return nil, &TaskError{machine, t.Title, err}
		}
	}

	return verdicts, nil
}

// revise returns the verdict of a task's scripts, as its Skip and GuardFunc change it.
func (e *Engine) revise(ctx context.Context, t Task, v verdict) (verdict, error) {
	if v.needed && t.Skip != nil {
		skip, err := t.Skip(ctx, e.remote(t.Machine))
		if err != nil || skip {
			return verdict{}, err
		}
	}

	if v.needed && v.stopped == nil && t.GuardFunc != nil {
		if err := t.GuardFunc(ctx, e.remote(t.Machine)); err != nil {
			v.stopped = &TaskError{t.Machine, t.Title, err}
		}
	}

	return v, nil
}

// prepare decides about the tasks with Prepares and Concludes, among one machine's tasks of a phase.
func prepare(tasks []Task, verdicts []verdict) {
	changes := false
	for i, t := range slices.Backward(tasks) {
		if t.Prepares {
			verdicts[i].needed = changes
		}
		changes = changes || verdicts[i].needed && !t.Check
	}

	first := slices.IndexFunc(tasks, func(t Task) bool { return t.Prepares })
	if first >= 0 && verdicts[first].needed {
		for i, t := range tasks {
			verdicts[i].needed = verdicts[i].needed || t.Concludes
		}
	}
}

// Needed returns the plan without the tasks that are done, and without empty phases. It changes nothing. The error has
// a *TaskError for each task that a guard stops, and for each file that was edited by hand.
func (e *Engine) Needed(ctx context.Context, p Plan) (Plan, error) {
	var all []Task
	for _, phase := range p {
		all = append(all, phase.Tasks...)
	}

	var mu sync.Mutex // protects verdicts
	verdicts := map[string][]verdict{}
	err := Each(Machines(all), func(_ int, machine string) error {
		found, err := e.inspect(ctx, machine, tasksOf(machine, all))
		mu.Lock()
		defer mu.Unlock()
		verdicts[machine] = found
		return err
	})
	if err != nil {
		return nil, err
	}

	var needed Plan
	var stops []error
	for _, phase := range p {
		tasks := phase.Tasks
		phase.Tasks = nil

		for _, machine := range Machines(tasks) {
			prepare(tasksOf(machine, tasks), verdicts[machine])
		}

		for _, t := range tasks {
			v := verdicts[t.Machine][0]
			verdicts[t.Machine] = verdicts[t.Machine][1:]

			if v.needed {
				phase.Tasks = append(phase.Tasks, t)
			}
			if v.stopped != nil &&
				!slices.ContainsFunc(stops, func(e error) bool { return sameFinding(e, v.stopped) }) {
				stops = append(stops, v.stopped)
			}
		}

		if len(phase.Tasks) > 0 {
			needed = append(needed, phase)
		}
	}

	return needed, errors.Join(stops...)
}

// sameFinding reports whether two guards have found the same on one machine, as the guards of two tasks for one file
// do.
func sameFinding(a, b error) bool {
	x, y := a.(*TaskError), b.(*TaskError)
	return x.Machine == y.Machine && x.Err.Error() == y.Err.Error()
}

// Changes returns the plan without its checks, and without empty phases.
func (p Plan) Changes() (changes Plan) {
	for _, phase := range p {
		phase.Tasks = slices.DeleteFunc(slices.Clone(phase.Tasks), func(t Task) bool { return t.Check })
		if len(phase.Tasks) > 0 {
			changes = append(changes, phase)
		}
	}

	return changes
}
