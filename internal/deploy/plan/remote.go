package plan

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
)

// A Func is the part of a task that decides in Go. It runs on the administrator's machine.
type Func func(ctx context.Context, m Remote) error

// A Remote runs scripts on one machine, for a task's Go code.
type Remote struct {
	Name string // of the machine

	engine *Engine
	output *strings.Builder // the task's
}

func (e *Engine) remote(machine string) Remote {
	return Remote{Name: machine, engine: e, output: new(strings.Builder)}
}

// On returns the Remote of another machine, for the same task.
func (m Remote) On(machine string) Remote {
	m.Name = machine
	return m
}

// Output runs a script, and returns its standard output.
func (m Remote) Output(ctx context.Context, script string) (string, error) {
	sh, err := m.engine.shell(m.Name)
	if err != nil {
		return "", err
	}

	return sh.Output(ctx, script)
}

// Show runs a script, and adds its standard output to the task's.
func (m Remote) Show(ctx context.Context, script string) error {
	return m.engine.run(ctx, m.Name, script, nil, m.output)
}

// Printf adds text to the task's output.
func (m Remote) Printf(format string, args ...any) { fmt.Fprintf(m.output, format, args...) }

// Change runs a script that changes the machine, and returns its standard output. Like a task's Script, it goes on to
// its end if the connection is lost, and the next run waits for it.
func (m Remote) Change(ctx context.Context, script string) (string, error) {
	return m.Output(ctx, m.engine.changeScript(Task{Script: script, Done: "false", Show: true}, ""))
}

// Fetch runs one of Drover's commands with --json, and decodes its output.
func Fetch[T any](ctx context.Context, m Remote, command string) (T, error) {
	var result T

	text, err := m.Output(ctx, command+" --json")
	if err == nil {
		err = json.Unmarshal([]byte(text), &result)
	}
	if err != nil {
		return result, fmt.Errorf("%s on %s: %w", command, label(m.Name), err)
	}

	return result, nil
}
