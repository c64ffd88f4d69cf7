package probe

import (
	"bytes"
	"context"
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/gopacket/gopacket/layers"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A SYN is the first packet of a TCP connection. The handshake is never finished, so the server's program sees nothing.
type SYN struct {
	Link    int // the index of the outgoing interface
	NextHop MAC
	From    netip.Addr // an address of this host, or Stranger
	To      netip.AddrPort
	ToVIP   bool
	Ping    bool   // send an ICMP echo request instead; its reply counts as Accepted
	Returns bool   // with Ping: To is this host too, and the request itself counts as Accepted when it comes back
	Tunnel  Tunnel // the zero value: none
}

// A Tunnel is the outer header of a SYN.
type Tunnel struct {
	From, To netip.Addr
	Type     lvs.TunnelType
	Port     uint16 // of GUE
	Flags    lvs.TunnelFlags
}

// An Outcome says how a SYN was answered.
type Outcome int

// The values of Outcome.
const (
	NotSent  Outcome = iota
	Silent           // no answer
	Accepted         // SYN-ACK
	Refused          // RST
	NoTunnel         // an ICMP error from the server: it can't unpack the tunnel
	Diverted         // another machine has answered a ping that should have come back
)

// An Answer is the result of a SYN.
type Answer struct {
	Outcome Outcome
	Link    int   // the index of the interface that it arrived on
	From    MAC   // the frame's sender
	Hops    uint8 // its TTL or hop limit
}

const synTimeout = 400 * time.Millisecond // for each attempt

// The sequence number of each SYN has Mark in the bits of MarkMask. A real server refuses such a
// SYN even on a quiet port, so a closed port differs from a missing VIP. One client in a million
// has the mark by chance.
const (
	Mark     = 0xd0c70
	MarkMask = 1<<markBits - 1
	markBits = 20
)

// Knock sends each SYN up to three times, and returns the answers. It resets each connection that a server accepts.
func (s *Session) Knock(ctx context.Context, syns []SYN) map[SYN]Answer {
	answers := map[SYN]Answer{}
	for some := range slices.Chunk(syns, 1<<(32-markBits)) { // as many as there are sequence numbers with the mark
		maps.Copy(answers, s.knock(ctx, some))
	}
	return answers
}

func (s *Session) knock(ctx context.Context, syns []SYN) map[SYN]Answer {
	answers := map[SYN]Answer{}
	open := map[uint32]SYN{} // by sequence number
	first := rand.Uint32()
	for i, p := range syns {
		if _, repeated := answers[p]; !repeated {
			answers[p] = Answer{}
			open[(first+uint32(i))<<markBits|Mark] = p
		}
	}

	muted := map[[2]netip.AddrPort]bool{}
	for p := range answers {
		if ends := [2]netip.AddrPort{netip.AddrPortFrom(p.From, s.port), p.To}; p.ToVIP && !muted[ends] {
			muted[ends] = true
			if fd, err := mute(ends[0], ends[1]); err == nil { // the probe works without it
				defer unix.Close(fd)
			}
		}
	}

	handle := func(f frame) {
		p, ok := parseIP(f.data)
		if !ok {
			return
		}

		if seq, outcome := s.match(p, open); outcome != NotSent {
			if outcome == Accepted && !open[seq].Ping { // if this gets lost, the server's half-open connection times out
				_ = s.send(open[seq].frame(&layers.TCP{SrcPort: layers.TCPPort(s.port), Seq: seq + 1, RST: true}))
			}
			answers[open[seq]] = Answer{outcome, f.link, f.peer, p.hops}
			delete(open, seq)
		}
	}

	for range attempts {
		for seq, p := range open {
			if s.send(p.frame(&layers.TCP{SrcPort: layers.TCPPort(s.port), Seq: seq, SYN: true, Window: 0xffff})) == nil {
				answers[p] = Answer{Outcome: Silent}
			}
			s.drain(handle)
		}

		s.receive(ctx, synTimeout, handle, func() bool { return len(open) == 0 })
	}

	return answers
}

// match returns the sequence number of the open SYN that a packet answers, and how; or NotSent if there is none.
func (s *Session) match(p ipPacket, open map[uint32]SYN) (uint32, Outcome) {
	const tcpHeader, flagsAt, syn, rst, ack = 20, 13, 0x02, 0x04, 0x10
	if p.protocol != unix.IPPROTO_TCP {
		return s.matchICMP(p, open)
	}
	if len(p.payload) < tcpHeader {
		return 0, NotSent
	}

	seq := binary.BigEndian.Uint32(p.payload[8:]) - 1
	sent, ok := open[seq]
	if ok && sent.To == netip.AddrPortFrom(p.from, binary.BigEndian.Uint16(p.payload)) {
		switch p.payload[flagsAt] & (syn | rst | ack) {
		case syn | ack:
			return seq, Accepted
		case rst | ack:
			return seq, Refused
		}
	}

	return 0, NotSent
}

// matchICMP is match for echoes, and for the errors with which a server rejects a tunnel's protocol or port.
func (s *Session) matchICMP(p ipPacket, open map[uint32]SYN) (uint32, Outcome) {
	const icmpHeader = 8
	if len(p.payload) >= icmpHeader+4 {
		seq := binary.BigEndian.Uint32(p.payload[icmpHeader:])
		sent := open[seq]
		switch replied := sent.Ping && isEchoReply(p.protocol, p.payload[0]) && sent.To.Addr() == p.from; {
		case replied && sent.Returns:
			return seq, Diverted
		case replied, sent.Returns && isEchoRequest(p.protocol, p.payload[0]) && sent.To.Addr() == p.to:
			return seq, Accepted
		}
	}

	if len(p.payload) < icmpHeader || !rejectsTunnel(p.protocol, p.payload[0], p.payload[1]) {
		return 0, NotSent
	}

	for seq, sent := range open {
		if sent.Tunnel.To != p.from {
			continue
		}

		start := binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(nil, s.port), sent.To.Port())
		if bytes.Contains(p.payload[icmpHeader:], binary.BigEndian.AppendUint32(start, seq)) { // the quoted TCP header
			return seq, NoTunnel
		}
	}

	return 0, NotSent
}

func isEchoRequest(protocol, kind uint8) bool {
	return protocol == unix.IPPROTO_ICMP && kind == layers.ICMPv4TypeEchoRequest ||
		protocol == unix.IPPROTO_ICMPV6 && kind == layers.ICMPv6TypeEchoRequest
}

func isEchoReply(protocol, kind uint8) bool {
	return protocol == unix.IPPROTO_ICMP && kind == layers.ICMPv4TypeEchoReply ||
		protocol == unix.IPPROTO_ICMPV6 && kind == layers.ICMPv6TypeEchoReply
}

func rejectsTunnel(protocol, kind, code uint8) bool {
	if protocol == unix.IPPROTO_ICMP {
		return kind == layers.ICMPv4TypeDestinationUnreachable &&
			(code == layers.ICMPv4CodeProtocol || code == layers.ICMPv4CodePort)
	}

	unknownProtocol := kind == layers.ICMPv6TypeParameterProblem && code == layers.ICMPv6CodeUnrecognizedNextHeader
	closedPort := kind == layers.ICMPv6TypeDestinationUnreachable && code == layers.ICMPv6CodePortUnreachable
	return unknownProtocol || closedPort
}
