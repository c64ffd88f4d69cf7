package connsync

import (
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A task is work that a node needs done on the connection table. It runs in another goroutine, so that the node keeps
// sending hellos during the scan of a large table.
type task struct {
	adopt [][]byte          // bodies of datagrams; without any, only connections that wait for their server are retried
	upTo  map[uint64]uint64 // by peer ID: the last sequence number that adopt covers
	scan  bool              // scan the table for changes
	page  *pageCursor       // read this page of the whole table, and advance

	// The results.
	chunks            []chunk
	took              time.Duration // CPU time of the scan
	adoptErr, scanErr error
}

// A pageCursor is how far the whole table has been read. The zero value is its beginning.
type pageCursor struct{ position, connections int }

// shouldScan reports whether it is useful to scan the connection table for changes: some peer has
// answered our challenge, and the changes from the previous scan have been sent.
func (n *node) shouldScan() bool {
	if len(n.stream.queue) > 0 {
		return false
	}

	for _, o := range n.remotes {
		if o.verified {
			return true
		}
	}

	return false
}

// nextTask returns the work that is due on the connection table: adding the peers' connections, or scanning for ours to
// send. It returns nil if there is none, or the previous task is still running.
func (n *node) nextTask(now time.Time) *task {
	if n.taskRunning {
		return nil
	}

	t := &task{upTo: map[uint64]uint64{}}
	for id, o := range n.remotes {
		if o.received > o.applied {
			t.adopt = append(t.adopt, o.ready...)
			t.upTo[id] = o.received
			o.ready = nil
		}
	}

	if n.shouldScan() && !now.Before(n.scanAt) {
		t.scan = true
		n.scanAt = now.Add(scanInterval)

		if n.fullTableDue(now) {
			n.nextPage = &pageCursor{}
			n.fullTableAt = now.Add(fullTableInterval)
			n.changesLost = false
		}
	}

	if n.shouldScan() {
		t.page = n.nextPage
		n.nextPage = nil
	}

	if !t.scan && t.page == nil && len(t.upTo) == 0 && now.Before(n.adoptAt) {
		return nil
	}

	n.adoptAt = now.Add(adoptInterval)
	n.taskRunning = true
	return t
}

// fullTableDue reports whether to send our whole connection table to the peers now. It is due if a
// failed scan for changes has lost some, or if a peer still asks for the table after acknowledging
// the last copy that we sent.
func (n *node) fullTableDue(now time.Time) bool {
	if n.nextPage != nil || n.stream.tableQueued || now.Before(n.fullTableAt) {
		return false
	}

	for _, o := range n.remotes {
		stillNeedsTable := o.needsOurTable && o.acked >= n.stream.tableEnd
		if o.verified && (n.changesLost || stillNeedsTable) {
			return true
		}
	}

	return false
}

// run adds the peers' connections to the connection table, and scans it for connections to send if
// the task asks for that. It stores the results in t, with the connections packed into datagram
// bodies of at most size bytes.
func (t *task) run(a *adopter, size int) {
	t.adoptErr = a.adoptBodies(t.adopt)
	add := func(c lvs.SyncedConnection) {
		most := recordSize6
		if needsOwnProtocol(&c) {
			most = maxRecordSize
		}

		if last := len(t.chunks) - 1; last < 0 || len(t.chunks[last].body)+most > size {
			t.chunks = append(t.chunks, chunk{body: make([]byte, 0, size)})
		}

		p := &t.chunks[len(t.chunks)-1]
		p.body = appendRecord(p.body, &c)
		p.connections++
	}

	var marks mark
	if t.page != nil {
		marks, t.scanErr = t.page.read(a.table, add)
	}
	if t.scan && t.scanErr == nil {
		t.took = busyTime(func() { t.scanErr = a.table.Changes(add) })
	}

	if t.scanErr != nil {
		a.stats.tableFails.Add(1)
		a.log.warn("read the connection table", t.scanErr)
		return
	}

	if marks != 0 {
		if len(t.chunks) == 0 {
			t.chunks = []chunk{{}}
		}
		t.chunks[0].marks |= marks & markBegin
		t.chunks[len(t.chunks)-1].marks |= marks & markEnd
	}
}

// read calls f for the connections of the next page. The marks say whether that is the table's first, and its last.
func (p *pageCursor) read(table Table, f func(lvs.SyncedConnection)) (marks mark, err error) {
	if p.position == 0 {
		marks |= markBegin
	}

	p.position, err = table.Page(p.position, func(c lvs.SyncedConnection) {
		p.connections++
		f(c)
	})
	if p.position == 0 {
		marks |= markEnd
	}

	return marks, err
}

// finishTask takes the results of a finished job on the connection table. It records which of the
// peers' datagrams have been applied, and queues the connections that the scan found for sending.
func (n *node) finishTask(now time.Time, t *task) {
	n.taskRunning = false

	for id, seq := range t.upTo {
		o := n.remotes[id]
		if o == nil {
			continue
		}

		if t.adoptErr != nil {
			o.requestFullTable()
		}

		if o.apply(seq) {
			n.log.Info("in step with a peer", "peer", o.address, "connections", o.connections)
			n.helloSoon(now)
		}
	}

	defer n.trim()

	if t.scanErr != nil {
		n.changesLost = true
		return
	}

	n.stream.add(now, t.chunks)
	if t.scan {
		n.pacer.record(t.took)
		n.scanAt = now.Add(n.pacer.pause())
	}

	switch {
	case t.page == nil:
	case t.page.position == 0:
		n.lastCount = t.page.connections
	default:
		n.nextPage = t.page
	}
}
