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
	all   bool              // scan for every connection, changed or not

	// The results.
	chunks            []chunk
	connections       int           // the table's size, if all is set
	took              time.Duration // CPU time of the scan
	adoptErr, scanErr error
}

// shouldScan reports whether it is useful to scan the connection table for changes: some peer has answered our challenge,
// and the changes from the previous scan have been sent.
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
			t.adopt, t.upTo[id] = append(t.adopt, o.ready...), o.received
			o.ready = nil
		}
	}
	if n.shouldScan() && !now.Before(n.scanAt) {
		t.scan, t.all = true, n.fullTableDue(now)
		n.scanAt = now.Add(scanInterval)
		if t.all {
			n.fullTableAt = now.Add(fullTableInterval)
		}
	}
	if !t.scan && len(t.upTo) == 0 && now.Before(n.adoptAt) {
		return nil
	}
	n.adoptAt = now.Add(adoptInterval)
	n.taskRunning = true
	return t
}

// fullTableDue reports whether to send our whole connection table to the peers now. It is due if a failed scan for changes
// has lost some, or if a peer still asks for the table after acknowledging the last copy that we sent.
func (n *node) fullTableDue(now time.Time) bool {
	if n.stream.tableQueued || now.Before(n.fullTableAt) {
		return false
	}
	for _, o := range n.remotes {
		if o.verified && (n.changesLost || o.needsOurTable && o.acked >= n.stream.tableEnd) {
			return true
		}
	}
	return false
}

// run adds the peers' connections to the connection table, and scans it for connections to send if the task asks for that.
// It stores the results in t, with the connections packed into datagram bodies of at most size bytes.
func (t *task) run(a *adopter, size int) {
	t.adoptErr = a.adoptBodies(t.adopt)
	if !t.scan {
		return
	}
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
		t.connections++
	}
	t.took = busyTime(func() { t.scanErr = a.table.Changes(t.all, add) })
	if t.scanErr != nil {
		a.stats.tableFails.Add(1)
		a.log.warn("read the connection table", t.scanErr)
		return
	}
	if t.all {
		if len(t.chunks) == 0 {
			t.chunks = []chunk{{}}
		}
		t.chunks[0].marks |= markBegin
		t.chunks[len(t.chunks)-1].marks |= markEnd
	}
}

// finishTask takes the results of a finished job on the connection table. It records which of the peers' datagrams have been
// applied, and queues the connections that the scan found for sending.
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
	switch {
	case t.scanErr != nil:
		n.changesLost = true
	case t.scan:
		n.pacer.record(t.took)
		n.scanAt = now.Add(n.pacer.pause())
		n.stream.add(now, t.chunks)
		if t.all {
			n.changesLost, n.lastCount = false, t.connections
		}
	}
	n.trim()
}
