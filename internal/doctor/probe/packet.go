package probe

import (
	"encoding/binary"
	"net/netip"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// serialize returns a packet's bytes, or none if its addresses are of mixed families. The kernel refuses to send those.
func serialize(all ...gopacket.SerializableLayer) []byte {
	buffer := gopacket.NewSerializeBuffer()
	if gopacket.SerializeLayers(buffer, gopacket.SerializeOptions{FixLengths: true, ComputeChecksums: true}, all...) != nil {
		return nil
	}
	return buffer.Bytes()
}

type ipLayer interface {
	gopacket.SerializableLayer
	gopacket.NetworkLayer
}

func ipHeader(from, to netip.Addr, protocol layers.IPProtocol) ipLayer {
	const hops = 64
	if to.Is4() {
		return &layers.IPv4{
			Version:  4,
			TTL:      hops,
			Flags:    layers.IPv4DontFragment,
			Protocol: protocol,
			SrcIP:    from.AsSlice(),
			DstIP:    to.AsSlice(),
		}
	}

	return &layers.IPv6{Version: 6, HopLimit: hops, NextHeader: protocol, SrcIP: from.AsSlice(), DstIP: to.AsSlice()}
}

// frame returns a TCP segment on the SYN's way, in its tunnel if it has one. A ping only carries its numbers.
func (p SYN) frame(tcp *layers.TCP) frame {
	number := gopacket.Payload(binary.BigEndian.AppendUint32(nil, tcp.Seq))
	if p.Ping && p.To.Addr().Is6() {
		ip := ipHeader(p.From, p.To.Addr(), layers.IPProtocolICMPv6)
		echo := &layers.ICMPv6{TypeCode: layers.CreateICMPv6TypeCode(layers.ICMPv6TypeEchoRequest, 0)}
		_ = echo.SetNetworkLayerForChecksum(ip) // fails only for a layer that is not IP
		return frame{p.Link, p.NextHop, unix.ETH_P_IPV6, serialize(ip, echo, &layers.ICMPv6Echo{Identifier: uint16(tcp.SrcPort)}, number)}
	}

	if p.Ping {
		echo := &layers.ICMPv4{
			TypeCode: layers.CreateICMPv4TypeCode(layers.ICMPv4TypeEchoRequest, 0),
			Id:       uint16(tcp.SrcPort),
		}
		return frame{p.Link, p.NextHop, unix.ETH_P_IP, serialize(ipHeader(p.From, p.To.Addr(), layers.IPProtocolICMPv4), echo, number)}
	}

	ip := ipHeader(p.From, p.To.Addr(), layers.IPProtocolTCP)
	tcp.DstPort = layers.TCPPort(p.To.Port())
	_ = tcp.SetNetworkLayerForChecksum(ip) // fails only for a layer that is not IP

	f := frame{p.Link, p.NextHop, etherTypeOf(p.To.Addr()), serialize(ip, tcp)}
	if p.Tunnel.To.IsValid() {
		f.data = p.Tunnel.wrap(f, uint16(tcp.SrcPort))
		f.etherType = etherTypeOf(p.Tunnel.To)
	}

	return f
}

// wrap returns the packet with the tunnel's headers, as ip_vs writes them.
func (t Tunnel) wrap(inner frame, port uint16) []byte {
	protocol := layers.IPProtocolIPv4
	if inner.etherType == unix.ETH_P_IPV6 {
		protocol = layers.IPProtocolIPv6
	}

	payload := gopacket.Payload(inner.data)
	switch t.Type {
	case lvs.GUE:
		ip := ipHeader(t.From, t.To, layers.IPProtocolUDP)
		udp := &layers.UDP{SrcPort: layers.UDPPort(port), DstPort: layers.UDPPort(t.Port)}
		_ = udp.SetNetworkLayerForChecksum(ip)
		return serialize(ip, udp, gopacket.Payload{0, byte(protocol), 0, 0}, payload)
	case lvs.GRE:
		gre := &layers.GRE{
			Protocol:        layers.EthernetType(inner.etherType),
			ChecksumPresent: t.Flags&lvs.TunnelChecksum != 0,
		}
		return serialize(ipHeader(t.From, t.To, layers.IPProtocolGRE), gre, payload)
	}

	return serialize(ipHeader(t.From, t.To, protocol), payload)
}

// An ipPacket is a received packet, or one that an ICMP error quotes. It may be cut short.
type ipPacket struct {
	from, to       netip.Addr
	protocol, hops uint8
	payload        []byte
}

func parseIP(data []byte) (ipPacket, bool) {
	const header4, header6 = 20, 40
	switch {
	case len(data) >= header4 && data[0]>>4 == 4:
		length := min(max(int(data[0]&0xf)*4, header4), len(data))
		return ipPacket{addrOf(data[12:16]), addrOf(data[16:20]), data[9], data[8], data[length:]}, true
	case len(data) >= header6 && data[0]>>4 == 6:
		return ipPacket{addrOf(data[8:24]), addrOf(data[24:40]), data[6], data[7], data[header6:]}, true
	}

	return ipPacket{}, false
}

func addrOf(b []byte) netip.Addr {
	a, _ := netip.AddrFromSlice(b)
	return a
}
