package daemon

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/test/must"
)

// A settings is what the tests' part has.
type settings struct {
	Size int
	Bad  bool
}

var table = keyword.Table[settings]{
	keyword.Number("size", "NUMBER", "how large", 1, 9, func(s *settings) *int { return &s.Size }),
	keyword.Switch("bad", "whether it fails", func(s *settings) *bool { return &s.Bad }),
}

// A recorder is a part that notes what is done with it.
type recorder struct {
	notes *[]string
	now   settings
	hang  chan struct{} // nil: its status answers
}

func (r *recorder) note(text string) { *r.notes = append(*r.notes, text) }

func (r *recorder) Set(s settings) {
	r.now = s
	r.note("set " + string(rune('0'+s.Size)))
}

func (r *recorder) Run(ctx context.Context) error {
	r.note("run")
	if r.now.Bad {
		return errors.New("it is bad")
	}

	<-ctx.Done()
	r.note("end")
	return nil
}

func (r *recorder) Status() any {
	if r.hang != nil {
		<-r.hang
	}
	return r.now.Size
}

func (r *recorder) Remove() error {
	r.note("remove")
	return nil
}

func kind(name string, notes *[]string, hang chan struct{}) Kind {
	return NewKind(name, "note what happens", table, func() settings { return settings{Size: 1} }, nil,
		func(Host) Part[settings] { return &recorder{notes: notes, hang: hang} })
}

// A trial is a daemon with its configuration.
type trial struct {
	*Daemon
	t    *testing.T
	file string
}

func newTrial(t *testing.T, config string, kinds ...Kind) *trial {
	t.Helper()

	folder := t.TempDir()
	r := &trial{t: t, file: filepath.Join(folder, "drover.conf")}
	r.write(config)

	d, err := New(Options{Kinds: kinds, File: r.file, State: filepath.Join(folder, "state"), Log: slog.New(slog.DiscardHandler)})
	must.NoError(t, err)
	r.Daemon = d

	return r
}

func (r *trial) write(config string) {
	r.t.Helper()
	if err := os.WriteFile(r.file, []byte(config), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// run runs the daemon while f looks at it.
func (r *trial) run(f func()) {
	r.t.Helper()

	ctx, cancel := context.WithCancel(r.t.Context())
	ended := make(chan error)
	go func() { ended <- r.Run(ctx) }()
	synctest.Wait()
	f()
	cancel()
	if err := <-ended; err != nil {
		r.t.Error(err)
	}
}

// TestReload: a part gets only its own changes, and a mistake changes nothing.
func TestReload(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var one, two []string
		r := newTrial(t, "one { size 2 }\ntwo { }\n", kind("one", &one, nil), kind("two", &two, nil))
		r.run(func() {
			r.write("one {\n size 3\n}\ntwo {\n}\n")
			if err := r.Reload(); err != nil {
				t.Error(err)
			}

			r.write("one {\n size 10\n}\n")
			err := r.Reload()
			if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), `drover.conf:2: size: "10": expected a number from 1 to 9`) {
				t.Errorf("a reload with a mistake: %v", err)
			}

			r.write("one {\n size 3\n}\n")
			if err := r.Reload(); err != nil {
				t.Error(err)
			}
		})

		if diff := cmp.Diff([]string{"set 2", "run", "set 3", "end"}, one); diff != "" {
			t.Errorf("one (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff([]string{"set 1", "run", "end", "remove"}, two); diff != "" {
			t.Errorf("two (-want +got):\n%s", diff)
		}
	})
}

// TestStart: a block that can't be used keeps no other part from running; it is shown.
func TestStart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var one, two []string
		r := newTrial(t, "one {\n siez 2\n}\ntwo {\n}\n", kind("one", &one, nil), kind("two", &two, nil))
		r.run(func() {
			s := r.Snapshot()
			if len(s.Findings) != 1 || !strings.HasSuffix(s.Findings[0], "drover.conf:2: siez: unknown keyword (did you mean size?)") {
				t.Errorf("findings: %q", s.Findings)
			}
			if got := s.Parts[1].State + " " + s.Parts[2].State; got != "failed running" {
				t.Errorf("the parts are %s", got)
			}
		})
	})
}

// TestRemovedWhileStopped: a block that is taken out while no daemon runs is taken back at the next
// start. A mistake that hides the block takes nothing back: that would be a server without its VIP.
func TestRemovedWhileStopped(t *testing.T) {
	t.Parallel()

	for _, row := range []struct{ name, config, want string }{
		{"taken out", "agent { }", "set 1, run, end, remove"},
		{"an empty file", "", "set 1, run, end"},
		{"misspelt", "oen {\n}\n", "set 1, run, end"},
		{"in a file that is missing", "include one.conf\n", "set 1, run, end"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var notes []string
			k := kind("one", &notes, nil)
			r := newTrial(t, "one {\n}\n", k)
			r.run(func() {})
			r.write(row.config)
			r.options.Kinds = []Kind{k}

			again, err := New(r.options)
			must.NoError(t, err)
			r.Daemon = again
			r.run(func() {})
			if got := strings.Join(notes, ", "); got != row.want {
				t.Errorf("%s: got %q, want %q", row.name, got, row.want)
			}
		})
	}
}

