package connsync

import (
	"net/netip"
	"time"

	"go4.org/netipx"
)

// A remote is our state for one peer director, from its first hello until it times out.
//
//	unverified --- echoes our challenge ---> verified --- its full table is applied ---> synced
//	                                            ^------ part of its stream is lost for good ---'
type remote struct {
	id        uint64
	address   netip.AddrPort
	since     time.Time // when it was verified
	lastSeen  time.Time
	seen      replayWindow
	challenge uint64 // ours; the peer proves that it is live by echoing it
	answer    uint64 // the peer's challenge, which we echo
	verified  bool

	// The peer's stream. Every datagram up to received has arrived, and those up to applied are in
	// the table. last is the highest sequence number that we know it has sent.
	received, applied, last uint64
	outOfOrder              map[uint64]segment // datagrams that wait for a gap to be filled
	ready                   [][]byte           // the bodies of those up to received, until a task takes them
	tableBegun, synced      bool               // the first datagram of its full table has arrived; all of it is applied
	tableEnd                uint64             // sequence number that ends its full table, until that is applied; otherwise 0
	nackAt                  time.Time
	lastStamp, behindSince  time.Time // by the peer's clock: its latest timestamp, and when we fell behind

	// What the peer's last hello said about our stream and its own table.
	acked                      uint64
	ackedAt                    time.Time // when acked last advanced or was up to date
	needsOurTable, hasOurTable bool
	connections                uint32
	unserved                   uint32
	withdrawn, old             bool

	// The local addresses that it announces, and when it last said so.
	local   []netipx.IPRange
	localAt time.Time

	// The exchange of overrides.
	acceptsOverrides, warnedOld bool      // the second: we have logged that it doesn't accept them
	overridesSynced             bool      // the checksums have matched at least once
	checksum                    uint64    // of the peer's overrides
	overridesPending            bool      // our overrides have changed, and the newest are still to be sent
	pendingAt                   time.Time // earliest time to send them
	nextOverride                int       // index in the list while all overrides are being resent; otherwise 0
	resendAt                    time.Time // when to start or continue resending all
	resendBackoff               time.Duration
}

// A segment is a received datagram of connections.
type segment struct {
	marks mark
	body  []byte
}

// verify marks the peer as live and not a replay. We then expect its datagrams that follow the given sequence number.
func (o *remote) verify(now time.Time, at uint64) {
	o.verified = true
	o.since = now
	o.ackedAt = now
	o.received = at
	o.applied = at
	o.last = at
	o.outOfOrder = map[uint64]segment{}
	o.seen.markAllSeen()
}

// advance records that the peer has sent its datagrams up to sequence number seq, and when, by the peer's clock.
func (o *remote) advance(seq uint64, at time.Time) {
	if seq > o.last {
		if o.last == o.applied {
			o.behindSince = at
		}
		o.last = seq
	}

	if at.After(o.lastStamp) {
		o.lastStamp = at
	}
}

// insert buffers a datagram from the peer, and queues all that are now in sequence for our connection table. It ignores
// duplicates and datagrams too far ahead.
func (o *remote) insert(seq uint64, a segment) {
	if _, here := o.outOfOrder[seq]; here || seq <= o.received || seq > o.received+maxRetained {
		return
	}
	o.outOfOrder[seq] = a
	o.deliverInOrder()
}

func (o *remote) deliverInOrder() {
	for {
		a, here := o.outOfOrder[o.received+1]
		if !here || o.received >= o.applied+maxRetained { // a gap, or the table is too far behind
			return
		}

		o.received++
		delete(o.outOfOrder, o.received)
		o.ready = append(o.ready, a.body)

		if a.marks&markBegin != 0 {
			o.tableBegun = true
			o.tableEnd = 0
		}

		if a.marks&markEnd != 0 && o.tableBegun {
			o.tableBegun = false
			o.tableEnd = o.received
		}
	}
}

// skipTo gives up on the peer's datagrams with a sequence number below oldest, which the peer can no longer resend. To
// make up for them, it requests the peer's whole connection table.
func (o *remote) skipTo(oldest uint64) {
	for seq := range o.outOfOrder {
		if seq < oldest {
			delete(o.outOfOrder, seq)
		}
	}

	o.received = oldest - 1
	o.requestFullTable()
	o.deliverInOrder()
}

// requestFullTable marks the peer as not synced, so that our next hello asks for its full table.
func (o *remote) requestFullTable() {
	o.tableBegun = false
	o.synced = false
	o.tableEnd = 0
}

// apply records that the peer's datagrams up to sequence number seq have been written to our
// connection table. It reports whether the peer has just become synced, which means that we have a
// full copy of its table.
func (o *remote) apply(seq uint64) bool {
	o.applied = max(o.applied, seq)
	o.deliverInOrder()

	if o.tableEnd == 0 || o.applied < o.tableEnd {
		return false
	}

	o.tableEnd = 0
	became := !o.synced
	o.synced = true

	return became
}

// needsFullTable reports whether we lack the peer's full table and it has not begun to arrive.
func (o *remote) needsFullTable() bool {
	return o.verified && !o.synced && !o.tableBegun && o.tableEnd == 0
}

// missing returns the gaps in the peer's stream to list in a NACK. It caps their number and total length.
func (o *remote) missing() (lost []span) {
	const most, spans = 2 * burstSize, 32
	n := 0
	for seq := o.received + 1; seq <= o.last && n < most && len(lost) < spans; seq++ {
		if _, here := o.outOfOrder[seq]; here {
			continue
		}

		n++
		if i := len(lost) - 1; i >= 0 && lost[i].last == seq-1 {
			lost[i].last = seq
		} else {
			lost = append(lost, span{seq, seq})
		}
	}

	return lost
}
