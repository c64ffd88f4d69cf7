package realserver

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// The verdicts of an XDP program (enum xdp_action, linux/bpf.h).
const (
	xdpDrop = 1
	xdpPass = 2
)

const (
	guePort        = 6080
	longestPayload = 2048 // of a packet that is reassembled
)

// A family holds the addresses of the VIP, the server, the director and the client.
type family struct {
	name                          string
	vip, server, director, client netip.Addr
}

var (
	v4 = family{"v4", addr("192.0.2.100"), addr("198.51.100.11"), addr("192.0.2.1"), addr("203.0.113.10")}
	v6 = family{"v6", addr("2001:db8:2::100"), addr("2001:db8:3::11"), addr("2001:db8:2::1"), addr("2001:db8:1::10")}

	families = []family{v4, v6}
)

func addr(text string) netip.Addr { return netip.MustParseAddr(text) }

// A rig holds the programs, loaded but not attached. Tests send them packets with BPF_PROG_TEST_RUN.
type rig struct {
	t       testing.TB
	objects serverObjects
	twin    serverObjects // for TC, with counters of its own
}

func newRig(t testing.TB) *rig {
	t.Helper()
	need.Root(t)

	r := &rig{t: t}
	if err := errors.Join(loadServerObjects(&r.objects, nil), loadServerObjects(&r.twin, nil)); err != nil {
		t.Fatalf("load the programs (needs root): %v", err)
	}
	t.Cleanup(func() {
		if err := errors.Join(r.objects.Close(), r.twin.Close()); err != nil {
			t.Error(err)
		}
	})

	r.set(Config{VIPs: []netip.Addr{v4.vip, v6.vip}, Ports: []uint16{guePort}})
	return r
}

func (r *rig) set(cfg Config) {
	r.t.Helper()
	own := []netip.Addr{v4.server, v6.server}
	must.NoError(r.t, errors.Join(fill(&r.objects.serverMaps, cfg, own, limits{}), fill(&r.twin.serverMaps, cfg, own, limits{})))
}

// run takes a frame through an interface at XDP, and checks that one at TC has the same result.
func (r *rig) run(frame []byte) (verdict uint32, out []byte) {
	r.t.Helper()
	verdict, out, err := r.runXDP(frame, len(frame))
	must.NoError(r.t, err)

	if len(frame) >= 14+header6 { // the kernel makes no test packet without a whole IP header
		if verdictTC, outTC := r.runTC(frame, 0); verdictTC != verdict || !bytes.Equal(outTC, out) {
			r.t.Fatalf("%x\nXDP: %d, %x\nTC:  %d, %x", frame, verdict, out, verdictTC, outTC)
		}
	}
	return verdict, out
}

// runXDP runs the XDP program on a frame with that many bytes in its first buffer, and then its
// partner at TC on what passes.
func (r *rig) runXDP(frame []byte, firstBuffer int) (verdict uint32, out []byte, err error) {
	options := ebpf.RunOptions{Data: frame, DataOut: make([]byte, len(frame))}
	if firstBuffer < len(frame) {
		options.Context = [6]uint32{1: uint32(firstBuffer)} // struct xdp_md, with data_end
	}
	verdict, err = r.objects.DroverDecap.Run(&options)
	if err != nil || verdict != xdpPass {
		return verdict, options.DataOut, err
	}

	verdict, out, err = runAtTC(r.objects.DroverDecapRest, options.DataOut, 0)
	if errors.Is(err, unix.EINVAL) && len(options.DataOut) < 14+header6 {
		return xdpPass, options.DataOut, nil // its IP header is not whole
	}
	return verdict, out, err
}

// runTC runs the TC program on a frame, as a GSO packet unless gsoSize is 0.
func (r *rig) runTC(frame []byte, gsoSize uint32) (verdict uint32, out []byte) {
	r.t.Helper()
	verdict, out, err := runAtTC(r.twin.DroverDecapTc, frame, gsoSize)
	must.NoError(r.t, err)
	return verdict, out
}

// runAtTC returns the verdict in XDP's terms.
func runAtTC(program *ebpf.Program, frame []byte, gsoSize uint32) (verdict uint32, out []byte, err error) {
	const next, shot = 1<<32 - 1, 2                                     // TC_ACT_UNSPEC, TC_ACT_SHOT
	skb := binary.NativeEndian.AppendUint32(make([]byte, 176), gsoSize) // struct __sk_buff, up to gso_size
	options := ebpf.RunOptions{Data: frame, DataOut: make([]byte, len(frame)+longestPayload), Context: skb}

	verdict, err = program.Run(&options)
	return map[uint32]uint32{next: xdpPass, shot: xdpDrop}[verdict], options.DataOut, err
}

// counted returns the counters that are not zero.
func (r *rig) counted() map[string]uint64 {
	r.t.Helper()

	all, err := readCounters(&r.objects.serverMaps)
	must.NoError(r.t, err)

	counted := map[string]uint64{}
	for _, c := range all {
		if c.Value > 0 {
			counted[c.Verdict+" "+c.Name] = c.Value
		}
	}

	return counted
}

var (
	directorMAC = net.HardwareAddr{2, 0, 0, 0, 2, 1}
	serverMAC   = net.HardwareAddr{2, 0, 0, 0, 3, 11}
)

func ethernet(f family) *layers.Ethernet {
	kind := layers.EthernetTypeIPv4
	if f == v6 {
		kind = layers.EthernetTypeIPv6
	}
	return &layers.Ethernet{SrcMAC: directorMAC, DstMAC: serverMAC, EthernetType: kind}
}

