package connsync

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// The layout of a connection record in version 1 of the IPVS sync protocol, by byte offset.
// Drover's own protocol uses the same records. Numbers are big-endian.
//
//	 0 type (bit 0: IPv6)   1 protocol   2 version (4 bits), length with options (12 bits)
//	 4 flags                8 state     10 client port   12 virtual port   14 destination port
//	16 firewall mark       20 timeout in seconds
//	24 client, virtual and destination address: 4 or 16 bytes each
//
// Options follow as type, length, data. The next record begins at a multiple of 4 bytes.
const (
	recordHeaderSize = 24
	recordSize4      = recordHeaderSize + 3*4
	recordSize6      = recordHeaderSize + 3*16
	maxRecordSize    = (recordSize6 + 2 + localSize6 + 2 + spliceSize + 3) &^ 3

	typeIPv6     = 1
	lengthMask   = 0x0fff
	versionShift = 12
)

// The flags that are sent: IP_VS_CONN_F_* in linux/ip_vs.h.
const (
	flagForwarding   = 0x0007
	flagCopy         = 0x0020 // IP_VS_CONN_F_SYNC
	flagNoOutput     = 0x0080
	flagInactive     = 0x0100
	flagSequence     = 0x0600 // version 0: sequence data follows
	flagNoClientPort = 0x0800 // an expected FTP data connection
	flagTemplate     = 0x1000
)

// states holds the number of connection states of each IP protocol, or 0 if the protocol is unsupported.
var states = [256]uint16{lvs.TCP: uint16(lvs.TCPStates), lvs.UDP: 1, lvs.SCTP: uint16(len(lvs.SCTPStates))}

// stateOf returns the state field of a connection's record.
func stateOf(c *lvs.SyncedConnection) uint16 {
	if c.Protocol == lvs.SCTP && !c.Template {
		return uint16(slices.Index(lvs.SCTPStates[:], c.State))
	}
	return uint16(c.State)
}

// templateTimeout applies to a persistence template that arrives without a timeout.
const templateTimeout = 3 * time.Minute

func flagsOf(c *lvs.SyncedConnection) uint16 {
	flags := uint16(c.Forwarding) & flagForwarding
	for _, f := range []struct {
		set bool
		bit uint16
	}{{c.NoOutput, flagNoOutput}, {c.Inactive, flagInactive}, {c.Template, flagTemplate}, {c.Copy, flagCopy}} {
		if f.set {
			flags |= f.bit
		}
	}

	return flags
}

// applyFlags fills in connection c from the flags and state fields of its sync record, and sets a
// default timeout if c has none. It reports whether our connection table supports such a
// connection.
func applyFlags(c *lvs.SyncedConnection, flags, state uint16) bool {
	c.Forwarding = lvs.Forwarding(flags & flagForwarding)
	c.NoOutput = flags&flagNoOutput != 0
	c.Inactive = flags&flagInactive != 0
	c.Template = flags&flagTemplate != 0
	c.Copy = flags&flagCopy != 0

	if c.Forwarding > lvs.FullNAT || flags&flagNoClientPort != 0 {
		return false
	}
	if c.Local.IsValid() != (c.Forwarding == lvs.FullNAT && !c.Template) { // Alibaba's LVS sends FULLNAT in its own way
		return false
	}

	if c.Template {
		c.State = lvs.State(min(state, 1)) // 1 means that it has had an established connection
		if c.Protocol == lvs.ProtocolNone && c.Mark == 0 {
			first := c.Virtual.Addr().AsSlice()
			c.Mark = binary.BigEndian.Uint32(first) // version 0 carries the mark only in the virtual address
		}
	} else if state >= states[c.Protocol] {
		return false
	} else if c.Protocol == lvs.SCTP {
		c.State = lvs.SCTPStates[state]
	} else {
		c.State = lvs.State(state)
	}

	if c.Timeout == 0 {
		c.Timeout = defaultTimeout(c)
	}

	return true
}

func defaultTimeout(c *lvs.SyncedConnection) time.Duration {
	switch {
	case c.Template:
		return templateTimeout
	case c.Protocol == lvs.TCP:
		return lvs.DefaultTCPTimeouts[c.State]
	case c.Protocol == lvs.SCTP:
		return lvs.SCTPTimeout(c.State)
	}

	return lvs.DefaultTimeouts.UDP
}

// isIPv4 reports whether all three addresses of c are IPv4, so that it fits the short record.
func isIPv4(c *lvs.SyncedConnection) bool {
	return c.Client.Addr().Is4() && c.Virtual.Addr().Is4() && c.Destination.Addr().Is4()
}

