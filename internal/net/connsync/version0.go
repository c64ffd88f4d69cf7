package connsync

import (
	"encoding/binary"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// recordSize0 is the size of a version 0 connection record, which supports only IPv4 and has no
// timeout or firewall mark. By byte offset:
//
//	0 0   1 protocol   2 client port   4 virtual port   6 destination port
//	8 client, virtual and destination address   20 flags   22 state   24 sequence data, if flagged
const recordSize0 = 24

func appendRecord0(b []byte, c *lvs.SyncedConnection) []byte {
	b = append(b, 0, byte(c.Protocol))
	ends := []netip.AddrPort{c.Client, c.Virtual, c.Destination}
	for _, a := range ends {
		b = binary.BigEndian.AppendUint16(b, a.Port())
	}

	for _, a := range ends {
		b = append(b, a.Addr().AsSlice()...)
	}

	b = binary.BigEndian.AppendUint16(b, flagsOf(c))
	return binary.BigEndian.AppendUint16(b, stateOf(c))
}

// parseRecord0 parses the connection record at the start of b, in version 0 of the IPVS sync
// protocol. size is its length in bytes. known is false if the record is well-formed but
// unsupported. Any error is a *Refusal.
func parseRecord0(b []byte) (c lvs.SyncedConnection, size int, known bool, err error) {
	if len(b) < recordSize0 {
		return c, 0, false, refuse(ReasonConnection, "%d bytes left, expected %d for a connection", len(b), recordSize0)
	}

	flags := binary.BigEndian.Uint16(b[20:])
	size = recordSize0
	if flags&flagSequence != 0 {
		size += sequenceSize
	}
	if len(b) < size {
		return c, 0, false, refuse(ReasonConnection, "%d bytes left, expected %d for a connection with sequence data", len(b), size)
	}

	c.Protocol = lvs.Protocol(b[1])
	for i, to := range []*netip.AddrPort{&c.Client, &c.Virtual, &c.Destination} {
		addr := netip.AddrFrom4([4]byte(b[8+4*i:]))
		*to = netip.AddrPortFrom(addr, binary.BigEndian.Uint16(b[2+2*i:]))
	}

	return c, size, applyFlags(&c, flags, binary.BigEndian.Uint16(b[22:])), nil
}
