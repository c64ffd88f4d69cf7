package connsync

import (
	"maps"
	"net/netip"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// fakeTable is an in-memory connection table. A connection that a test sets counts as just active and changed.
type fakeTable struct {
	mu      sync.Mutex // protects what follows
	has     map[fakeKey]fakeEntry
	order   []fakeKey // of the pages
	changed map[fakeKey]bool
	refuses map[netip.Addr]bool // real servers that it doesn't have
	waiting []lvs.SyncedConnection
	fails   error
}

type fakeEntry struct {
	c    lvs.SyncedConnection // without its timeout
	at   time.Time            // of its last packet
	here bool                 // this host saw that packet
}

// fakeTimeout is the timeout of every connection.
const fakeTimeout = 900 * time.Second

func newFakeTable() *fakeTable {
	return &fakeTable{has: map[fakeKey]fakeEntry{}, changed: map[fakeKey]bool{}, refuses: map[netip.Addr]bool{}}
}

// A fakeKey identifies a connection.
type fakeKey struct {
	protocol        lvs.Protocol
	client, virtual netip.AddrPort
}

func keyOf(c lvs.SyncedConnection) fakeKey { return fakeKey{c.Protocol, c.Client, c.Virtual} }

func (t *fakeTable) Changes(f func(lvs.SyncedConnection)) error {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.fails != nil {
		return t.fails
	}

	for key := range t.changed {
		t.emit(key, f)
	}

	return nil
}

const fakePage = 4096 // connections

func (t *fakeTable) Page(from int, f func(lvs.SyncedConnection)) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.fails != nil {
		return 0, t.fails
	}

	next := min(from+fakePage, len(t.order))
	for _, key := range t.order[from:next] {
		t.emit(key, f)
	}

	if next == len(t.order) {
		return 0, nil
	}

	return next, nil
}

func (t *fakeTable) emit(key fakeKey, f func(lvs.SyncedConnection)) {
	e := t.has[key]
	e.c.Timeout = fakeTimeout - time.Since(e.at).Truncate(time.Second)
	f(e.c)
	delete(t.changed, key)
}

func (t *fakeTable) put(e fakeEntry) { //nolint:gocritic // the map holds values
	if _, known := t.has[keyOf(e.c)]; !known {
		t.order = append(t.order, keyOf(e.c))
	}
	t.has[keyOf(e.c)] = e
}

func (t *fakeTable) Adopt(connections []lvs.SyncedConnection) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	n := 0
	connections = append(t.waiting, connections...)
	t.waiting = nil
	for _, c := range connections {
		if t.refuses[c.Destination.Addr()] {
			t.waiting = append(t.waiting, c)
			continue
		}

		n++
		idle := fakeTimeout - c.Timeout
		if e, known := t.has[keyOf(c)]; known {
			if ours := time.Since(e.at).Truncate(time.Second); ours < idle || ours == idle && e.here {
				continue
			}
		}

		c.Timeout = 0
		t.put(fakeEntry{c, time.Now().Add(-idle), false})
		delete(t.changed, keyOf(c))
	}

	return n, t.fails
}

func (t *fakeTable) set(connections ...lvs.SyncedConnection) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for _, c := range connections {
		c.Timeout = 0
		t.put(fakeEntry{c, time.Now(), true})
		t.changed[keyOf(c)] = true
	}
}

// serverComes adds a real server that was missing.
func (t *fakeTable) serverComes(a netip.Addr) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.refuses, a)
}

func (t *fakeTable) fail(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.fails = err
}

// all returns the connections, without their timeouts.
func (t *fakeTable) all() map[fakeKey]lvs.SyncedConnection {
	t.mu.Lock()
	defer t.mu.Unlock()

	all := make(map[fakeKey]lvs.SyncedConnection, len(t.has))
	for key, e := range t.has {
		all[key] = e.c
	}

	return all
}

func (t *fakeTable) len() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.has)
}

// same reports whether two tables have the same connections. Tests poll it, so it copies nothing
// while the sizes differ.
func same(a, b *fakeTable) bool { return a == b || a.len() == b.len() && maps.Equal(a.all(), b.all()) }

// numbered returns the n-th of a series of distinct connections.
func numbered(n int) lvs.SyncedConnection {
	return change(connection, func(c *lvs.SyncedConnection) {
		client := netip.AddrFrom4([4]byte{198, 51, 100, byte(n >> 16)})
		c.Client = netip.AddrPortFrom(client, uint16(n))
	})
}
