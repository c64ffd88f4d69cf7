package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A notedPart notes what a director does to it.
type notedPart struct {
	name   string
	notes  chan string
	run    func(context.Context) error // nil: until ctx ends
	status func() any
}

func (p *notedPart) Set(c *config.Config) { p.notes <- p.name + " has " + c.File }

func (p *notedPart) Run(ctx context.Context) error {
	if p.run != nil {
		return p.run(ctx)
	}

	<-ctx.Done()
	p.notes <- p.name + " stops"
	time.Sleep(time.Second)
	p.notes <- p.name + " has stopped"

	return nil
}

func (p *notedPart) Status() any {
	if p.status == nil {
		return nil
	}
	return p.status()
}

// A stage is a director whose parts take notes.
type stage struct {
	*Director
	notes   chan string
	file    string
	refusal error
}

func newStage() *stage {
	s := &stage{notes: make(chan string, 100), file: "one"}
	s.Director = NewDirector(DirectorOptions{
		Load: func() (*config.Config, error) { return &config.Config{File: s.file}, s.refusal }, Log: slog.New(slog.DiscardHandler),
	})
	return s
}

func (s *stage) part(name string) *notedPart { return &notedPart{name: name, notes: s.notes} }

func (s *stage) start(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- s.Run(ctx) }()

	return func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
}

func (s *stage) expect(t *testing.T, want ...string) {
	t.Helper()

	synctest.Wait()
	var got []string
	for range len(s.notes) {
		got = append(got, <-s.notes)
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("notes (-want +got):\n%s", diff)
	}
}

// TestDirectorOrder: vital parts start in order and stop one by one in reverse. They do not wait for the others.
func TestDirectorOrder(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newStage()
		AddVital(s.Director, s.part("sync"))
		AddVital(s.Director, s.part("vrrp"))

		Add(s.Director, "slow", s.part("slow")).run = func(ctx context.Context) error {
			<-ctx.Done()
			time.Sleep(time.Minute)
			s.notes <- "slow has stopped"
			return nil
		}

		stop := s.start(t)
		s.expect(t, "sync has one", "vrrp has one", "slow has one")
		stop()
		s.expect(t, "vrrp stops", "vrrp has stopped", "sync stops", "sync has stopped", "slow has stopped")
		if _, err := s.Snapshot(t.Context()); !errors.Is(err, status.ErrEnded) {
			t.Errorf("a snapshot after the end: %v", err)
		}
	})
}

func TestDirectorReloads(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newStage()
		AddVital(s.Director, s.part("pools"))
		defer s.start(t)()

		s.expect(t, "pools has one")
		s.file = "two"

		for _, s.refusal = range []error{errors.New("a typo"), nil} {
			if err := s.Reload(t.Context(), status.Cause{By: "ann", From: "192.0.2.7", Reason: "new pool"}); !errors.Is(err, s.refusal) {
				t.Errorf("reload: %v, want %v", err, s.refusal)
			}
		}

		events, _ := s.Events(t.Context(), 0, false)
		for _, e := range events {
			s.notes <- fmt.Sprintf("%d %s by %s from %s: %s", e.Seq, e.State, e.By, e.From, e.Reason)
		}

		s.expect(t, "pools has two", "1 REFUSED by ann from 192.0.2.7: a typo", "2 DONE by ann from 192.0.2.7: new pool")
	})
}

func TestStoredEventsKeepNoConfiguration(t *testing.T) {
	t.Parallel()

	s := newStage()
	s.Emit(status.Event{State: "DOWN", Origin: status.Origin{Virtual: &config.VirtualServer{}}})

	events, err := s.Events(t.Context(), 0, false)
	if err != nil || len(events) != 1 || events[0].State != "DOWN" || events[0].Origin != (status.Origin{}) {
		t.Errorf("got %+v, %v; want the event without its origin", events, err)
	}
}

// TestDirectorSurvivesParts: parts that panic or hang show up in the snapshot, beside those that work.
func TestDirectorSurvivesParts(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newStage()
		Add(s.Director, "panics", s.part("")).run = func(context.Context) error { panic("oh") }
		Add(s.Director, "hangs", s.part("")).status = func() any { return <-t.Context().Done() }
		Add(s.Director, "plain", s.part("")).status = func() any { return 7 }
		Add(s.Director, "typed", s.part("")).status = func() any { return status.Section(func(s *status.Snapshot) { s.ChecksRun = 3 }) }
		defer s.start(t)()

		synctest.Wait()
		snapshot, err := s.Snapshot(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		got := fmt.Sprint(snapshot.ChecksRun)
		for _, p := range snapshot.Parts {
			got += fmt.Sprintf(", %s %s %v", p.Name, p.State, p.Status)
		}

		if want := "3, panics failed <nil>, hangs stuck <nil>, plain running 7, typed running <nil>"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func TestDirectorEndsWithVitalPart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newStage()
		failure := errors.New("broken")
		AddVital(s.Director, s.part("sync")).run = func(context.Context) error { return failure }
		AddVital(s.Director, s.part("vrrp"))
		if err := s.Run(t.Context()); !errors.Is(err, failure) {
			t.Errorf("the director ended with %v", err)
		}

		s.expect(t, "sync has one", "vrrp has one", "vrrp stops", "vrrp has stopped")
	})
}

// TestDirectorWatchdog: the watchdog is fed only while the vital parts answer.
func TestDirectorWatchdog(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newStage()
		answers := make(chan any)
		watchdog := s.options.Supervisor
		watchdog.every = time.Second
		AddVital(s.Director, s.part("pools")).status = func() any { return <-answers }

		stop := s.start(t)
		time.Sleep(time.Minute)
		synctest.Wait()
		if !watchdog.due() {
			t.Error("it is fed while a part hangs")
		}

		close(answers)
		synctest.Wait()
		if watchdog.due() {
			t.Error("it is not fed when the part answers again")
		}

		stop()
	})
}

func TestJournalKeepsTheLast(t *testing.T) {
	t.Parallel()

	j := newJournal[uint64](3)
	for range 5 {
		j.add(func(seq uint64) uint64 { return seq })
	}

	for after, want := range map[uint64][]uint64{0: {3, 4, 5}, 3: {4, 5}, 5: {}, 99: {}} {
		if diff := cmp.Diff(want, j.read(t.Context(), after, false)); diff != "" {
			t.Errorf("after %d (-want +got):\n%s", after, diff)
		}
	}
}
