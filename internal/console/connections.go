package console

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"sync"
)

const (
	maxConnections       = 1024
	connectionsPerSource = 64
)

// connections limits the open TCP connections. At the limit a new connection replaces an old one, so no client can hold
// them all.
type connections struct {
	mu       sync.Mutex // protects what follows
	open     map[net.Conn]*connection
	bySource map[string]int
	accepted uint64
}

type connection struct {
	net.Conn
	source   string
	number   uint64
	loggedIn bool // it has carried a request with a valid session or token
}

// connKey is the context key for a request's TCP connection.
type connKey struct{}

func newConnections() *connections {
	return &connections{open: map[net.Conn]*connection{}, bySource: map[string]int{}}
}

// admit registers a new connection, and closes an old one if the console is at its limit. It
// returns false if the client's source address already has the most connections allowed
// (connectionsPerSource).
func (cs *connections) admit(conn net.Conn) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()

	from := source(addressOf(conn.RemoteAddr().String()))
	if cs.bySource[from] == connectionsPerSource {
		return false
	}

	if len(cs.open) == maxConnections {
		old := slices.MinFunc(slices.Collect(maps.Values(cs.open)), cs.closeFirst)
		cs.remove(old)
		old.Close()
	}

	cs.accepted++
	cs.bySource[from]++
	cs.open[conn] = &connection{Conn: conn, source: from, number: cs.accepted}

	return true
}

// closeFirst orders connections for eviction: connections without a login first, then connections from the source with
// the most connections, then the oldest.
func (cs *connections) closeFirst(a, b *connection) int {
	switch {
	case a.loggedIn == b.loggedIn:
		return cmp.Or(cmp.Compare(cs.bySource[b.source], cs.bySource[a.source]), cmp.Compare(a.number, b.number))
	case a.loggedIn:
		return 1
	}

	return -1
}

func (cs *connections) remove(c *connection) {
	delete(cs.open, c.Conn)
	cs.bySource[c.source]--
	if cs.bySource[c.source] == 0 {
		delete(cs.bySource, c.source)
	}
}

func (cs *connections) closed(conn net.Conn) {
	cs.mu.Lock()
	defer cs.mu.Unlock()

	if c := cs.open[conn]; c != nil {
		cs.remove(c)
	}
}

func (cs *connections) markLoggedIn(conn net.Conn) {
	cs.mu.Lock()
	defer cs.mu.Unlock()

	if c := cs.open[conn]; c != nil {
		c.loggedIn = true
	}
}
