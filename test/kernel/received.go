package kernel

import (
	"fmt"
	"slices"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
)

// received returns what the router and the servers make of a director's frames: whole datagrams,
// out of their tunnels. ip_vs reassembles fragments and cuts them anew, after a tunnel's header.
// Drover passes them on, and cuts before that header. The datagram with the identification id gets
// the test's own.
func received(frames []seen, id uint32) []seen {
	all := reassembled(frames)
	for i := range all {
		all[i] = all[i].unwrapped().withoutQuote()
		frame := all[i].frame
		if !isIPv6(frame) && be.Uint32(frame[ethernetSize+4:]) == id<<16 && headerChecksum(frame[ethernetSize:]) == 0 {
			all[i].frame = fragment{
				header: frame[:ethernetSize+ipv4Size],
				id:     ownID,
				data:   frame[ethernetSize+ipv4Size:],
			}.frame()
		}
	}

	return reassembled(all)
}

// unwrapped returns the packet inside a director's tunnel, or else s.
func (s seen) unwrapped() seen {
	network := gopacket.NewPacket(s.frame, layers.LayerTypeEthernet, gopacket.Lazy).NetworkLayer()
	if network == nil || !isDirectorsText(network.NetworkFlow().Src().String()) {
		return s
	}

	protocol := layers.IPProtocol(s.frame[ethernetSize+9])
	inner := network.LayerPayload()

	if isIPv6(s.frame) {
		protocol = layers.IPProtocol(s.frame[ethernetSize+6])
	}

	switch protocol {
	case layers.IPProtocolIPv4, layers.IPProtocolIPv6:
	case layers.IPProtocolGRE:
		inner = inner[4+4*(inner[0]>>7):] // with a checksum it has 8 bytes
	case layers.IPProtocolUDP:
		inner = inner[8+4:] // and GUE
	default:
		return s
	}

	kind := map[byte][]byte{4: {0x08, 0x00}, 6: {0x86, 0xdd}}[inner[0]>>4]
	return seen{s.side, slices.Concat(s.frame[:12], kind, inner), fmt.Sprintf("%s by %s, ", network.NetworkFlow(), protocol)}
}

// withoutQuote cuts off what an ICMPv6 error quotes: that is the datagram in ip_vs, and its first fragment in Drover.
func (s seen) withoutQuote() seen {
	const start = ethernetSize + ipv6Size
	if isIPv6(s.frame) && layers.IPProtocol(s.frame[ethernetSize+6]) == layers.IPProtocolICMPv6 {
		s.frame = withData(s.frame[:start], s.frame[start:start+8])
	}
	return s
}

// isReassemblyTimeout reports whether a frame is a host's complaint about an incomplete datagram,
// which comes long after it.
func isReassemblyTimeout(frame []byte) bool {
	packet := gopacket.NewPacket(frame, layers.LayerTypeEthernet, gopacket.Default)
	if icmp, ok := packet.Layer(layers.LayerTypeICMPv4).(*layers.ICMPv4); ok {
		return icmp.TypeCode == layers.CreateICMPv4TypeCode(layers.ICMPv4TypeTimeExceeded, layers.ICMPv4CodeFragmentReassemblyTimeExceeded)
	}

	icmp, ok := packet.Layer(layers.LayerTypeICMPv6).(*layers.ICMPv6)
	return ok &&
		icmp.TypeCode == layers.CreateICMPv6TypeCode(layers.ICMPv6TypeTimeExceeded, layers.ICMPv6CodeFragmentReassemblyTimeExceeded)
}
