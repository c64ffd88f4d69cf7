package order

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// A job is a Worker that admits everything.
type job func()

func (job) Admit(wire.Request) error { return nil }

func (j job) Do(context.Context, wire.Order, *progress.Meter) (wire.Result, error) {
	j()
	return wire.Result{}, nil
}

func runnerIn(folder string) *Runner {
	return NewRunner(daemon.Host{State: folder, Log: slog.New(slog.DiscardHandler), Emit: func(daemon.Event) {}, Audit: func(control.Change) {}})
}

func switchTo(id, to string) wire.Request {
	return wire.Request{ID: id, Order: wire.Order{Switchover: &wire.Switchover{To: to}}, Caller: control.Caller{Name: "ann", Role: control.Operator}}
}

func expect(t *testing.T, r *Runner, q wire.Request, j job, want string) {
	t.Helper()
	record, err := r.Start(t.Context(), q, j)
	if got := fmt.Sprintf("%s %s %v", record.State, record.Error, err); !strings.Contains(got, want) {
		t.Errorf("order %q: got %q, want %q in it", q.ID, got, want)
	}
}

func TestOnceAndOneAtATime(t *testing.T) {
	folder := t.TempDir()
	release := make(chan struct{})
	var runs atomic.Int32
	r := runnerIn(folder)

	work := job(func() {
		runs.Add(1)
		<-release
	})

	var senders sync.WaitGroup
	for range 10 {
		senders.Go(func() { expect(t, r, switchTo("a", "db2"), work, "running  <nil>") })
	}

	senders.Wait()
	expect(t, r, switchTo("b", "db3"), work, "ann's order to switch the database over to db2 is still running")
	expect(t, r, switchTo("a", "db3"), work, "choose a new one")
	expect(t, r, switchTo("", "db3"), work, "id: expected")
	expect(t, r, wire.Request{ID: "a"}, work, "expected either")
	expect(t, runnerIn(folder), switchTo("a", "db2"), work, `died meanwhile: run "drover mariadb switchover --to db2"`)
	close(release)
	r.Wait()
	expect(t, runnerIn(folder), switchTo("a", "db2"), work, "done")
	if n := runs.Load(); n != 1 {
		t.Errorf("the order ran %d times", n)
	}
}

func TestPanic(t *testing.T) {
	r := runnerIn(t.TempDir())
	expect(t, r, switchTo("a", "db2"), func() { panic("oops") }, "running")
	r.Wait()
	expect(t, r, switchTo("a", "db2"), nil, "it panicked: oops")
}

func TestLedger(t *testing.T) {
	expect(t, runnerIn(t.TempDir()+"/missing"), switchTo("a", "db2"), nil, "can't record the order")

	for text, want := range map[string]string{
		`{"version":1,"records":[{"id":"a","switchover":{"to":"db2"},"state":"done"}]}`: "done",
		`{"version":2,"records":7}`:            "from a newer Drover",
		`{"version":1,"records":[{"id":"a"}]}`: "is damaged",
		`{"vers`:                               "is damaged",
	} {
		r := runnerIn(t.TempDir())
		if err := os.WriteFile(r.file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		expect(t, r, switchTo("a", "db2"), nil, want)
		if got, _ := os.ReadFile(r.file); string(got) != text {
			t.Errorf("%s became %s", text, got)
		}
	}
}
