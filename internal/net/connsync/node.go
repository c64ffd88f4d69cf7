package connsync

import (
	"log/slog"
	"net/netip"
	"time"

	"go4.org/netipx"
)

const (
	helloInterval     = 200 * time.Millisecond
	urgentHelloDelay  = 5 * time.Millisecond // when a peer is waiting for our next hello
	peerTimeout       = 10 * helloInterval   // a peer that is silent this long is dropped
	discoveryTimeout  = 5 * helloInterval    // with no peer this long after the start, we assume that we are alone
	nackDelay         = 10 * time.Millisecond
	nackInterval      = 50 * time.Millisecond
	fullTableInterval = time.Second // minimum time between two sends of the full table
	stallTimeout      = 2 * time.Second
	maxPeers          = 16
)

// A node is the state machine of Drover's own sync protocol. It has no socket, clock or table. The
// caller passes in the time and received datagrams; the node sends through its send function, and
// requests work on the table through nextTask.
type node struct {
	id        uint64
	key       []byte
	otherKeys [][]byte // accepted too, during a rotation
	random    func() uint64
	send      func(to netip.AddrPort, b []byte) // a zero address means all peers
	log       *slog.Logger
	warn      *rateLogger
	stats     *Stats

	number    uint64 // of the last datagram sent
	stream    stream
	resends   []resend
	remotes   map[uint64]*remote
	lastCount int                     // connections found by the last full scan
	count     func() int              // returns the current number of connections
	withdrawn func() bool             // PeerOptions.Withdrawn
	local     func() []netipx.IPRange // PeerOptions.Local
	// unserved is PeerOptions.Unserved.
	unserved    func() int
	overrides   func() *Overrides // nil if this director doesn't share overrides
	onOverrides func([]Override)  // receives the overrides of peers
	maxBody     int               // in bytes

	started                              time.Time
	helloAt, sendAt, scanAt, fullTableAt time.Time
	pacer                                scanPacer
	adoptAt                              time.Time
	nextPage                             *pageCursor // of the full table, while that is being sent and no task has it
	taskRunning                          bool        // the task from nextTask has not finished
	changesLost                          bool        // a scan failed, so peers need the full table
}

// A resend is a peer's request that we send one of our datagrams of connections again.
type resend struct {
	seq uint64
	to  netip.AddrPort
}

func newNode(now time.Time, key []byte, random func() uint64, stats *Stats, log *slog.Logger) *node {
	n := &node{
		id:       random(),
		key:      key,
		random:   random,
		stats:    stats,
		log:      log,
		warn:     newRateLogger(log),
		remotes:  map[uint64]*remote{},
		started:  now,
		helloAt:  now,
		unserved: func() int { return 0 },
		maxBody:  defaultMTU - frameOverhead,
	}

	n.count = func() int { return n.lastCount }
	return n
}

// emit numbers, signs and sends a datagram.
func (n *node) emit(now time.Time, to netip.AddrPort, f frame) {
	n.number++
	f.sender = n.id
	f.number = n.number
	f.at = now
	n.stats.sent.Add(1)
	n.send(to, f.seal(n.key))
}

// tick drops silent peers, and sends the NACKs, overrides, hello and connections that are due.
func (n *node) tick(now time.Time) {
	for id, o := range n.remotes {
		if now.Sub(o.lastSeen) >= peerTimeout {
			n.drop(id, "it is silent")
		}
	}

	for _, o := range n.remotes {
		if o.verified && o.received < o.last && !now.Before(o.nackAt) {
			o.nackAt = now.Add(nackInterval)
			if lost := o.missing(); len(lost) > 0 {
				n.stats.nacks.Add(1)
				n.emit(now, o.address, frame{kind: kindNack, body: marshalNack(o.id, lost)})
			}
		}
	}

	for _, o := range n.remotes {
		n.sendOverrides(now, o)
	}

	if !now.Before(n.helloAt) {
		n.sendHello(now)
	}
	if !now.Before(n.sendAt) {
		n.sendBurst(now)
	}
}

