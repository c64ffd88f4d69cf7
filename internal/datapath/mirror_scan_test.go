package datapath

import (
	"maps"
	"net/netip"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// TestScanBetweenTurns: outside a set's turn, a scan reports and counts a new connection, and
// leaves its neighbour unread.
func TestScanBetweenTurns(t *testing.T) {
	r := newScene(t)
	m := r.mirror()
	const turnOfAllRows = 0 // the rig's table has only 64 rows

	scan := func(turn uint32) int {
		m.live.Store(maxTurns * entriesPerTurn)
		m.scans = turn - 1
		return len(m.changes(t, false))
	}

	first := r.openConnection(families[0], lvs.TCP, routePort)
	if n := scan(1); n != 1 || m.Len() != 1 {
		t.Errorf("a new connection: %d reports, and Len is %d", n, m.Len())
	}

	first.flags = "FA"
	r.receive(r.front, first.frame(t))
	r.openConnection(families[0], lvs.TCP, masqPort) // from the same port, so it changes the first one's set
	if n := scan(1); n != 1 || m.Len() != 2 {
		t.Errorf("a second, after the first has closed: %d reports, and Len is %d", n, m.Len())
	}
	if n := scan(turnOfAllRows); n != 1 || m.Len() != 2 {
		t.Errorf("in their turn: %d reports, and Len is %d", n, m.Len())
	}

	r.expireAll()
	if n := scan(1); n != 0 || m.Len() != 0 {
		t.Errorf("once they have expired: %d reports, and Len is %d", n, m.Len())
	}
}

// TestPages: the pages have each connection once, and what they have had is no change.
func TestPages(t *testing.T) {
	r := newScene(t)
	m := r.mirror()

	const connections, size = 40, 10
	for port := range uint16(connections) {
		in := families[0].request(lvs.UDP, routePort)
		in.from = netip.AddrPortFrom(in.from.Addr(), 2000+port)
		r.receive(r.front, in.frame(t))
	}

	seen := map[netip.AddrPort]int{}
	pages := 0
	for from := uint32(0); pages == 0 || from != 0; pages++ {
		before := len(seen)
		from = m.page(from, size, func(c lvs.SyncedConnection) { seen[c.Client]++ })
		if from != 0 && len(seen) < before+size {
			t.Fatalf("page %d has %d connections, want at least %d", pages, len(seen)-before, size)
		}
	}

	if pages < 2 || len(seen) != connections || slices.Max(slices.Collect(maps.Values(seen))) != 1 {
		t.Errorf("%d pages have %v, want %d connections once", pages, seen, connections)
	}
	if next := m.page(0, connections, func(lvs.SyncedConnection) {}); next != 0 {
		t.Errorf("a page with all connections is followed by one at row %d", next)
	}
	if changed := m.changes(t, false); len(changed) > 0 || m.Len() != connections {
		t.Errorf("then Len is %d, and the changes are %v", m.Len(), changed)
	}
}

func TestMirrorWithoutDataPath(t *testing.T) {
	need.Root(t)

	t.Setenv("DROVER_RUN", t.TempDir())
	m := NewMirror()
	none := func(c lvs.SyncedConnection) { t.Errorf("got %v", c) }
	if next, err := m.Page(7, none); next != 0 || err != nil {
		t.Errorf("the next page is at %d: %v", next, err)
	}

	must.NoError(t, m.Changes(none))
}
