package datapath

import (
	"math/bits"
	"net/netip"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/lvs"
)

// These limit how many entries of the connection table one sync scan reads, because each costs a
// cache miss. A scan always finds new connections, because each changes its tag in the word of its
// set, a group of eight entries. In a large table, each scan reads only a share of the other
// entries, so it may notice a closed connection only a few scans later.
const (
	entriesPerTurn = 16384
	maxTurns       = 8
)

// unread is a marker that makes the next scan read a set (eight entries of the connection table) again. The scanner
// stores it in place of the set's last seen word of tags. It never equals a real word, because it repeats one client's
// tag eight times, and a client's tag is unique within a set.
const unread = ^uint64(0)

// A scanner finds the connections that have changed since they were last sent to the peers.
type scanner struct {
	sent     []sentState // by entry
	words    []uint64    // by set: its word when it was last read, or unread
	liveBits []uint8     // by set: a bit for each entry that was live when it was last read
	scans    uint32
	evicted  uint64
	stuck    int // handshakes that this scan has sent
}

func newScanner(e entries) scanner {
	sets := len(e.sets.elements)
	return scanner{sent: make([]sentState, len(e.elements)), words: make([]uint64, sets), liveBits: make([]uint8, sets)}
}

// scan implements Mirror.Changes: it walks the connection table and calls f for each connection to send to the peers.
func (m *Mirror) scan(f func(lvs.SyncedConnection)) error {
	evicted, err := evictedConnections(m.table.maps.Rooms, m.table.cpuBatches())
	if err != nil {
		return err
	}

	turns := uint32(min(1+m.Len()/entriesPerTurn, maxTurns))
	if evicted != m.evicted { // an eviction may leave the same tag in the same place
		turns = 1
	}

	m.scans++
	m.evicted = evicted
	m.stuck = 0

	sets := m.conns.sets.elements
	live := int64(0)
	for row := uint32(0); row*rowEntries < m.conns.capacity(); row++ {
		if !m.conns.isUsed(row) {
			continue
		}

		due := (row/64+m.scans)%turns == 0
		for n := row * rowSets; n < min((row+1)*rowSets, uint32(len(sets))); n++ {
			word := atomic.LoadUint64(&sets[n])
			if due || m.words[n] == unread {
				m.scanSet(n, word, everyEntry, false, f)
			} else if word != m.words[n] {
				m.scanSet(n, word, usedTags(word^m.words[n]), false, f)
			}

			live += int64(bits.OnesCount8(m.liveBits[n]))
		}
	}

	m.live.Store(live)
	return nil
}

// pageEntries is how many connections of the whole table go to the peers between two scans: sending
// them takes about 70 ms.
const pageEntries = 16384

// page implements Mirror.Page. It reads whole rows, until they have had the given number of entries.
func (m *Mirror) page(from uint32, entries int, f func(lvs.SyncedConnection)) (next uint32) {
	sets := m.conns.sets.elements
	for row := from; row*rowEntries < m.conns.capacity(); row++ {
		if !m.conns.isUsed(row) {
			continue
		}
		if entries <= 0 {
			return row
		}

		for n := row * rowSets; n < min((row+1)*rowSets, uint32(len(sets))); n++ {
			m.scanSet(n, atomic.LoadUint64(&sets[n]), everyEntry, true, f)
			entries -= bits.OnesCount8(m.liveBits[n])
		}
	}

	return 0
}

const everyEntry = 1<<setEntries - 1

// scanSet reads those entries of set n, a group of eight, that have a bit in which. It calls f for
// each connection that must be sent to the peers. If an entry is still being opened, the next scan
// reads the set again.
func (m *Mirror) scanSet(n uint32, word, which uint64, all bool, f func(lvs.SyncedConnection)) {
	m.words[n] = word
	m.liveBits[n] &^= uint8(which)
	for used := usedTags(word) & which; used != 0; used &= used - 1 {
		i := n*setEntries + uint32(bits.TrailingZeros64(used)) + 1
		c := m.conns.at(i)
		t := &m.sent[i]
		state := atomic.LoadUint64(&c.State)
		switch lifeOf(state) {
		case directorLifeLIFE_LIVE:
			m.liveBits[n] |= uint8(used & -used)
			if (all || m.needsSync(c, t, state)) && !m.emit(i, t, all, f) {
				m.words[n] = unread
			}
		case directorLifeLIFE_FREE, directorLifeLIFE_NEW:
			m.words[n] = unread
		}
	}
}

// emit calls f with a connection if that connection should be synced to peer directors, and reports whether it did.
func (m *Mirror) emit(index uint32, t *sentState, all bool, f func(lvs.SyncedConnection)) bool {
	entry, live := m.table.readConn(m.conns.at(index), index)
	c := &entry.directorConn
	if !live || staysOnHost(c) {
		return false
	}

	ecmp := m.ecmpServer(c)
	if ecmp != nil && ecmp.Flags&destAvailable == 0 {
		return false // a new peer would wait for the deleted server
	}
	ineligible := !isSyncable(c) && (all || !t.sameConnection(c.State))
	if ineligible && (ecmp == nil || !m.takesStuck(c)) {
		return false
	}

	s := m.synced(&entry, m.now())
	if ecmp != nil {
		s = asECMP(s, c, all && !t.needsSync(c.State, c.Seen))
	}

	*t = sentState{c.State, c.Seen}
	f(s)
	return true
}

// staysOnHost reports whether a connection can't go on through another director: its client is this
// host, and sends from the VIP or a loopback address.
func staysOnHost(c *directorConn) bool {
	return c.State&stateLocal != 0 && (c.Client.Byte == c.Vaddr.Byte || netip.AddrFrom16(c.Client.Byte).IsLoopback())
}
