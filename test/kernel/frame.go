package kernel

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Marks of the packets that the test makes. What carries them was forwarded; what does not was made by the
// director or its host.
const (
	ownID        = 0xbeef  // IPv4's identification
	ownFlowLabel = 0xabcde // IPv6's
	ownHops      = 64
)

// A flow is the two ends of a frame to be sent.
type flow struct {
	source, destination net.HardwareAddr
	from, to            netip.AddrPort
}

// frames makes the frames that are sent of a packet.
func (p *packet) frames(f flow) (frames [][]byte, err error) {
	frame, err := p.frame(f)
	if err == nil && p.options {
		frame = withOptions(frame)
	}
	if err != nil || p.each == 0 {
		return [][]byte{frame}, err
	}

	all := cut(frame, p.each, p.id)
	for _, digit := range p.order {
		if n := int(digit - '0'); n < len(all) {
			frames = append(frames, all[n])
		}
	}

	return frames, nil
}

// frame makes the Ethernet frame of a packet, its checksums right.
func (p *packet) frame(f flow) ([]byte, error) {
	ip := f.header(p.transport())
	if v4, ok := ip.(*layers.IPv4); ok && p.noDF {
		v4.Flags = 0
	}

	buffer := gopacket.NewSerializeBuffer()
	options := gopacket.SerializeOptions{FixLengths: true, ComputeChecksums: true}

	payload := gopacket.Payload(strings.Repeat("x", p.payload))
	var transport gopacket.SerializableLayer
	switch p.protocol {
	case "sctp":
		var err error
		if payload, err = p.chunks(); err != nil {
			return nil, err
		}

		transport = &layers.SCTP{
			SrcPort:         layers.SCTPPort(f.from.Port()),
			DstPort:         layers.SCTPPort(f.to.Port()),
			VerificationTag: 0x12345678,
		}

	case "udp":
		udp := &layers.UDP{SrcPort: layers.UDPPort(f.from.Port()), DstPort: layers.UDPPort(f.to.Port())}
		if err := udp.SetNetworkLayerForChecksum(ip.(gopacket.NetworkLayer)); err != nil {
			return nil, err
		}
		transport = udp

	default:
		tcp := p.segment(f)
		if err := tcp.SetNetworkLayerForChecksum(ip.(gopacket.NetworkLayer)); err != nil {
			return nil, err
		}
		transport = tcp
	}

	if err := gopacket.SerializeLayers(buffer, options, ip, transport, payload); err != nil {
		return nil, fmt.Errorf("make a frame: %w", err)
	}

	return append(f.ethernet(), buffer.Bytes()...), nil
}

// withOptions returns the frame with IPv4's options, or with three extension headers of IPv6. The options are those for
// experiments (RFC 4727), which Linux neither refuses nor fills in.
func withOptions(frame []byte) []byte {
	if isIPv6(frame) {
		const hopByHop, routing, destination = 0, 43, 60
		header := slices.Clone(frame[:ethernetSize+ipv6Size])
		chain := []byte{
			routing, 0, 0x1e, 4, 1, 2, 3, 4,
			destination, 0, 0, 0, 0, 0, 0, 0,
			header[ethernetSize+6], 0, 0x1e, 4, 5, 6, 7, 8,
		}

		header[ethernetSize+6] = hopByHop
		return withData(header, append(chain, frame[len(header):]...))
	}

	options := []byte{1, 0x9e, 6, 1, 2, 3, 4, 0}
	header := slices.Concat(frame[:ethernetSize+ipv4Size], options)
	header[ethernetSize] += byte(len(options) / 4)
	return withData(header, frame[ethernetSize+ipv4Size:])
}

func (p *packet) transport() lvs.Protocol {
	return map[string]lvs.Protocol{"tcp": lvs.TCP, "udp": lvs.UDP, "sctp": lvs.SCTP}[p.protocol]
}

func (p *packet) segment(f flow) *layers.TCP {
	has := func(flag string) bool { return strings.Contains(p.flags, flag) }
	return &layers.TCP{
		SrcPort: layers.TCPPort(f.from.Port()),
		DstPort: layers.TCPPort(f.to.Port()),
		Seq:     0x12345678,
		Ack:     0x9abcdef0,
		Window:  0x1234,
		SYN:     has("S"),
		FIN:     has("F"),
		RST:     has("R"),
		ACK:     has("A"),
		PSH:     has("P"),
		URG:     has("U"),
	}
}

// ethernet is the frame's header. By hand, as gopacket pads what is short, and ip_vs cuts that off again.
func (f flow) ethernet() []byte {
	kind := []byte{0x08, 0x00}
	if f.from.Addr().Is6() {
		kind = []byte{0x86, 0xdd}
	}
	return slices.Concat(f.destination, f.source, kind)
}

func (f flow) header(protocol lvs.Protocol) gopacket.SerializableLayer {
	next := layers.IPProtocol(protocol)
	if f.from.Addr().Is4() {
		return &layers.IPv4{
			Version:  4,
			TOS:      0x28,
			Id:       ownID,
			Flags:    layers.IPv4DontFragment,
			TTL:      ownHops,
			Protocol: next,
			SrcIP:    f.from.Addr().AsSlice(),
			DstIP:    f.to.Addr().AsSlice(),
		}
	}

	return &layers.IPv6{
		Version:      6,
		TrafficClass: 0x28,
		FlowLabel:    ownFlowLabel,
		NextHeader:   next,
		HopLimit:     ownHops,
		SrcIP:        f.from.Addr().AsSlice(),
		DstIP:        f.to.Addr().AsSlice(),
	}
}
