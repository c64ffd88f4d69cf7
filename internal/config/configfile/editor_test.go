package configfile

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

var (
	alice   = control.Caller{Name: "alice", Role: control.Administrator}
	changed = strings.Replace(goodConfig, "rr", "wlc", 1)
)

func put(t *testing.T, path, text string) {
	t.Helper()
	must.NoError(t, os.WriteFile(path, []byte(text), 0o640))
}

// newEditor writes k.conf and further files, given as name and text, and starts on them.
func newEditor(t *testing.T, text string, more ...string) *Editor {
	t.Helper()
	folder := t.TempDir()
	for more = append(more, "k.conf", text); len(more) > 0; more = more[2:] {
		put(t, filepath.Join(folder, more[0]), more[1])
	}
	return start(t, filepath.Join(folder, "k.conf"))
}

// start does what a starting director does.
func start(t *testing.T, file string) *Editor {
	t.Helper()

	e := &Editor{Loader: &Loader{File: file, ID: "lb1", Log: slog.New(slog.DiscardHandler)}, Folder: file + ".changes", Record: func(control.Change) {}}
	e.Reload = func(context.Context, control.Caller) error {
		_, err := e.Loader.Load()
		return err
	}

	e.Recover()
	_, err := e.Loader.Begin()
	must.NoError(t, errors.Join(err, e.Reload(t.Context(), alice)))

	return e
}

// holds checks the file, the text in force and the history.
func holds(t *testing.T, e *Editor, text, history string) {
	t.Helper()

	file, err := e.fileText()
	must.NoError(t, err)
	h, err := e.History()
	must.NoError(t, err)

	var hows []string
	for _, v := range h.Versions {
		hows = append(hows, v.How)
	}

	if h.Trial != nil {
		hows = append(hows, "waiting")
	}
	if diff := cmp.Diff([]string{text, text, history}, []string{file, e.Loader.inForce(), strings.Join(hows, ", ")}); diff != "" {
		t.Errorf("file, text in force, history (-want +got):\n%s", diff)
	}
}

func second[T any](_ T, err error) error { return err }

func refusedWith(t *testing.T, status int, err error) {
	t.Helper()
	if e, ok := errors.AsType[*control.Error](err); !ok || e.Status != status {
		t.Errorf("got %v, want status %d", err, status)
	}
}

func TestApply(t *testing.T) {
	t.Parallel()

	e := newEditor(t, goodConfig)
	ctx := t.Context()
	target := e.Loader.File + ".real"
	must.NoError(t, errors.Join(os.Rename(e.Loader.File, target), os.Symlink(target, e.Loader.File)))
	refusedWith(t, 409, second(e.Apply(ctx, alice, changed, 2, 0)))
	refusedWith(t, 422, second(e.Apply(ctx, alice, changed+"nonsense\n", 1, 0)))
	refusedWith(t, 422, second(e.Apply(ctx, alice, "", 1, 0)))
	refusedWith(t, 400, second(e.Apply(ctx, alice, changed+"# passwd ***1.1***", 1, 0)))

	reload := e.Reload
	e.Reload = func(context.Context, control.Caller) error { return control.Conflict("no") }
	refusedWith(t, 409, second(e.Apply(ctx, alice, changed, 1, time.Hour)))
	holds(t, e, goodConfig, "found")

	e.Reload = reload
	must.NoError(t, second(e.Apply(ctx, alice, changed, 1, 0)))
	must.NoError(t, second(e.Apply(ctx, alice, changed, 2, 0)))
	holds(t, e, changed, "found, applied")

	info, err := os.Stat(target)
	if err != nil || info.Mode() != 0o640 || info.Size() != int64(len(changed)) {
		t.Errorf("the file behind the link: %v, %v", info, err)
	}

	put(t, target, goodConfig+"# by hand\n")
	refusedWith(t, 409, second(e.Apply(ctx, alice, goodConfig, 2, 0)))
}

func TestTrial(t *testing.T) {
	t.Parallel()

	old := "an_old_mistake\n" + goodConfig
	byHand := goodConfig + "# by hand\n" // a reload would refuse to bring the mistake back
	for _, row := range []struct {
		name          string
		meanwhile     func(*testing.T, *Editor)
		text, history string
	}{
		{"nobody confirms", func(*testing.T, *Editor) {}, old, "found, applied, rolled back"},
		{"confirmed", func(t *testing.T, e *Editor) { must.NoError(t, second(e.Confirm(2))) }, changed, "found, applied"},
		{"rolled back early", func(t *testing.T, e *Editor) {
			must.NoError(t, second(e.Rollback(t.Context(), alice, 2)))
			refusedWith(t, 409, second(e.Confirm(2)))
		}, old, "found, applied, rolled back"},
		{"other changes wait", func(t *testing.T, e *Editor) {
			refusedWith(t, 409, second(e.Confirm(1)))
			refusedWith(t, 409, second(e.Apply(t.Context(), alice, goodConfig, 2, 0)))
		}, old, "found, applied, rolled back"},
		{"root edits", func(t *testing.T, e *Editor) { put(t, e.Loader.File, byHand) }, old, "found, applied, found, rolled back"},
		{"root edits and reloads", func(t *testing.T, e *Editor) {
			put(t, e.Loader.File, byHand)
			must.NoError(t, e.Reload(t.Context(), alice))
		}, byHand, "found, applied, found"},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := newEditor(t, old)
				go e.Run(t.Context())
				must.NoError(t, second(e.Apply(t.Context(), alice, changed, 1, time.Minute)))
				time.Sleep(59 * time.Second)
				holds(t, e, changed, "found, applied, waiting")
				row.meanwhile(t, e)
				time.Sleep(3 * time.Second)
				holds(t, e, row.text, row.history)
			})
		})
	}
}

func TestRecover(t *testing.T) {
	t.Parallel()

	for _, left := range []string{changed, goodConfig} { // killed after it wrote the file, and before
		e := newEditor(t, goodConfig)
		must.NoError(t, second(e.Apply(t.Context(), alice, changed, 1, time.Hour)))
		put(t, e.Loader.File, left)
		holds(t, start(t, e.Loader.File), goodConfig, "found, applied, rolled back")
	}
}

func TestHistoryIsBounded(t *testing.T) {
	t.Parallel()

	e := newEditor(t, goodConfig)
	for version := 1; version <= maxVersions+1; version++ {
		must.NoError(t, second(e.Apply(t.Context(), alice, fmt.Sprintln(goodConfig, "#", version), version, 0)))
	}

	if files, _ := os.ReadDir(e.Folder); len(files) != maxVersions+1 {
		t.Errorf("%d files, want %d and the index", len(files), maxVersions)
	}

	refusedWith(t, 404, second(e.Text(2)))
	put(t, filepath.Join(e.Folder, "history.json"), `{"format": 2}`)
	if _, err := e.History(); err == nil || !strings.Contains(err.Error(), "newer Drover") {
		t.Errorf("a newer format: %v", err)
	}
}
