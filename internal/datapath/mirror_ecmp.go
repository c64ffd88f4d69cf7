package datapath

import (
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A handshake of an ECMP service that is stuck may have moved to a peer, which drops its packets
// until it has the entry. Forged SYNs are stuck too, so a scan sends few of them, and the peers
// keep them briefly.
const (
	stuckTime     = 300 // ms since its last packet
	stuckPerScan  = 128
	stuckLifetime = 10 * time.Second
)

// strandedAwait is how long mh stops guessing after Adopt has last seen a stranded connection. Adopt runs each second.
const strandedAwait = 2500 * time.Millisecond

// ecmpServer returns the server of an ECMP service's connection, and nil for any other.
func (m *Mirror) ecmpServer(c *directorConn) *directorDest {
	dests := m.table.dests
	if slot := atomic.LoadUint32(&c.Dest); int(slot) < dests.len() && dests.at(slot).Ecmp != 0 {
		return dests.at(slot)
	}
	return nil
}

// needsSync reports whether the peers need an update on a live entry, whose state word is given.
func (m *Mirror) needsSync(c *directorConn, t *sentState, word uint64) bool {
	seen := atomic.LoadUint32(&c.Seen)
	switch {
	case t.needsSync(word, seen):
		return true
	case len(m.servers.ecmp) == 0, seen == t.seen && word == t.word, m.ecmpServer(c) == nil:
		return false
	case word&stateAdopted != 0:
		// All peers have heard this too. If the connection moves here, only what differs from it is news.
		*t = sentState{word, seen}
		return false
	}

	// It has gone idle after packets that we have not reported, so the peers' copies would expire before ours.
	half := uint32(t.word >> stateTimeoutShift & stateTimeoutMask * 1000 / 2)
	return seen != t.seen && m.now()-t.seen > half
}

func (m *Mirror) now() uint32 { return atomic.LoadUint32(&m.table.control.at(0).Now) }

func isHandshake(c *directorConn) bool {
	state := lvs.State(c.State & stateMask)
	halfOpen := state == lvs.StateSynRecv || state == lvs.StateSynAck
	return c.Family&familyTemplate == 0 && lvs.Protocol(c.Protocol) == lvs.TCP && halfOpen
}

// takesStuck reports whether an entry of an ECMP service is a stuck handshake that this scan has room for. No peer
// could finish the handshake of a spliced connection.
func (m *Mirror) takesStuck(c *directorConn) bool {
	if !isHandshake(c) ||
		c.State&(stateAdopted|stateSpliced) != 0 ||
		int32(m.now()-c.Seen) < stuckTime ||
		m.stuck >= stuckPerScan {
		return false
	}

	m.stuck++
	return true
}

// asECMP completes the report on an entry of an ECMP service. repeated says that only a full scan sends it.
func asECMP(s lvs.SyncedConnection, c *directorConn, repeated bool) lvs.SyncedConnection {
	// A template's report does not tell its age.
	s.Copy = c.State&stateAdopted != 0 || s.Template && repeated
	if isHandshake(c) {
		s.Timeout = min(s.Timeout, stuckLifetime)
	}
	return s
}

// isStranded reports whether a connection that has no server here is an open one of an ECMP
// service, and so may come here at any time.
func (x *serverIndex) isStranded(c *lvs.SyncedConnection) bool {
	return !c.Template && !c.Inactive && x.ecmp[serviceKeyOf(c)]
}

// guardStranded keeps mh from sending the packets of stranded connections to another server, which would reset them.
func (m *Mirror) guardStranded() {
	if m.stranded.Load() > 0 {
		until := m.now() + uint32(strandedAwait.Milliseconds())
		atomic.StoreUint32(&m.table.control.at(0).Await, max(until, 1)) // 0 would mean "off"
	}
}

// Stranded returns how many open connections of ECMP services lead to a server that this director lacks. It is safe for
// concurrent use.
func (m *Mirror) Stranded() int { return int(m.stranded.Load()) }
