package plan

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestFuncFollowsScript(t *testing.T) {
	b := newBench(t)

	task := Task{Title: "t", Machine: "a", Show: true, Script: `echo '{"n": 7}' >answer; echo script`}
	task.Func = func(ctx context.Context, m Remote) error {
		answer, err := Fetch[struct{ N int }](ctx, m.On("b"), "answer() { cat answer; }; answer")
		m.Printf("got %d", answer.N)
		return err
	}

	b.apply("t changedscript\ngot 7", task)
	b.apply("t changedscript\ngot 7", task) // it has no stamp

	task.Script = "false"
	b.apply("t failed", task)
}

func TestFuncReachesAnotherMachine(t *testing.T) {
	got := newBench(t).apply("t failed", Task{Title: "t", Machine: "a", Func: func(ctx context.Context, m Remote) error {
		_, err := Fetch[int](ctx, m.On("b"), "false")
		return err
	}})

	if !strings.Contains(got, "false on b: ") {
		t.Errorf("got %q", got)
	}
}

func TestEventSaysThatOutputHasDetails(t *testing.T) {
	b := newBench(t)

	var last Event
	b.Report = func(e Event) { last = e }
	b.apply("", Task{Title: "t", Machine: "a", Script: "echo proven", Show: true, HasDetails: true})

	if !last.HasDetails {
		t.Errorf("got %+v", last)
	}
}

func TestFuncIsRetried(t *testing.T) {
	b := newBench(t)

	failures := []error{errors.New("not yet"), nil}
	b.apply("t passed", Task{Title: "t", Machine: "a", Check: true, Retry: time.Minute, Func: func(context.Context, Remote) error {
		err := failures[0]
		failures = failures[1:]
		return err
	}})
}

func TestFuncIsUndone(t *testing.T) {
	b := newBench(t)

	task := Task{Title: "t", Machine: "a", Undo: "printf undone >state.txt", Func: func(ctx context.Context, m Remote) error {
		_, err := m.Change(ctx, "printf changed >state.txt; false")
		return err
	}}

	if err := b.Try(t.Context(), Plan{{Undoable: true, Tasks: []Task{task}}}); err == nil {
		t.Error("the plan has succeeded")
	}
	b.has("state.txt", "undone")
}

func TestSkipAndGuardFunc(t *testing.T) {
	skip := func(answer bool, err error) func(context.Context, Remote) (bool, error) {
		return func(context.Context, Remote) (bool, error) { return answer, err }
	}
	refuse := func(context.Context, Remote) error { return errors.New("refused") }

	for name, row := range map[string]struct {
		task     Task
		ran, err string
	}{
		"needed":              {Task{Skip: skip(false, nil)}, "t changed", ""},
		"skipped":             {Task{Skip: skip(true, nil), Guard: "false", GuardFunc: refuse}, "", ""},
		"done":                {Task{Done: "true", Skip: skip(false, errors.New("unknown")), GuardFunc: refuse}, "", ""},
		"unknown":             {Task{Skip: skip(true, errors.New("unknown"))}, "", "unknown"},
		"guarded":             {Task{GuardFunc: refuse}, "", "refused"},
		"the script is first": {Task{Guard: "echo script; false", GuardFunc: refuse}, "", "script"},
		"a check may be moot": {Task{Check: true, Skip: skip(true, nil)}, "", ""},
		"a check has a guard": {Task{Check: true, GuardFunc: refuse}, "", "refused"},
	} {
		t.Run(name, func(t *testing.T) {
			row.task.Title = "t"
			row.task.Machine = "a"
			row.task.Script = ":"

			if err := newBench(t).apply(row.ran, row.task); (err == "") != (row.err == "") || !strings.Contains(err, row.err) {
				t.Errorf("got the error %q, want %q", err, row.err)
			}
		})
	}
}
