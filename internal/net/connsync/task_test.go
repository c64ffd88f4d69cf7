package connsync

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// largeTable returns a table that takes about three scanIntervals to send.
func largeTable() *fakeTable {
	table := newFakeTable()
	for n := range 18 * fakePage {
		table.set(numbered(n))
	}
	clear(table.changed)
	return table
}

func awaitFirstPage(to *fakeTable) {
	for to.len() == 0 {
		time.Sleep(time.Millisecond)
	}
}

// closeOvertakesTable closes a connection of the first page. The receiver must hear that before it has the last page.
func closeOvertakesTable(t *testing.T, from, to *fakeTable) {
	t.Helper()

	awaitFirstPage(to)
	closed := change(numbered(0), func(c *lvs.SyncedConnection) { c.State = lvs.StateClose })
	from.set(closed)
	time.Sleep(2 * scanInterval)
	synctest.Wait()
	if got := to.all()[keyOf(closed)].State; got != closed.State || to.len() == from.len() {
		t.Errorf("the state is %v with %d of %d connections, want %v before the last one",
			got, to.len(), from.len(), closed.State)
	}
}

// A closed connection that expires before a scan has seen it stays open on all peers.
func TestTableHoldsUpNoChange(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		from := largeTable()
		to := newFakeTable()
		s := newSite(t, from, to)

		closeOvertakesTable(t, from, to)
		if s.peers[1].Status().Synced {
			t.Error("it is synced before the last page")
		}

		s.waitSynced(time.Second, "after the last page")
		time.Sleep(2 * fullTableInterval)

		got := s.peers[0].Status()
		if got.Connections != from.len() || got.Counts.SentConnections != uint64(from.len()+1) {
			t.Errorf("got %+v, want %d connections, each sent once, and one change", got, from.len())
		}
	})
}

func TestMastersTableHoldsUpNoChange(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		from := largeTable()
		to := newFakeTable()
		log := newRateLogger(slog.New(slog.DiscardHandler))
		wire := &fakeSender{to: &backup{table: to, stats: &Stats{}, log: log}}
		m := &master{table: from, conn: wire, stats: &Stats{}, log: log, packer: packer{version: 1, maxLen: 1472}}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()

		go func() { _ = m.run(ctx) }()
		closeOvertakesTable(t, from, to)
	})
}

func TestFailedPageRestartsTheTable(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		from, to := newFakeTable(), newFakeTable()
		for n := range 3 * fakePage {
			from.set(numbered(n))
		}

		clear(from.changed)
		s := newSite(t, from, to)
		awaitFirstPage(to)
		from.fail(errors.New("no table"))
		time.Sleep(3 * fullTableInterval)
		if s.peers[1].Status().Synced {
			t.Errorf("it is synced with %d of %d connections", to.len(), from.len())
		}

		from.fail(nil)
		s.waitSynced(2*fullTableInterval, "after a page that failed")
	})
}

// A table that takes longer than fullTableInterval must not begin anew, or it would never end.
func TestOneTableAtATime(t *testing.T) {
	t.Parallel()

	for name, row := range map[string]struct {
		page        *pageCursor
		queued, due bool
	}{"none is under way": {due: true}, "pages are left": {page: &pageCursor{}}, "its end is in the queue": {queued: true}} {
		n := &node{nextPage: row.page, stream: stream{tableQueued: row.queued}}
		n.remotes = map[uint64]*remote{1: {verified: true, needsOurTable: true}}
		if got := n.fullTableDue(time.Now()); got != row.due {
			t.Errorf("%s: a table is due: %v, want %v", name, got, row.due)
		}
	}
}

// Pages follow each other closely, so a scan with each would cost far more than the pacer allows.
func TestPageAloneScansNothing(t *testing.T) {
	t.Parallel()

	table := newFakeTable()
	for n := range fakePage + 1 {
		table.set(numbered(n))
	}

	page := &task{page: &pageCursor{}}
	page.run(&adopter{table: table, stats: &Stats{}}, 1400)
	if len(table.changed) != 1 || page.chunks[0].marks != markBegin || page.chunks[len(page.chunks)-1].marks != 0 {
		t.Errorf("%d changes are left, want 1; the first chunk has marks %v", len(table.changed), page.chunks[0].marks)
	}
}

// unscannable is a table whose pages can be read, but not its changes.
type unscannable struct{ *fakeTable }

func (unscannable) Changes(func(lvs.SyncedConnection)) error { return errors.New("no table") }

func TestMasterReportsAnUnfinishedTable(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		log := newRateLogger(slog.New(slog.DiscardHandler))
		wire := &fakeSender{to: &backup{syncID: 1, stats: &Stats{}, log: log}} // it refuses all
		m := &master{table: unscannable{largeTable()}, conn: wire, stats: &Stats{}, log: log, packer: packer{version: 1, syncID: 2, maxLen: 1472}}
		if m.sendTable(t.Context()) {
			t.Error("it is done, although a scan has failed")
		}

		ended, end := context.WithCancel(t.Context())
		end()
		m.packer.maxLen = 1<<16 - 1
		if m.sendTable(ended) { // a page is one burst
			t.Error("it is done, although it was stopped")
		}
	})
}
