package connsync

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
)

// fakeSender passes a master's datagrams straight to a backup.
type fakeSender struct {
	to    *backup
	fails atomic.Bool
	times []time.Time
}

func (w *fakeSender) Check() error { return nil }

func (w *fakeSender) Send(b []byte) error {
	if w.fails.Load() {
		return errors.New("the network is down")
	}
	w.times = append(w.times, time.Now())
	w.to.receive(b)
	return nil
}

// TestMaster: a master sends its existing connections, then changes, and everything again after a failure.
func TestMaster(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		from, to := newFakeTable(), newFakeTable()
		for n := range 10000 {
			from.set(numbered(n))
		}

		log := newRateLogger(slog.New(slog.DiscardHandler))
		b := &backup{table: to, syncID: 7, stats: &Stats{}, log: log}
		wire := &fakeSender{to: b}
		m := &master{table: from, conn: wire, stats: &Stats{}, log: log, packer: packer{version: 1, syncID: 7, maxLen: 1472}}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- m.run(ctx) }()

		after := func(d time.Duration, what string) {
			t.Helper()

			time.Sleep(d)
			synctest.Wait()
			if !same(from, to) { // cmp.Diff is slow with ten thousand
				t.Fatalf("%s: the backup's table (-want +got):\n%.2000s",
					what, cmp.Diff(from.all(), to.all(), compareAddrs))
			}
		}

		after(time.Second+minFullSyncInterval/2, "all that there was") // sent twice, then not again for a while
		if spread := wire.times[len(wire.times)-1].Sub(wire.times[0]); spread < 7*burstPause {
			t.Errorf("%d datagrams within %v: a socket's buffer has no room for them", len(wire.times), spread)
		}

		sent := m.stats.Counts().SentConnections
		from.set(change(numbered(3), func(c *lvs.SyncedConnection) { c.State = lvs.StateFinWait }))
		after(2*scanInterval, "a change")
		if more := m.stats.Counts().SentConnections - sent; more != 1 {
			t.Errorf("%d connections were sent for one change", more)
		}

		wire.fails.Store(true)
		from.set(numbered(20000))
		time.Sleep(5 * time.Second)
		wire.fails.Store(false)
		after(2*time.Second, "a wire that failed")

		from.fail(errors.New("no table"))
		time.Sleep(time.Second)
		from.fail(nil)
		from.set(numbered(20001))
		after(2*time.Second, "a table that failed")

		to.mu.Lock()
		clear(to.has) // simulates a new backup
		to.mu.Unlock()

		after(maxFullSyncInterval+time.Second, "a backup that comes later")

		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

// TestBackup: a backup counts adopted, waiting and refused connections.
func TestBackup(t *testing.T) {
	t.Parallel()

	to := newFakeTable()
	elsewhere := change(numbered(2), func(c *lvs.SyncedConnection) { c.Destination = end("203.0.113.9:80") })
	to.refuses[elsewhere.Destination.Addr()] = true

	b := &backup{table: to, syncID: 7, stats: &Stats{}, log: newRateLogger(slog.New(slog.DiscardHandler))}
	good := pack(1, 7, 1472, []lvs.SyncedConnection{numbered(1), elsewhere})[0]
	b.receive(good)
	b.receive(good[:50])
	b.receive(pack(1, 8, 1472, []lvs.SyncedConnection{numbered(3)})[0])
	b.receive(pack(0, 7, 1472, []lvs.SyncedConnection{numbered(4)})[0])
	b.receive([]byte{0, 7, 0, 8, 0, 2, 0, 0})

	want := Counts{
		Received: 2, ReceivedConnections: 3, Adopted: 2, Waiting: 1,
		Refused: map[string]uint64{"length": 1, "syncid": 1, "version": 1},
	}

	if diff := cmp.Diff(want, b.stats.Counts()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if all := to.all(); len(all) != 2 {
		t.Errorf("the table has %v", all)
	}
}
