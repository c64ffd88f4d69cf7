package datapath

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// A tcpSegment is a TCP header with its data. Tests compare segments as text, in the manner of tcpdump.
type tcpSegment struct {
	flags    string // a letter each, in this order: S F R A
	seq, ack uint32
	window   uint16
	options  []layers.TCPOption
	data     string
}

func option(kind layers.TCPOptionKind, data ...byte) layers.TCPOption {
	return layers.TCPOption{OptionType: kind, OptionLength: uint8(2 + len(data)), OptionData: data}
}

func numbers(all ...uint32) (data []byte) {
	for _, n := range all {
		data = binary.BigEndian.AppendUint32(data, n)
	}
	return data
}

var (
	nop    = layers.TCPOption{OptionType: layers.TCPOptionKindNop, OptionLength: 1}
	sackOK = option(layers.TCPOptionKindSACKPermitted)
)

func mss(n uint16) layers.TCPOption  { return option(layers.TCPOptionKindMSS, byte(n>>8), byte(n)) }
func wscale(n byte) layers.TCPOption { return option(layers.TCPOptionKindWindowScale, n) }
func sack(edges ...uint32) layers.TCPOption {
	return option(layers.TCPOptionKindSACK, numbers(edges...)...)
}

func stamps(value, echo uint32) layers.TCPOption {
	return option(layers.TCPOptionKindTimestamps, numbers(value, echo)...)
}

func (s tcpSegment) with(options ...layers.TCPOption) tcpSegment {
	s.options = options
	return s
}

// option returns the data of an option, or nil.
func (s tcpSegment) option(kind layers.TCPOptionKind) []byte {
	for _, o := range s.options {
		if o.OptionType == kind {
			return o.OptionData
		}
	}
	return nil
}

// String leaves out the padding, and the options' order.
func (s tcpSegment) String() string {
	var options []string
	for _, o := range s.options {
		if o.OptionType > layers.TCPOptionKindNop {
			options = append(options, fmt.Sprintf("%v %x", o.OptionType, o.OptionData))
		}
	}

	slices.Sort(options)
	return fmt.Sprintf("%s seq %d ack %d win %d [%s] %q",
		s.flags, s.seq, s.ack, s.window, strings.Join(options, ", "), s.data)
}

// in returns the frame of the segment, with the addresses of a packet.
func (s tcpSegment) in(t testing.TB, p ipPacket) []byte {
	t.Helper()

	has := func(flag string) bool { return strings.Contains(s.flags, flag) }
	ip := p.ip(layers.IPProtocolTCP)

	tcp := &layers.TCP{
		SrcPort: layers.TCPPort(p.from.Port()), DstPort: layers.TCPPort(p.to.Port()), Seq: s.seq, Ack: s.ack,
		Window: s.window, Options: s.options, SYN: has("S"), FIN: has("F"), RST: has("R"), ACK: has("A"),
	}

	must.NoError(t, tcp.SetNetworkLayerForChecksum(ip.(gopacket.NetworkLayer)))
	packet := p.options.into(serialized(t, ip, tcp, gopacket.Payload(s.data)))
	return append(ethernet(p.source, p.destination, p.from.Addr()), packet...)
}

// readSegment parses a frame and verifies its checksums. It returns its segment, and a packet with its addresses.
func readSegment(t testing.TB, frame []byte) (tcpSegment, ipPacket) {
	t.Helper()

	parsed := gopacket.NewPacket(frame, layers.LayerTypeEthernet, gopacket.Default)
	tcp, ok := parsed.TransportLayer().(*layers.TCP)
	if !ok {
		t.Fatalf("not TCP: %v", parsed)
	}

	ip := parsed.NetworkLayer()
	from := ip.NetworkFlow().Src().Raw()
	to := ip.NetworkFlow().Dst().Raw()
	segment := slices.Concat(tcp.Contents, tcp.Payload)

	pseudo := slices.Concat(from, to, numbers(uint32(lvs.TCP), uint32(len(segment))))
	summed := slices.Concat(pseudo, segment, make([]byte, len(segment)%2))
	if onesSum(summed) != 0xffff || len(from) == net.IPv4len && onesSum(ip.LayerContents()) != 0xffff {
		t.Errorf("wrong checksum: %v", parsed)
	}

	s := tcpSegment{seq: tcp.Seq, ack: tcp.Ack, window: tcp.Window, options: tcp.Options, data: string(tcp.Payload)}
	for i, set := range []bool{tcp.SYN, tcp.FIN, tcp.RST, tcp.ACK} {
		if set {
			s.flags += "SFRA"[i : i+1]
		}
	}

	source, _ := netip.AddrFromSlice(from)
	destination, _ := netip.AddrFromSlice(to)

	return s, ipPacket{
		destination: frame[:6], source: frame[6:12], protocol: lvs.TCP,
		from: netip.AddrPortFrom(source, uint16(tcp.SrcPort)), to: netip.AddrPortFrom(destination, uint16(tcp.DstPort)),
	}
}

// proxyHeader returns the header of the PROXY protocol, version 2, for a TCP connection.
func proxyHeader(client, vip netip.AddrPort) string {
	kind := byte(0x11)
	if client.Addr().Is6() {
		kind = 0x21
	}
	rest := slices.Concat(client.Addr().AsSlice(), vip.Addr().AsSlice(), numbers(uint32(client.Port())<<16|uint32(vip.Port())))
	return "\r\n\r\n\x00\r\nQUIT\n" + string([]byte{0x21, kind, 0, byte(len(rest))}) + string(rest)
}

func withPort(a netip.AddrPort, port uint16) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr(), port)
}
