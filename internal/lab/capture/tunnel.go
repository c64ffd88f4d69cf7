package capture

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"

	"github.com/drover-lvs/drover/internal/lab"
)

// A Tunnel describes a packet's encapsulation. Its headers lie in Packet.Data, between the Ethernet header and the
// inner IP header.
type Tunnel struct {
	Kind                string // "IPIP", "GUE" or "GRE"
	Source, Destination netip.Addr
	Length              int // bytes
}

// unwrap returns the tunnel of a frame, and a copy of the frame without the tunnel headers. ok is false if the frame is
// not tunnelled.
func unwrap(frame []byte) (t Tunnel, plain []byte, ok bool) {
	decoded := gopacket.NewPacket(frame, layers.LayerTypeEthernet, gopacket.NoCopy)
	network := decoded.NetworkLayer()
	ethernet, _ := decoded.LinkLayer().(*layers.Ethernet)
	if ethernet == nil || network == nil {
		return Tunnel{}, nil, false
	}

	var protocol layers.IPProtocol
	switch ip := network.(type) {
	case *layers.IPv4:
		protocol = ip.Protocol
		t.Source, _ = netip.AddrFromSlice(ip.SrcIP)
		t.Destination, _ = netip.AddrFromSlice(ip.DstIP)
	case *layers.IPv6:
		protocol = ip.NextHeader
		t.Source, _ = netip.AddrFromSlice(ip.SrcIP)
		t.Destination, _ = netip.AddrFromSlice(ip.DstIP)
	}

	inner := t.open(protocol, network.LayerPayload())
	kind := layers.EthernetTypeIPv4
	switch {
	case len(inner) == 0:
		return Tunnel{}, nil, false
	case inner[0]>>4 == 6:
		kind = layers.EthernetTypeIPv6
	}

	t.Length = len(frame) - len(ethernet.Contents) - len(inner)
	plain = binary.BigEndian.AppendUint16(slices.Clone(frame[:12]), uint16(kind))
	return t, append(plain, inner...), true
}

// open sets t.Kind from the outer IP protocol, and returns the inner packet from its IP header on. It returns nil if
// payload is no tunnel.
func (t *Tunnel) open(protocol layers.IPProtocol, payload []byte) []byte {
	const udp, gue, gre = 8, 4, 4 // bytes of headers
	header := 0
	switch protocol {
	case layers.IPProtocolIPv4, layers.IPProtocolIPv6:
		t.Kind = "IPIP"
	case layers.IPProtocolUDP:
		if len(payload) < udp+gue || binary.BigEndian.Uint16(payload[2:]) != lab.TunnelPort {
			return nil
		}
		t.Kind = "GUE"
		header = udp + gue + int(payload[udp]&0x1f)*4
	case layers.IPProtocolGRE:
		t.Kind = "GRE"
		header = gre
		if len(payload) > 0 && payload[0]&0x80 != 0 { // with a checksum
			header += 4
		}
	default:
		return nil
	}

	return payload[min(header, len(payload)):]
}

// wrapped turns p, which was decoded from a frame without its tunnel headers, into the Packet for
// the original frame. It shifts the offsets of the inner header fields by the length of the tunnel
// headers.
func (p Packet) wrapped(t Tunnel, frame []byte) Packet {
	const ethernet = 14
	p.Data = slices.Clone(frame)
	p.Tunnel = &t

	for i := range p.Fields {
		if p.Fields[i].start >= ethernet {
			p.Fields[i].start += t.Length
			p.Fields[i].end += t.Length
		}
	}

	if p.Damage == "" {
		p.Damage = outerDamage(p.Data)
	}

	return p
}

// outerDamage verifies the checksums of the outer IPv4 header and of GUE's UDP header. It describes the first wrong
// one, or returns "".
func outerDamage(frame []byte) string {
	decoded := gopacket.NewPacket(frame, layers.LayerTypeEthernet, gopacket.NoCopy)
	network := decoded.NetworkLayer()
	if ip, ok := network.(*layers.IPv4); ok {
		if err, result := ip.VerifyChecksum(); err != nil || !result.Valid {
			return fmt.Sprintf("outer IPv4 checksum %#04x, computed %#04x", result.Actual, result.Correct)
		}
	}

	udp, ok := decoded.TransportLayer().(*layers.UDP)
	if ok && udp.SetNetworkLayerForChecksum(network) == nil {
		if err, result := udp.VerifyChecksum(); err != nil || !result.Valid {
			return fmt.Sprintf("outer UDP checksum %#04x, computed %#04x", result.Actual, result.Correct)
		}
	}

	return ""
}

// Headers returns the tunnel's kind and outer addresses as rows of label and value, for display.
func (t Tunnel) Headers() [][2]string {
	return [][2]string{
		{"tunnel", fmt.Sprintf("%s, %d bytes", t.Kind, t.Length)},
		{"outer source address", t.Source.String()},
		{"outer destination address", t.Destination.String()},
	}
}