// TestAskedTwice: a part is not stuck just because somebody else is asking it.
func TestAskedTwice(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		hang := make(chan struct{})
		r := newTrial(t, "one {\n}\n", kind("one", new([]string), hang))
		r.run(func() { // the watchdog asks already
			time.AfterFunc(time.Millisecond, func() { close(hang) })
			if got := r.Snapshot().Parts[1].State; got != "running" {
				t.Errorf("the part is %s", got)
			}
		})
	})
}

// TestFailingPart: it is started again after pauses that grow, and the others go on.
func TestFailingPart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var notes []string
		r := newTrial(t, "one {\n bad\n}\n", kind("one", &notes, nil))
		r.run(func() {
			time.Sleep(3500 * time.Millisecond) // after 0, 1 and 3 s
			events := r.Events(t.Context(), 0, false)
			if len(events) != 3 || events[2].Text() != "it is bad; it is started again in 4s" {
				t.Errorf("events: %+v", events)
			}
		})
	})
}

// TestStuckPart: a part that does not answer is shown as stuck until it answers again.
func TestStuckPart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var notes []string
		hang := make(chan struct{})
		r := newTrial(t, "one {\n}\n", kind("one", &notes, hang))
		r.run(func() {
			time.Sleep(5 * time.Second)
			if got := r.Snapshot().Parts[1].State; got != "stuck" {
				t.Errorf("the part is %s", got)
			}

			close(hang)
			synctest.Wait()
			if got := r.Snapshot().Parts[1].State; got != "running" {
				t.Errorf("afterwards the part is %s", got)
			}
		})
	})
}

// TestNotify: the program runs for warnings and errors, including those from before the start, and for nothing else.
func TestNotify(t *testing.T) {
	t.Parallel()

	heard := filepath.Join(t.TempDir(), "heard")
	must.NoError(t, os.WriteFile(heard, nil, 0o600))
	r := newTrial(t, "agent {\n notify /bin/sh -c 'echo \"$0\" >> "+heard+"'\n script_user "+must.UserName()+"\n}\n")
	r.emit("one", Event{State: "DONE", Message: "nothing special"})
	r.emit("one", Event{State: "WRONG", Message: "fire; rm", Level: slog.LevelError})

	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- r.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()

	for text, deadline := "", time.Now().Add(time.Minute); !strings.Contains(text, `"message":"fire; rm"`); {
		time.Sleep(100 * time.Millisecond)
		read, err := os.ReadFile(heard)
		text = string(read)
		if err != nil || strings.Contains(text, "special") || time.Now().After(deadline) {
			t.Fatalf("it heard %q, %v", text, err)
		}
	}
}

// TestWarnings: a doubtful line stops nothing, at the start or at a reload. It reaches the status and the events.
func TestWarnings(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var one, two []string
		r := newTrial(t, "one {\n size 2\n size 3\n}\ntwo {\n}\n", kind("one", &one, nil), kind("two", &two, nil))
		r.run(func() {
			r.write("one {\n size 2\n size 4\n}\n")
			if err := r.Reload(); err != nil {
				t.Error(err)
			}

			want := r.file + ":3: size: it is given twice, so line 2 is ignored: remove one of them"
			s := r.Snapshot()
			if len(s.Findings) > 0 || !cmp.Equal(s.Warnings, []string{want}) || s.RetentionInDoubt {
				t.Errorf("errors %q, warnings %q", s.Findings, s.Warnings)
			}

			var logged []string
			for _, e := range r.Events(t.Context(), 0, false) {
				if e.State == "DOUBTFUL" {
					logged = append(logged, e.Message)
				}
			}

			if diff := cmp.Diff([]string{want, want}, logged); diff != "" {
				t.Errorf("events (-want +got):\n%s", diff)
			}
		})

		if got := strings.Join(append(one, two...), ", "); got != "set 3, run, set 4, end, set 1, run, end, remove" {
			t.Errorf("the parts noted: %s", got)
		}
	})
}

func TestRetentionInDoubt(t *testing.T) {
	t.Parallel()

	table := keyword.Table[int]{{Name: "keep", Read: func(_ *int, l *keyword.Line) error {
		_, _, err := l.Retention("nothing expires")
		return err
	}}}

	for value, want := range map[string]bool{"6m": true, "30min": false, "30d": false} {
		var d Daemon
		findings := table.Read(new(int), []syntax.Statement{{Words: []string{"keep", value}}})
		d.findings.Store(&findings)
		if got := d.Snapshot().RetentionInDoubt; got != want {
			t.Errorf("%s: got %v", value, got)
		}
	}
}