// nextTick returns when the sync state machine next has work to do: a datagram to send, or a task
// on the connection table.
func (n *node) nextTick() time.Time {
	at := n.helloAt
	for _, o := range n.remotes {
		if o.verified && o.received < o.last && o.nackAt.Before(at) {
			at = o.nackAt
		}
		if o.nextOverride > 0 && o.resendAt.Before(at) {
			at = o.resendAt
		}
		if o.overridesPending && o.acceptsOverrides && o.pendingAt.Before(at) {
			at = o.pendingAt
		}
	}

	canSend := len(n.stream.queue) > 0 && n.windowOpen() || len(n.resends) > 0
	if canSend && n.sendAt.Before(at) {
		at = n.sendAt
	}
	if !n.taskRunning && n.shouldScan() && n.scanAt.Before(at) {
		at = n.scanAt
	}
	if !n.taskRunning && n.adoptAt.Before(at) {
		at = n.adoptAt
	}

	return at
}

// helloSoon brings the next hello forward to at most urgentHelloDelay from now.
func (n *node) helloSoon(now time.Time) {
	if soon := now.Add(urgentHelloDelay); soon.Before(n.helloAt) {
		n.helloAt = soon
	}
}

func (n *node) sendHello(now time.Time) {
	n.helloAt = now.Add(helloInterval)
	h := hello{oldest: n.stream.oldest(), connections: uint32(n.count()), unserved: uint32(n.unserved())}
	sum := uint64(0)
	withdrawn := n.withdrawn != nil && n.withdrawn()

	if n.overrides != nil {
		sum = n.overrides().checksum
	}

	for _, o := range n.remotes {
		h.peers = append(h.peers, helloEntry{o.id, o.challenge, o.answer, o.applied, o.needsFullTable(), o.synced, n.overrides != nil, sum, withdrawn, true})
	}

	n.emit(now, netip.AddrPort{}, frame{kind: kindHello, sequence: n.stream.last, body: h.marshal()})
	n.sendLocal(now)
}

// sendBurst sends up to burstSize datagrams of connections: requested resends first, then new ones.
func (n *node) sendBurst(now time.Time) {
	left := burstSize
	for ; left > 0 && len(n.resends) > 0; left-- {
		r := n.resends[0]
		n.resends = n.resends[1:]
		if p, kept := n.stream.at(r.seq); kept {
			n.stats.resent.Add(1)
			n.emit(now, r.to, frame{kind: kindConnections, marks: p.marks, sequence: r.seq, body: p.body})
		}
	}

	for ; left > 0 && len(n.stream.queue) > 0 && n.windowOpen(); left-- {
		seq, p := n.stream.next(now)
		n.stats.sentConnections.Add(uint64(p.connections))
		n.emit(now, netip.AddrPort{}, frame{kind: kindConnections, marks: p.marks, sequence: seq, body: p.body})
	}

	if left < burstSize {
		n.sendAt = now.Add(burstPause)
	}
}

// windowOpen reports whether every peer has acknowledged enough for us to send more. A stalled peer is ignored; it will
// need the full table later.
func (n *node) windowOpen() bool {
	for _, o := range n.remotes {
		if o.verified && n.stream.last >= o.acked+maxInFlight && o.lastSeen.Sub(o.ackedAt) < stallTimeout {
			return false
		}
	}
	return true
}

func (n *node) drop(id uint64, why string) {
	o := n.remotes[id]
	delete(n.remotes, id)
	if o.verified {
		n.log.Warn("lost a peer", "peer", o.address, "why", why)
	}
	n.trim()
}

// trim discards the datagrams kept for resending that all verified peers have acknowledged. If
// there is no verified peer, it also empties the send and resend queues, because a new peer gets
// our whole connection table anyway.
func (n *node) trim() {
	acked := n.stream.last
	anybody := false
	for _, o := range n.remotes {
		if o.verified {
			acked = min(acked, o.acked)
			anybody = true
		}
	}

	n.stream.discard(acked)

	if !anybody {
		n.stream.queue = nil
		n.stream.tableQueued = false
		n.nextPage = nil
		n.resends = nil
	}
}
