package plan

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/test/must"
)

// try runs tasks on one machine with a new engine, as a new command does, and checks which have
// run. It returns how many changes were undone, and the error.
func (b *bench) try(want string, tasks ...Task) string {
	b.Helper()

	b.ran = nil
	b.Engine = &Engine{Shells: map[string]Shell{"a": host.Local(), Local: nil}, State: b.State, Locks: b.Locks, Report: b.Report}

	err := b.Try(b.Context(), Plan{{Undoable: true, Tasks: tasks}})
	if got := strings.Join(b.ran, ", "); got != want {
		b.Fatalf("ran %q, want %q; error: %v", got, want, err)
	}
	if failure, ok := errors.AsType[*UndoError](err); ok {
		return fmt.Sprint(failure.Undone, " undone: ", err)
	}

	return fmt.Sprint(err)
}

var failing = Task{Title: "proof", Machine: "a", Check: true, Script: "false"}

func TestUndoOfAFile(t *testing.T) {
	b := newBench(t)
	with := func(content string) Task {
		return b.file(File{Content: content, Absent: content == "", Then: `cat "$file" >>seen`, Gone: "printf - >>seen"})
	}
	const undone = "file changed, proof failed, undo: file changed"
	b.try(undone, with("1"), failing)
	b.try("", with(""))
	b.try("file changed", with("2"))
	must.NoError(t, b.Commit(t.Context()))
	b.try(undone, with("3"), failing)
	b.try(undone, with(""), failing)
	b.try("", with("2"))
	b.has("seen", "1-232-2")

	path := with("").File.Path
	must.NoError(t, os.Remove(path))
	b.try("file changed, proof failed", with("2"), failing) // a repair stays
	b.write(path, "mine")
	if err := b.try("", with("")); !strings.Contains(err, "edited by hand") {
		t.Errorf("the removal of an edited file: %v", err)
	}
}

func TestUndoCoversAKilledRun(t *testing.T) {
	b := newBench(t)
	step := func(name, undo string) Task {
		return Task{Title: name, Machine: "a", Done: "false", Script: "true", Undo: undo}
	}
	b.try("1 changed, 2 changed", step("1", "true"), step("2", "false; true"))

	own := step("4", "")
	own.Script = `echo true >>"$undo"; false`

	err := b.try("3 changed, 4 failed, undo: 4 changed, undo: 2 failed, undo: 1 changed", step("3", ""), own)
	if !strings.HasPrefix(err, "2 undone") || !strings.Contains(err, "Not all changes could be undone:\na: undo: 2") {
		t.Error(err)
	}
	if err := b.try("proof failed", failing); strings.Contains(err, "Not all") {
		t.Error(err)
	}
	if left, _ := os.ReadDir(b.State + "/undo"); len(left) > 0 {
		t.Errorf("the journal still has %v", left)
	}
}

func TestDriftIsRepaired(t *testing.T) {
	b := newBench(t)
	file := b.file(File{Content: "x", Mode: 0o600, Then: "touch link"})
	once := Task{Title: "once", Machine: "a", Script: "touch key", Holds: "[ -e key ]"}

	file.Holds = "[ -e link ]"
	b.apply("file changed, once changed", file, once)
	b.apply("", file, once)
	must.NoError(t, errors.Join(os.Remove("link"), os.Remove("key")))
	b.apply("file changed, once changed", file, once)
	must.NoError(t, os.Chmod(file.File.Path, 0o644))
	b.apply("file changed", file, once)
}

func TestPreparesOnlyForAChange(t *testing.T) {
	b := newBench(t)
	tasks := []Task{
		{Title: "drain", Machine: "a", Prepares: true, Done: "false", Script: "true"},
		{Title: "done", Machine: "a", Done: "true"},
		{Title: "change", Machine: "a", Script: "touch both"},
		{Title: "done by that", Machine: "a", Done: "[ -e both ]"},
		{Title: "proof", Machine: "a", Check: true},
		{Title: "undrain", Machine: "a", Concludes: true, Done: "true"},
	}

	if needed, err := b.Needed(t.Context(), Plan{{Tasks: tasks}}); err != nil || len(needed[0].Tasks) != 5 {
		t.Errorf("the plan is %v, %v", needed, err)
	}

	b.apply("drain changed, change changed, proof passed", tasks...)
	b.apply("proof passed", tasks...)
	if needed, err := b.Needed(t.Context(), Plan{{Tasks: tasks}}); err != nil || needed.Changes() != nil {
		t.Errorf("the plan is %v, %v", needed, err)
	}
}

func TestPrintKeepsASecret(t *testing.T) {
	if text := (Plan{{Tasks: []Task{{File: &File{Path: "/a", Content: "s3cret\n", Secret: true}}}}}).Commands(nil); strings.Contains(text, "s3cret") {
		t.Error(text)
	}
}

// A rebootingShell has no connection at first.
type rebootingShell struct {
	Shell // only Run is called
	calls int
}

func (r *rebootingShell) Run(context.Context, string, io.Reader, io.Writer) error {
	r.calls++
	if r.calls == 1 {
		return host.ErrConnection
	}
	return nil
}

func TestReconnects(t *testing.T) {
	for _, reconnects := range []bool{false, true} {
		e := &Engine{Shells: map[string]Shell{"a": new(rebootingShell)}}
		if err := e.Run(t.Context(), Plan{{Tasks: []Task{{Machine: "a", Check: true, Retry: time.Minute, Reconnects: reconnects}}}}); (err == nil) != reconnects {
			t.Errorf("reconnects %v: %v", reconnects, err)
		}
	}
}

func TestFailureShowsBothEnds(t *testing.T) {
	err := newBench(t).apply("t failed", Task{Title: "t", Machine: "a", Script: "seq 30; false"})
	got := strings.Join(strings.Fields(err), " ")
	if !strings.Contains(got, "9 10 [5 more lines] 16 17") || !strings.HasSuffix(got, " 30") {
		t.Error(got)
	}
}