// ip is a header of the family; tos has the ECN field in its lowest bits.
func ip(f family, from, to netip.Addr, protocol layers.IPProtocol, tos uint8) gopacket.SerializableLayer {
	if f == v6 {
		return &layers.IPv6{
			Version: 6, TrafficClass: tos, HopLimit: 63, NextHeader: protocol,
			SrcIP: from.AsSlice(), DstIP: to.AsSlice(),
		}
	}

	return &layers.IPv4{
		Version: 4, TOS: tos, TTL: 63, Protocol: protocol, Flags: layers.IPv4DontFragment,
		SrcIP: from.AsSlice(), DstIP: to.AsSlice(),
	}
}

// inner is a client's packet to the VIP, from its IP header on.
func inner(t testing.TB, f family, to netip.Addr, tos uint8, payload int) []byte {
	t.Helper()

	header := ip(f, f.client, to, layers.IPProtocolTCP, tos)
	tcp := &layers.TCP{SrcPort: 40000, DstPort: 80, Seq: 7, PSH: true, ACK: true, Ack: 9, Window: 500}
	must.NoError(t, tcp.SetNetworkLayerForChecksum(header.(gopacket.NetworkLayer)))

	data := make([]byte, payload)
	for i := range data {
		data[i] = byte(i*7 + 3)
	}

	return serialize(t, header, tcp, gopacket.Payload(data))
}

func serialize(t testing.TB, all ...gopacket.SerializableLayer) []byte {
	t.Helper()
	buffer := gopacket.NewSerializeBuffer()
	options := gopacket.SerializeOptions{FixLengths: true, ComputeChecksums: true}
	must.NoError(t, gopacket.SerializeLayers(buffer, options, all...))
	return buffer.Bytes()
}

// A tunnel is a way to wrap an inner packet.
type tunnel struct {
	name     string
	counter  string
	protocol layers.IPProtocol // of the outer packet; 0: by the inner family
	checksum bool              // of UDP or GRE
	remote   bool              // GUE: the inner checksum is left to the receiver
}

var tunnels = []tunnel{
	{"IPIP", "ipip", 0, false, false},
	{"GUE", "gue", layers.IPProtocolUDP, false, false},
	{"GUE with checksum", "gue", layers.IPProtocolUDP, true, false},
	{"GUE with remote checksum", "gue", layers.IPProtocolUDP, true, true},
	{"GRE", "gre", layers.IPProtocolGRE, false, false},
	{"GRE with checksum", "gre", layers.IPProtocolGRE, true, false},
}

// wrap makes the frame that a director would send. inner's family is in; outer's is out.
func (w tunnel) wrap(t testing.TB, out, in family, tos uint8, packet []byte) []byte {
	t.Helper()
	return serialize(t, w.layers(t, out, in, tos, packet)...)
}

func (w tunnel) layers(t testing.TB, out, in family, tos uint8, packet []byte) []gopacket.SerializableLayer {
	t.Helper()

	protocol, next := w.protocol, layers.IPProtocolIPv4
	if in == v6 {
		next = layers.IPProtocolIPv6
	}
	if protocol == 0 {
		protocol = next
	}

	header := ip(out, out.director, out.server, protocol, tos)
	all := []gopacket.SerializableLayer{ethernet(out), header}
	switch protocol {
	case layers.IPProtocolUDP:
		udp := &layers.UDP{SrcPort: 0xc123, DstPort: guePort}
		gue := []byte{0, byte(next), 0, 0}
		if w.remote {
			gue, packet = remoteChecksum(gue, in, packet)
		}

		if w.checksum {
			must.NoError(t, udp.SetNetworkLayerForChecksum(header.(gopacket.NetworkLayer)))
			return append(all, udp, gopacket.Payload(append(gue, packet...)))
		}

		return append(all, plainUDP{udp}, gopacket.Payload(append(gue, packet...)))

	case layers.IPProtocolGRE:
		gre := &layers.GRE{Protocol: ethernet(in).EthernetType, ChecksumPresent: w.checksum}
		all = append(all, gre)
	}

	return append(all, gopacket.Payload(packet))
}

// plainUDP is UDP whose checksum stays 0.
type plainUDP struct{ *layers.UDP }

func (u plainUDP) SerializeTo(b gopacket.SerializeBuffer, options gopacket.SerializeOptions) error {
	options.ComputeChecksums = false
	return u.UDP.SerializeTo(b, options)
}

// remoteChecksum replaces a packet's TCP checksum by the sum of its pseudo header, as a sender with checksum offload
// does. GUE's private option asks the receiver to complete it.
func remoteChecksum(gue []byte, f family, packet []byte) (header, changed []byte) {
	start := 20
	addresses := packet[12:20]
	if f == v6 {
		start = 40
		addresses = packet[8:40]
	}

	const tcpChecksum = 16
	changed = append([]byte{}, packet...)
	length := len(packet) - start
	pseudo := append(append([]byte{}, addresses...), 0, 6, byte(length>>8), byte(length))
	sum := sumOf(pseudo)
	changed[start+tcpChecksum] = byte(sum >> 8)
	changed[start+tcpChecksum+1] = byte(sum)
	gue[0] = 2 // two words
	gue[3] = 1 // private flags

	return append(gue, 0x80, 0, 0, 0, 0, byte(start), 0, byte(start+tcpChecksum)), changed
}

// sumOf is the one's complement sum (RFC 1071).
func sumOf(data []byte) uint16 {
	var sum uint32
	for i := 0; i < len(data); i += 2 {
		sum += uint32(data[i]) << 8
		if i+1 < len(data) {
			sum += uint32(data[i+1])
		}
	}

	for sum > 0xffff {
		sum = sum&0xffff + sum>>16
	}

	return uint16(sum)
}
