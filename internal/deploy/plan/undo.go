package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// The journal has a script for each change that can be taken back. It is on the machines, so a run
// that fails also takes back what a killed run has left. The scripts' numbers count up across all
// machines. Each begins with its task's title, as a comment.

// UndoTitle is the title of the phase that takes changes back.
const UndoTitle = "Undo"

type journalEntry struct {
	number         int64
	machine, title string
}

func (e *Engine) journal() string { return shell.Quote(e.State + "/undo") }

// noteUndo returns the commands that add a task to the journal. They run before the task.
func (e *Engine) noteUndo(t Task) string {
	script := fmt.Sprintf("mkdir -p %s\nchmod 700 %[1]s\nundo=%[1]s/%d\n", e.journal(), e.lastEntry.Add(1))
	note := func(commands string) string {
		return "printf %s " + shell.Quote("# "+strings.ReplaceAll(t.Title, "\n", " ")+"\n"+commands) + ` >"$undo"` + "\n"
	}
	if t.File == nil {
		return script + note(t.Undo)
	}

	restore := e.paths(t.File) + `new=${file%/*}/.${file##*/}.new
cp -p "$undo.old" "$new"
cp -p "$undo.old" "$pending"
mv "$new" "$file"
` + subshell(cmp.Or(t.File.Then, ":")) + `
mv "$pending" "$written"`

	// The repair of a deleted file or link is no change to take back.
	return script + e.variables(t.File) + `old=$file
[ -e "$old" ] || old=$written
if [ ! -e "$old" ]; then
` + note(e.removeScript(t.File)) + `elif if ` + strconv.FormatBool(t.File.Absent) + `; then [ -e "$file" ]; else ! printf %s "$content" | cmp -s - "$old"; fi; then
cp -p "$old" "$undo.old"
sync "$undo.old"
` + note(restore) + "fi\n"
}

func (e *Engine) remoteMachines() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(e.Shells)), func(name string) bool { return name == Local })
}

// readJournal returns the entries that have commands, the newest first. With an error, it returns the entries of the
// other machines.
func (e *Engine) readJournal(ctx context.Context) ([]journalEntry, error) {
	script := "cd " + e.journal() + ` 2>/dev/null || exit 0
for entry in *[0-9]; do
    if [ -n "$(tail -n +2 "$entry" 2>/dev/null)" ]; then printf '%s %s\n' "$entry" "$(head -n 1 "$entry")"; fi
done`

	machines := e.remoteMachines()
	found := make([][]journalEntry, len(machines))
	err := Each(machines, func(i int, machine string) error {
		var out strings.Builder
		if err := e.run(ctx, machine, script, nil, &out); err != nil {
			return &TaskError{machine, "list the changes to undo", err}
		}

		for line := range strings.Lines(host.Printable(out.String())) {
			word, title, _ := strings.Cut(strings.TrimSpace(line), " # ")
			if n, err := strconv.ParseInt(word, 10, 32); err == nil {
				found[i] = append(found[i], journalEntry{n, machine, title})
			}
		}

		return nil
	})

	return slices.SortedFunc(slices.Values(slices.Concat(found...)), func(a, b journalEntry) int {
		return cmp.Compare(b.number, a.number)
	}), err
}

// An UndoError reports a plan that has failed, and how its changes were taken back.
type UndoError struct {
	Cause  error
	Undone int   // changes
	Failed error // why the others were not taken back; nil if there are none
}

func (e *UndoError) Error() string {
	if e.Failed != nil {
		return fmt.Sprintf("%v\nNot all changes could be undone:\n%v", e.Cause, e.Failed)
	}
	return e.Cause.Error()
}

func (e *UndoError) Unwrap() error { return e.Cause }

// Try runs a plan. If that fails, it takes back the changes in the journal, the newest first, and
// returns an *UndoError. It leaves them for the next run if ctx has ended. After a success, the
// caller calls Commit.
func (e *Engine) Try(ctx context.Context, p Plan) error {
	entries, err := e.readJournal(ctx)
	if err != nil {
		return err
	}
	if len(entries) > 0 {
		e.lastEntry.Store(entries[0].number)
	}

	err = e.Run(ctx, p)
	if err == nil || ctx.Err() != nil {
		return err
	}

	failure := &UndoError{Cause: err}
	entries, failure.Failed = e.readJournal(ctx)
	for _, entry := range entries {
		// An entry that fails goes too: older ones follow it, so it would be wrong later.
		script := fmt.Sprintf("undo=%s/%d\n", e.journal(), entry.number) + `trap 'rm -f "$undo" "$undo.old"' EXIT` + "\n" + subshell(`. "$undo"`)
		if err := e.runTask(ctx, Phase{Title: UndoTitle}, Task{Title: "undo: " + entry.title, Machine: entry.machine, Done: "false", Script: script}); err != nil {
			failure.Failed = errors.Join(failure.Failed, err)
		} else {
			failure.Undone++
		}
	}

	if failure.Failed == nil { // entries without commands are left
		failure.Failed = e.Commit(ctx)
	}

	return failure
}

// Commit empties the journal, so that no later failure takes its changes back.
func (e *Engine) Commit(ctx context.Context) error {
	return Each(e.remoteMachines(), func(_ int, machine string) error {
		if err := e.run(ctx, machine, "rm -rf "+e.journal(), nil, nil); err != nil {
			return &TaskError{machine, "confirm the changes", err}
		}
		return nil
	})
}
