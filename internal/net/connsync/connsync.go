// Package connsync synchronizes the connection tables of several directors, so that connections survive a failover.
// It implements two protocols: the protocol of the IPVS sync daemons (see Run), and Drover's own (see Peer).
package connsync

import "github.com/drover-lvs/drover/internal/lvs"

// A Table is the connection table of this host. Its methods are called by one goroutine at a time.
type Table interface {
	// Changes calls f for each connection to send to peers: one that is new or changed since the
	// last call, or one that is still active but would soon expire on a peer. Connections added by
	// Adopt don't count as changed.
	Changes(f func(lvs.SyncedConnection)) error
	// Page calls f for the connections from a position on, changed or not, and returns the position
	// of the next page. The first page is at 0, and the last one returns 0. Changes go out between
	// the pages, so a large table holds none up.
	Page(from int, f func(lvs.SyncedConnection)) (next int, err error)
	// Adopt adds connections from other directors to the table, and returns how many it added. A connection whose real
	// server is missing waits for it in a queue that is bounded in time and size. Adopt is called every second to retry
	// those, even with no new connections. It must not keep the slice.
	//
	// Adopt must keep a local entry that is more recent: one whose last packet came later (judged by Timeout, to the
	// second), or came in the same second and was seen here. This matters because a director that rejoins receives its
	// peers' whole tables, including stale copies of its own connections.
	Adopt([]lvs.SyncedConnection) (int, error)
}
