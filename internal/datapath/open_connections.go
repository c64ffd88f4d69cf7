package datapath

import (
	"net/netip"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/lvs"
)

const stateReset = 1 << 7 // STATE_FLAG_RESET of bpf/maps/conn.h

// CountOpen counts a server's connections that are still in use. A TCP connection counts until both sides have closed
// it; with direct routing and tunnels, which show only the client's packets, until the client has. SCTP counts until it
// is shut down or aborted, and UDP until it times out. Errors: lvs.ErrServiceNotDefined, lvs.ErrNoDestination.
func (t *Table) CountOpen(k lvs.ServiceKey, server netip.AddrPort) (n int, err error) {
	_, err = t.eachOpen(k, server, func(*directorConn, uint64) bool {
		n++
		return false
	})
	return n, err
}

// Reset marks a server's open connections for termination, and returns those it marked. The next TCP packet of each is
// answered with RST, and the next UDP packet is scheduled again.
func (t *Table) Reset(k lvs.ServiceKey, server netip.AddrPort) ([]lvs.Connection, error) {
	return t.eachOpen(k, server, markReset)
}

// markReset marks the connection that had this state word, and reports whether it still exists.
func markReset(c *directorConn, state uint64) bool {
	// The programs change the state word concurrently. A new generation means another connection has the entry.
	for range 8 {
		if atomic.CompareAndSwapUint64(&c.State, state, state|stateReset) {
			return true
		}

		now := atomic.LoadUint64(&c.State)
		if generationOf(now) != generationOf(state) || lifeOf(now) != directorLifeLIFE_LIVE {
			return false
		}

		state = now
	}

	return false
}

// Retire moves a server's connections that clients have closed from FIN_WAIT to TIME_WAIT, where a
// new SYN from the same port can be scheduled afresh. Without NAT they would stay in FIN_WAIT for
// two minutes, and that SYN would return to this server whatever its weight.
func (t *Table) Retire(k lvs.ServiceKey, server netip.AddrPort) error {
	slot, err := t.slotOf(k, server)
	if err != nil {
		return err
	}

	return t.eachConnection(func(c *directorConn, entry connCopy, _ uint32) {
		if entry.Dest == slot &&
			entry.Family&familyTemplate == 0 &&
			!isOpen(&entry.directorConn) &&
			lvs.State(entry.State&stateMask) == lvs.StateFinWait {
			// Both states count as inactive. If a packet has changed the word meanwhile, the connection is in use
			// again.
			atomic.CompareAndSwapUint64(&c.State, entry.State, entry.State&^stateMask|uint64(lvs.StateTimeWait))
		}
	})
}

func (t *Table) eachOpen(
	k lvs.ServiceKey, server netip.AddrPort, take func(c *directorConn, state uint64) bool,
) ([]lvs.Connection, error) {
	slot, err := t.slotOf(k, server)
	if err != nil {
		return nil, err
	}

	var all []lvs.Connection
	err = t.eachConnection(func(c *directorConn, entry connCopy, now uint32) {
		if entry.Dest == slot && isOpen(&entry.directorConn) && take(c, entry.State) {
			all = append(all, t.connection(&entry, now))
		}
	})

	return all, err
}

// LastWeight returns the last non-zero weight that a server has had since it was added, or 0 if it never had one.
func (t *Table) LastWeight(k lvs.ServiceKey, server netip.AddrPort) (int32, error) {
	slot, err := t.slotOf(k, server)
	if err != nil {
		return 0, err
	}
	return int32(t.dests.at(slot).LastWeight), nil
}

// slotOf returns the index of a real server's row in the dests map.
func (t *Table) slotOf(k lvs.ServiceKey, server netip.AddrPort) (uint32, error) {
	_, s, err := t.find(k)
	if err != nil {
		return 0, lvs.ErrServiceNotDefined
	}

	for _, e := range t.list(s.Block) {
		d := t.dests.at(e.slot())
		if addrPort(d.Addr, d.Port, d.RipFamily) == server {
			return e.slot(), nil
		}
	}

	return 0, lvs.ErrNoDestination
}

func isOpen(c *directorConn) bool {
	if c.Family&familyTemplate != 0 {
		return false
	}

	switch lvs.Protocol(c.Protocol) {
	case lvs.UDP:
		return true
	case lvs.SCTP:
		return !lvs.SCTPEnded(lvs.State(c.State & stateMask))
	}

	switch lvs.State(c.State & stateMask) {
	case lvs.StateTimeWait, lvs.StateClose, lvs.StateLastAck:
		return false
	case lvs.StateFinWait:
		return forwardingOf(c.State).Translates()
	}

	return true
}
