package datapath

import (
	"net/netip"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Bits of a destination's flags: DEST_* in bpf/maps/types.h.
const (
	destUsed      = 0x1
	destAvailable = 0x2
	destLocal     = 0x4
	destTimeouts  = 0x8
	destDrain     = 0x10
	destLoopback  = 0x20
	destProbed    = 0x40
	destFailed    = 0x80

	destAlways = destUsed | destAvailable // set for every configured server
)

// updateOverload sets or clears a server's overload flag after its thresholds were edited, as ip_vs does.
// bpf/schedule/thresholds.h does the same when the number of connections changes.
func (t *Table) updateOverload(slot, upper, lower uint32) {
	word := &t.destConns.at(slot).Word
	n := t.connCounts(slot)
	total := uint64(n.Active) + uint64(n.Inactive)
	switch {
	case upper != 0 && total >= uint64(upper):
		setOverloaded(word, true)
	case upper == 0, lower != 0 && total < uint64(lower), lower == 0 && total*4 < uint64(upper)*3:
		setOverloaded(word, false)
	}
}

// destination reads the real server in the given row (slot) of the dests map. block is the index of
// the server list that the caller is reading: if a commit has staged new settings of the server for
// that list, the result has them. counted holds the server's traffic counters, freshly summed.
func (t *Table) destination(slot, block uint32, counted directorStats) lvs.Destination {
	d, zeroed := rowIn(t.dests.at(slot), block)
	conns := t.connCounts(slot)

	stats := counted.minus(*t.destZero.at(slot)).public()
	if zeroed {
		stats = lvs.Stats{}
	}

	stats.Rate = t.destRates.at(slot).Average.rate()
	kind, flags, port := tunnelOf(d.Tunnel)

	return lvs.Destination{
		Addr:         addrPort(d.Addr, d.Port, d.RipFamily),
		Forwarding:   lvs.Forwarding(d.Forwarding),
		Weight:       int32(d.Weight),
		Drain:        d.Flags&destDrain != 0,
		Failed:       d.Flags&destFailed != 0,
		TunnelType:   kind,
		TunnelPort:   port,
		TunnelFlags:  flags,
		Upper:        d.Upper,
		Lower:        d.Lower,
		ActiveConns:  conns.Active,
		InactConns:   conns.Inactive,
		PersistConns: conns.Persistent,
		Stats:        stats,
	}
}

// checkDestination validates a new or edited server as ip_vs does. Only a tunnel and NAT64 may lead to a server of the
// other address family.
func checkDestination(key directorServiceKey, d lvs.Destination) error {
	if !d.Forwarding.Reaches(lvs.Family(key.Family), lvs.FamilyOf(d.Addr.Addr())) {
		return lvs.ErrInvalidDestination
	}
	if lvs.Protocol(key.Protocol) == lvs.SCTP && d.Forwarding == lvs.FullNAT {
		return &lvs.UnsupportedError{What: "FULLNAT for SCTP"}
	}
	if d.Weight < 0 || d.Lower > d.Upper {
		return lvs.ErrRange
	}

	return nil
}

// checkAddress rejects a server address that is not unicast, as ip_vs does.
func checkAddress(a netip.Addr) error {
	broadcast := netip.AddrFrom4([4]byte{255, 255, 255, 255})
	linkLocal6 := a.Is6() && a.IsLinkLocalUnicast()
	if a.IsUnspecified() || a.IsMulticast() || a == broadcast || linkLocal6 {
		return lvs.ErrInvalidDestination
	}
	return nil
}

// newDest builds the map row for a real server of a service.
func newDest(key directorServiceKey, s directorService, d lvs.Destination) directorDest {
	row := directorDest{
		Addr:      mapped(d.Addr.Addr()),
		Port:      bigEndian(d.Addr.Port()),
		Vaddr:     key.Addr,
		Vport:     key.Port,
		Protocol:  key.Protocol,
		Family:    key.Family,
		RipFamily: uint8(lvs.FamilyOf(d.Addr.Addr())),
		Flags:     destUsed | destAvailable,
		Service:   s.Id,
	}

	configure(&row, d)
	row.LastWeight = row.Weight // even if it is 0
	return row
}

// configure sets the editable fields of a server's row. Existing connections keep their forwarding method, but
// tunnelled ones use the new tunnel options.
func configure(row *directorDest, d lvs.Destination) {
	row.Forwarding = uint8(d.Forwarding)
	row.Weight = uint32(d.Weight)
	row.Tunnel = tunnelWord(d)
	row.Upper = d.Upper
	row.Lower = d.Lower
	row.Flags &^= destDrain | destFailed
	if d.Failed && d.Weight == 0 {
		row.Flags |= destFailed
	}
	if d.Drain {
		row.Flags |= destDrain
	}
	if row.Weight != 0 {
		row.LastWeight = row.Weight
	}
}

// rowIn returns a copy of a real server's row d, for a caller that is reading the server list whose
// index is block. A commit stages a server's new settings in d.Next, together with the index of the
// service's new list. If the two indexes match, the copy has the staged settings, and zeroed
// reports whether the commit resets the server's counters.
func rowIn(d *directorDest, block uint32) (row directorDest, zeroed bool) {
	if atomic.LoadUint32(&d.Next.Block) == block {
		// If the commit ends during the copy, d has that commit's settings, and d.Next may have the next commit's.
		row = *d
		finishReads()
		if atomic.LoadUint32(&d.Next.Block) == block {
			applyNext(&row)
			return row, row.Next.Zero != 0
		}
	}

	return *d, false
}

// applyNext overwrites a real server's settings with the settings that a commit has staged in d.Next.
func applyNext(d *directorDest) {
	d.Forwarding = d.Next.Forwarding
	d.Weight = d.Next.Weight
	d.Service = d.Next.Service
	d.LastWeight = d.Next.LastWeight
	d.Flags = d.Flags&destAlways | d.Next.Flags
	d.Upper = d.Next.Upper
	d.Lower = d.Next.Lower
	atomic.StoreUint32(&d.Tunnel, d.Next.Tunnel)
}

// setNext stages a real server's new settings in d.Next. They take effect when the commit activates the service's new
// server list, whose index is block.
func setNext(d *directorDest, to *directorDest, block uint32, zero bool) {
	d.Next.Forwarding = to.Forwarding
	d.Next.Weight = to.Weight
	d.Next.Service = to.Service
	d.Next.LastWeight = to.LastWeight
	d.Next.Flags = to.Flags &^ destAlways
	d.Next.Upper = to.Upper
	d.Next.Lower = to.Lower
	d.Next.Tunnel = to.Tunnel
	d.Next.Zero = 0
	if zero {
		d.Next.Zero = 1
	}

	atomic.StoreUint32(&d.Next.Block, block)
}

// clearNext drops the settings that a commit has staged for a real server, after they were applied or abandoned.
func clearNext(d *directorDest) { atomic.StoreUint32(&d.Next.Block, 0) }

// addresses returns the addresses of the real servers of all services.
func (t *Table) addresses() map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	rows := t.servers()
	for i := range rows {
		if d := &rows[i]; d.Flags&destAvailable != 0 {
			all[d.address()] = true
		}
	}

	return all
}

// address returns the server's IP address in its own family, which may differ from the service's.
func (d *directorDest) address() netip.Addr { return netip.AddrFrom16(d.Addr.Byte).Unmap() }
