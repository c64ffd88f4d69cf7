package connsync

import (
	"encoding/binary"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// The options of a record, and their sizes in bytes. An unknown option may be skipped if
// optionOptional is set in its type. Drover's own are mandatory, so a director that lacks the
// feature skips the whole connection.
const (
	optionSequence = 1 // TCP sequence offsets, for NAT that rewrites payloads
	optionPEData   = 2
	optionPEName   = 3
	optionLocal    = 0x20 // Drover's: FULLNAT's local port, then its address of 4 or 16 bytes
	optionSplice   = 0x21 // Drover's: the fields of an lvs.Splice, in their order
	optionOptional = 0x40

	sequenceSize = 24
	maxPEData    = 255
	maxPEName    = 16
	localSize4   = 2 + 4
	localSize6   = 2 + 16
	spliceSize   = 12
)

// maxOptionSizes has the options of ip_vs, by type, and 0 for all others.
var maxOptionSizes = [256]int{optionSequence: sequenceSize, optionPEData: maxPEData, optionPEName: maxPEName}

// needsOwnProtocol reports whether c has what only Drover's own protocol can carry.
func needsOwnProtocol(c *lvs.SyncedConnection) bool {
	return c.Forwarding == lvs.FullNAT || c.Splice != lvs.Splice{}
}

// appendOptions appends the options that c needs.
func appendOptions(b []byte, c *lvs.SyncedConnection) []byte {
	if c.Local.IsValid() {
		b = append(b, optionLocal, byte(2+c.Local.Addr().BitLen()/8))
		b = append(binary.BigEndian.AppendUint16(b, c.Local.Port()), c.Local.Addr().AsSlice()...)
	}

	if c.Splice != (lvs.Splice{}) {
		b = append(b, optionSplice, spliceSize)
		b = binary.BigEndian.AppendUint32(b, c.Splice.Seq)
		b = binary.BigEndian.AppendUint32(b, c.Splice.Timestamp)
		b = binary.BigEndian.AppendUint16(append(b, byte(c.Splice.ClientShift), byte(c.Splice.ServerShift)), c.Splice.MSS)
	}

	return b
}

// parseOptions validates a record's options, and stores Drover's own in c. known is false if a
// mandatory option is unknown, or is Drover's and has a size that only a later version can have
// sent.
func parseOptions(c *lvs.SyncedConnection, b []byte) (known bool, err error) {
	known = true
	for len(b) > 0 {
		if len(b) < 2 || b[1] == 0 || int(b[1]) > len(b)-2 {
			return false, refuse(ReasonConnection, "an option that is longer than its connection, or empty")
		}

		kind := b[0] &^ optionOptional
		length := int(b[1])
		data := b[2 : 2+length]
		most := maxOptionSizes[kind]
		switch {
		case b[0] == optionLocal && (length == localSize4 || length == localSize6):
			addr, _ := netip.AddrFromSlice(data[2:])
			c.Local = netip.AddrPortFrom(addr.Unmap(), binary.BigEndian.Uint16(data))

		case b[0] == optionSplice && length == spliceSize:
			c.Splice = lvs.Splice{
				Seq:         binary.BigEndian.Uint32(data),
				Timestamp:   binary.BigEndian.Uint32(data[4:]),
				ClientShift: int8(data[8]),
				ServerShift: int8(data[9]),
				MSS:         binary.BigEndian.Uint16(data[10:]),
			}

		case most == 0:
			known = known && b[0]&optionOptional != 0

		case length > most, kind == optionSequence && length != sequenceSize:
			return false, refuse(ReasonConnection, "option %d has %d bytes, expected %d", kind, length, most)
		}

		b = b[2+length:]
	}

	return known, nil
}
