package datapath

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// ipOptions is what lies between the fixed IP header and the transport's, for each family.
type ipOptions struct {
	name string
	v4   []byte
	v6   []extensionHeader
}

// An extensionHeader has its data without the first two bytes: the next header and the length.
type extensionHeader struct {
	kind byte
	data []byte
}

// experiment returns an IPv6 header of a size, with one option that receivers skip (RFC 4727).
func experiment(kind byte, size int) extensionHeader {
	return extensionHeader{kind, append([]byte{0x1e, byte(size - 4)}, pattern(size-4)...)}
}

// routingHeader returns one with so many segments left.
func routingHeader(left byte) extensionHeader {
	return extensionHeader{unix.IPPROTO_ROUTING, append([]byte{0, left, 0, 0, 0, 0}, pattern(16)...)}
}

var (
	routerAlert  = []byte{0x94, 4, 0, 0}
	shortOptions = ipOptions{"short options", routerAlert, []extensionHeader{experiment(unix.IPPROTO_HOPOPTS, 8)}}
	longOptions  = ipOptions{
		"long options",
		// No-ops, a recorded route and the list's end. The route and the padding have the bytes of source routes.
		slices.Concat([]byte{1, 1, 7, 35, 4}, bytes.Repeat([]byte{0x83}, 32), []byte{0, 0x89, 0}),
		[]extensionHeader{
			experiment(unix.IPPROTO_HOPOPTS, 16), routingHeader(0), experiment(unix.IPPROTO_DSTOPTS, 200),
		},
	}
)

// into returns an IP packet with the options after its fixed header.
func (o ipOptions) into(packet []byte) []byte {
	packet = slices.Clone(packet)
	if packet[0]>>4 == 4 {
		packet = slices.Insert(packet, 20, o.v4...)
		header := packet[:20+len(o.v4)]

		header[0] = 0x40 | byte(len(header)/4)
		binary.BigEndian.PutUint16(header[2:], uint16(len(packet)))
		clear(header[10:12])
		binary.BigEndian.PutUint16(header[10:], ^onesSum(header))
		return packet
	}

	for _, e := range slices.Backward(o.v6) {
		packet = slices.Insert(packet, 40, e.before(packet[6])...)
		packet[6] = e.kind
	}
	binary.BigEndian.PutUint16(packet[4:], uint16(len(packet)-40))
	return packet
}

// before returns the header's bytes, with the kind of the next one.
func (e extensionHeader) before(next byte) []byte {
	return append([]byte{next, byte(len(e.data) / 8)}, e.data...)
}

// intoFrame is into for an Ethernet frame.
func (o ipOptions) intoFrame(frame []byte) []byte {
	return slices.Concat(frame[:ethernetHeader], o.into(frame[ethernetHeader:]))
}

func (s ipPacket) with(o ipOptions) ipPacket {
	s.options = o
	return s
}

// quote returns a packet's headers up to the 64 bits that an ICMP error must have.
func (s ipPacket) quote(t testing.TB) []byte {
	t.Helper()
	packet := s.packet(t)
	return packet[:len(packet)-len(s.transport(t))+8]
}

// eachOptions runs a test for each family, protocol and length of options.
func (r *rig) eachOptions(t *testing.T, test func(t *testing.T, f family, p lvs.Protocol, o ipOptions)) {
	t.Helper()
	for _, o := range []ipOptions{shortOptions, longOptions} {
		r.subtest(t, o.name, func(t *testing.T) {
			r.each(t, func(t *testing.T, f family, p lvs.Protocol) { test(t, f, p, o) })
		})
	}
}
