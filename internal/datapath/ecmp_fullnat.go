package datapath

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// lingerTime is how long after its last packet a connection in TIME_WAIT may still need a retransmission, in ms.
const lingerTime = 2000

// CountOwned counts, by local address, the FULLNAT connections of ECMP services whose replies must pass this
// director. A connection counts if it is open and comes from an address for which ours is true, or from the
// director's own address.
func (t *Table) CountOwned(ours func(netip.Addr) bool) (map[netip.Addr]int, error) {
	counts := map[netip.Addr]int{}
	err := t.eachBound(func(_, entry *directorConn, local netip.Addr, now uint32) {
		lingers := lvs.State(entry.State&stateMask) == lvs.StateTimeWait && int32(now-entry.Seen) < lingerTime
		inUse := isOpen(entry) || lingers
		if inUse && (ours(local) || mapped(local) == t.dests.at(entry.Dest).Source) {
			counts[local]++
		}
	})

	return counts, err
}

// EndOrphans has the UDP flows of ECMP services scheduled again if no director takes the replies to
// their local address. Their clients would otherwise keep them alive for good.
func (t *Table) EndOrphans(orphaned func(netip.Addr) bool) error {
	return t.eachBound(func(c, entry *directorConn, local netip.Addr, _ uint32) {
		if lvs.Protocol(entry.Protocol) == lvs.UDP && orphaned(local) {
			markReset(c, entry.State)
		}
	})
}

// eachBound calls f for each FULLNAT connection to a server of an ECMP service, with a consistent copy of its entry c.
func (t *Table) eachBound(f func(c, entry *directorConn, local netip.Addr, now uint32)) error {
	return t.eachConnection(func(c *directorConn, entry connCopy, now uint32) {
		if entry.binding.Port == 0 || int(entry.Dest) >= t.dests.len() {
			return
		}
		if d := t.dests.at(entry.Dest); d.Ecmp != 0 && d.Flags&destAvailable != 0 {
			f(c, &entry.directorConn, addrPort(entry.binding.Addr, 0, d.RipFamily).Addr(), now)
		}
	})
}