// isMixed reports whether c is tunnelled from one address family to the other.
func isMixed(c *lvs.SyncedConnection) bool {
	return c.Client.Addr().Is4() != c.Destination.Addr().Is4()
}

// appendRecord appends c to b as a version 1 record, padded to a multiple of 4. If any address is IPv6, the IPv4 ones
// are written as IPv4-mapped (RFC 4291, Section 2.5.5.2).
func appendRecord(b []byte, c *lvs.SyncedConnection) []byte {
	kind := byte(0)
	start := len(b)

	if !isIPv4(c) {
		kind = typeIPv6
	}

	b = append(b, kind, byte(c.Protocol), 0, 0)
	b = binary.BigEndian.AppendUint32(b, uint32(flagsOf(c)))
	b = binary.BigEndian.AppendUint16(b, stateOf(c))
	for _, a := range []netip.AddrPort{c.Client, c.Virtual, c.Destination} {
		b = binary.BigEndian.AppendUint16(b, a.Port())
	}

	b = binary.BigEndian.AppendUint32(b, c.Mark)
	b = binary.BigEndian.AppendUint32(b, wholeSeconds(c.Timeout))
	for _, a := range []netip.AddrPort{c.Client, c.Virtual, c.Destination} {
		if kind == typeIPv6 {
			sixteen := a.Addr().As16()
			b = append(b, sixteen[:]...)
		} else {
			b = append(b, a.Addr().AsSlice()...)
		}
	}

	b = appendOptions(b, c)
	size := len(b) - start
	binary.BigEndian.PutUint16(b[start+2:], uint16(size))

	return append(b, make([]byte, -size&3)...)
}

// ageRecords takes the whole seconds that our records have waited off their timeouts, and leaves at
// least one. A peer judges by the timeout which report is the later one, so an old report would
// otherwise reopen a connection that has closed since.
func ageRecords(b []byte, waited time.Duration) {
	seconds := uint32(waited / time.Second)
	for ; seconds > 0 && len(b) > 0; b = b[(binary.BigEndian.Uint16(b[2:])+3)&^3:] {
		binary.BigEndian.PutUint32(b[20:], max(binary.BigEndian.Uint32(b[20:]), seconds+1)-seconds)
	}
}

// wholeSeconds converts a timeout to seconds. It rounds up, because 0 in a sync record means that no timeout was given.
func wholeSeconds(d time.Duration) uint32 {
	return uint32(min((max(d, 0)+time.Second-1)/time.Second, 1<<32-1))
}

// parseRecord parses the version 1 record at the start of b. size is its length including padding.
// known is false if the record is well-formed but unsupported. Any error is a *Refusal.
func parseRecord(b []byte) (c lvs.SyncedConnection, size int, known bool, err error) {
	if len(b) < recordSize4 {
		return c, 0, false, refuse(ReasonConnection, "%d bytes left, expected at least %d for a connection",
			len(b), recordSize4)
	}

	width := 4
	fixed := recordSize4
	if b[0]&typeIPv6 != 0 {
		width = 16
		fixed = recordSize6
	}

	length := binary.BigEndian.Uint16(b[2:])
	size = int(length & lengthMask)
	switch {
	case b[0]&^typeIPv6 != 0:
		return c, 0, false, refuse(ReasonConnection, "a connection of type %d", b[0])
	case length>>versionShift != 0:
		return c, 0, false, refuse(ReasonVersion, "a connection of version %d, expected 0", length>>versionShift)
	case size < fixed || size > len(b):
		return c, 0, false, refuse(ReasonConnection, "a connection of %d bytes, expected %d to %d", size, fixed, len(b))
	}

	known, err = parseOptions(&c, b[fixed:size])
	if err != nil {
		return c, 0, false, err
	}

	c.Protocol = lvs.Protocol(b[1])
	c.Mark = binary.BigEndian.Uint32(b[16:])
	c.Timeout = time.Duration(binary.BigEndian.Uint32(b[20:])) * time.Second

	for i, to := range []*netip.AddrPort{&c.Client, &c.Virtual, &c.Destination} {
		addr, _ := netip.AddrFromSlice(b[recordHeaderSize+i*width : recordHeaderSize+(i+1)*width])
		*to = netip.AddrPortFrom(addr.Unmap(), binary.BigEndian.Uint16(b[10+2*i:]))
	}

	flags := binary.BigEndian.Uint32(b[4:])
	state := binary.BigEndian.Uint16(b[8:])
	known = applyFlags(&c, uint16(flags), state) && known

	return c, min((size+3)&^3, len(b)), known, nil
}
