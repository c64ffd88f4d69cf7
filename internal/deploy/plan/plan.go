// Package plan describes work on several machines, and carries it out.
//
// All scripts are for a POSIX shell. They run as root with "set -eu", umask 022, LC_ALL=C.UTF-8 and
// DEBIAN_FRONTEND=noninteractive, and travel on standard input, so no other user sees them. Every script must be safe
// to run again after it was interrupted.
//
// A script never reads what Drover prints for people. A task that depends on Drover's state has Go code, which fetches JSON.
package plan

import (
	"context"
	"io"
	"io/fs"
	"time"
)

// Local stands for the administrator's machine, where scripts run as the user.
const Local = ""

// A Plan is a list of phases. Each starts when the one before has succeeded on all machines.
type Plan []Phase

// A Phase is a step that the user sees. The tasks of one machine run in order, and the machines work side by side.
type Phase struct {
	Title   string // such as "Replicate the database"
	Rolling bool   // one machine at a time, in the order of their first tasks
	// Undoable has the machines note how to take the phase's changes back, for Engine.Try. A file
	// gets its former content. A script has an Undo, or appends commands to the file $undo.
	Undoable bool
	Tasks    []Task
}

// A Task is a script or a file for one machine.
type Task struct {
	Title   string // such as "join the cluster"; unique on its machine
	Machine string // the machine's name

	// Done is a script that changes nothing, and succeeds if the task is not needed. It runs before the first change,
	// maybe on a bare machine, and again when the task's turn comes. Without it, a script runs once, and again when its
	// Version changes, and a file is written whenever its content differs.
	Done    string
	Version string
	// Skip runs whenever Done has failed, and reports whether the task is not needed all the same. Its error stops the
	// run. A script with Skip or Func never counts as done just because it has run before.
	Skip func(ctx context.Context, m Remote) (bool, error)
	// Holds is a script that changes nothing, for a task without Done. It fails if the task's effect is gone, such as a
	// link that File.Then has made. The task is then needed again.
	Holds string
	// Prepares marks a task that is needed only before a later change of its machine in the phase, as a drain is.
	// Concludes marks a task that is needed after that one, as the drain's end is. Its Done covers a killed run.
	Prepares, Concludes bool

	// Guard is a script that changes nothing. If the task is needed, it runs before the first change on any machine,
	// and again at the task's turn. If it fails, the run stops, and its output says what it found and what to do.
	Guard string
	// GuardFunc runs whenever Guard has passed. Its error stops the run.
	GuardFunc Func

	Script string
	Func   Func   // runs after Script, which may be empty; it needs a Manual
	File   *File  // in place of Script
	Undo   string // takes Script back, also if that has failed
	Manual string // what Commands shows in place of a Script that is of no use by hand

	// Inputs become shell variables of Script. They are fetched at the task's turn, and only if it is needed.
	Inputs []Input
	// Stdin is the standard input of Script, which is otherwise empty.
	Stdin *Source

	// Check marks a script that changes nothing, such as a wait or a proof. It runs every time, and is no part of the
	// plan that the user confirms.
	Check bool
	// Show has the script's standard output printed for the user.
	Show bool
	// HasDetails says that the first line of that output is enough for a brief screen.
	HasDetails bool
	// Retry is how long a failing script is tried again.
	Retry time.Duration
	// Reconnects has Retry cover a lost connection too.
	Reconnects bool
}

// runsOnce reports whether the machine notes that the task has run, because nothing else shows that.
func (t Task) runsOnce() bool {
	return t.Done == "" && t.Skip == nil && t.Func == nil && t.File == nil && !t.Check
}

// isUnconditional reports whether the task is a check without a test or a guard.
func (t Task) isUnconditional() bool {
	return t.Check && t.Done == "" && t.Skip == nil && t.Guard == "" && t.GuardFunc == nil
}

// A File is a file whose content deploy owns. Its hash is stored on the machine, so that a later run finds an edit.
// Several tasks may write the same path, if all but the last have a Done test.
type File struct {
	Path    string
	Mode    fs.FileMode // 0 means 0644
	Owner   string      // "user:group"; empty means root
	Content string
	Secret  bool // --print leaves Content out
	// Absent removes the file, if deploy has written it.
	Absent bool
	// Validate is a script that gets the path of the new content as $new. If it fails, the file stays as it is.
	Validate string
	// Then is a script that runs after a change. If a run is killed before it has succeeded, the next one repeats it.
	Then string
	// Gone is a script that runs after the file was removed.
	Gone string
	// Foreign is a script that succeeds if a file that deploy has not written may be replaced, such as one that a
	// command has made. Without it, such a file stops the run.
	Foreign string
}

// An Input is a shell variable with the output of a script on another machine, without its last line end.
// It is never stored or shown, so it may be a secret.
type Input struct {
	Name    string
	Machine string
	Script  string // with Value, what --print shows in its place
	Value   func(ctx context.Context, m Remote) (string, error)
}

// A Source is a stream of bytes: the output of a script on a machine, or what Open returns.
type Source struct {
	Machine string
	Script  string // with Open, what --print shows in its place
	Open    func() (io.ReadCloser, error)
}
