// Package plantest runs tasks on this machine, with shell functions in place of the programs.
package plantest

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
)

// Machines are rs1 to rs4, which share one folder. It is their working directory, and has their /etc and /var,
// and their /usr/local/share as share.
type Machines struct {
	Root  string
	Fakes string // runs before each script, with the machine's name in $machine

	t *testing.T
}

// New returns machines with an empty folder.
func New(t *testing.T, fakes string) *Machines {
	return &Machines{Root: t.TempDir(), Fakes: fakes, t: t}
}

// A Result is what a task has done.
type Result struct {
	Ran    bool // it was needed, and no guard has stopped it
	Output string
	Err    error
}

// Text returns the output and the error.
func (r Result) Text() string {
	if r.Err != nil {
		return r.Output + r.Err.Error()
	}

	return r.Output
}

// Run gives the task one attempt, on rs1 unless it names a machine.
func (m *Machines) Run(task plan.Task) (r Result) {
	engine := &plan.Engine{Shells: map[string]plan.Shell{}, State: plan.State, Locks: m.Root}
	for _, name := range []string{"rs1", "rs2", "rs3", "rs4"} {
		engine.Shells[name] = m.Shell(name)
	}

	engine.Report = func(e plan.Event) {
		r.Ran = true
		r.Output = e.Output
	}

	task.Retry = 0
	task.Show = true
	if task.Machine == "" {
		task.Machine = "rs1"
	}

	r.Err = engine.Run(m.t.Context(), plan.Plan{{Tasks: []plan.Task{task}}})
	return r
}

// Shell returns the shell of one machine.
func (m *Machines) Shell(name string) plan.Shell { return machine{m, name} }

type machine struct {
	*Machines
	name string
}

func (m machine) confine(script string) string {
	moved := strings.NewReplacer("/var/", m.Root+"/var/", "/etc/", m.Root+"/etc/", "/usr/local/share/", m.Root+"/share/", "/usr/sbin/drover", "drover")
	return "cd " + m.Root + "\nmachine=" + m.name + "\n" + moved.Replace(m.Fakes+"\n"+script)
}

func (m machine) Run(ctx context.Context, script string, stdin io.Reader, stdout io.Writer) error {
	return host.Local().Run(ctx, m.confine(script), stdin, stdout)
}

func (m machine) Output(ctx context.Context, script string) (string, error) {
	return host.Local().Output(ctx, m.confine(script))
}
