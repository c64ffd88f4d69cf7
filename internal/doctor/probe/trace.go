package probe

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/gopacket/gopacket/layers"
	"golang.org/x/sys/unix"
)

// A Trace is an echo request that shows where a router sends an address's packets. It lives for two
// hops, so the next router reports it. It matches no service, so no director counts it.
type Trace struct {
	Link     int // the index of the outgoing interface
	Router   MAC
	From, To netip.Addr // From is an address of this host
}

// A Fate says what became of a Trace. The zero value means that nothing came back.
type Fate struct {
	Arrived     bool       // it came back to this host, or another host with the address answered
	Unreachable bool       // the router has no route, or found no host on its link
	ExpiredAt   netip.Addr // the router after it
}

// traceWaits are the waits after each attempt. The first outlasts a router's wait for an answer to ARP or NDP, and
// Linux's rate limit for ICMP errors. An earlier repeat would cause a redirect, which uses up that limit.
var traceWaits = []time.Duration{3500 * time.Millisecond, 500 * time.Millisecond}

// Trace sends each trace up to twice, and returns their fates. One that could not be sent is missing.
func (s *Session) Trace(ctx context.Context, traces []Trace) map[Trace]Fate {
	fates := map[Trace]Fate{}
	open := map[uint32]Trace{} // by the echo's identifier and sequence number
	handle := func(f frame) {
		if number, fate := fateIn(f.data, open); fate != (Fate{}) {
			fates[open[number]] = fate
			delete(open, number)
		}
	}

	first := rand.Uint32()
	for i, t := range traces {
		open[first+uint32(i)] = t
	}

	for _, wait := range traceWaits {
		for number, t := range open {
			if s.send(t.frame(number)) == nil {
				fates[t] = Fate{}
			}
			s.drain(handle)
		}

		s.receive(ctx, wait, handle, func() bool { return len(open) == 0 })
	}

	return fates
}

func (t Trace) frame(number uint32) frame {
	const hops = 2
	id, seq := uint16(number>>16), uint16(number)
	if t.To.Is4() {
		ip := &layers.IPv4{
			Version:  4,
			TTL:      hops,
			Protocol: layers.IPProtocolICMPv4,
			SrcIP:    t.From.AsSlice(),
			DstIP:    t.To.AsSlice(),
		}

		echo := &layers.ICMPv4{TypeCode: layers.CreateICMPv4TypeCode(layers.ICMPv4TypeEchoRequest, 0), Id: id, Seq: seq}
		return frame{t.Link, t.Router, unix.ETH_P_IP, serialize(ip, echo)}
	}

	ip := &layers.IPv6{
		Version:    6,
		HopLimit:   hops,
		NextHeader: layers.IPProtocolICMPv6,
		SrcIP:      t.From.AsSlice(),
		DstIP:      t.To.AsSlice(),
	}

	echo := &layers.ICMPv6{TypeCode: layers.CreateICMPv6TypeCode(layers.ICMPv6TypeEchoRequest, 0)}
	_ = echo.SetNetworkLayerForChecksum(ip) // fails only for a layer that is not IP
	return frame{t.Link, t.Router, unix.ETH_P_IPV6, serialize(ip, echo, &layers.ICMPv6Echo{Identifier: id, SeqNumber: seq})}
}

// fateIn returns the number of the open trace that a packet is about, and its fate; or the zero Fate if there is none.
func fateIn(data []byte, open map[uint32]Trace) (uint32, Fate) {
	const icmpHeader = 8
	p, ok := parseIP(data)
	if !ok || len(p.payload) < icmpHeader {
		return 0, Fate{}
	}

	fate := fateOf(p)
	echo := p
	if !fate.Arrived { // an error quotes the request
		echo, ok = parseIP(p.payload[icmpHeader:])
		if !ok || len(echo.payload) < icmpHeader {
			return 0, Fate{}
		}
	}

	number := binary.BigEndian.Uint32(echo.payload[4:])
	if to := open[number].To; to != echo.to && to != echo.from {
		return 0, Fate{}
	}

	return number, fate
}

// fateOf returns what an ICMP message means for a trace (RFC 792; RFC 4443). A filter's error says
// nothing about routes.
func fateOf(p ipPacket) Fate {
	const v4, v6 = unix.IPPROTO_ICMP, unix.IPPROTO_ICMPV6
	switch [3]uint8{p.protocol, p.payload[0], p.payload[1]} {
	case [3]uint8{v4, layers.ICMPv4TypeEchoRequest}, [3]uint8{v4, layers.ICMPv4TypeEchoReply},
		[3]uint8{v6, layers.ICMPv6TypeEchoRequest}, [3]uint8{v6, layers.ICMPv6TypeEchoReply}:
		return Fate{Arrived: true}
	case [3]uint8{v4, layers.ICMPv4TypeDestinationUnreachable, layers.ICMPv4CodeNet},
		[3]uint8{v4, layers.ICMPv4TypeDestinationUnreachable, layers.ICMPv4CodeHost},
		[3]uint8{v6, layers.ICMPv6TypeDestinationUnreachable, layers.ICMPv6CodeNoRouteToDst},
		[3]uint8{v6, layers.ICMPv6TypeDestinationUnreachable, layers.ICMPv6CodeAddressUnreachable}:
		return Fate{Unreachable: true}
	case [3]uint8{v4, layers.ICMPv4TypeTimeExceeded}, [3]uint8{v6, layers.ICMPv6TypeTimeExceeded}:
		return Fate{ExpiredAt: p.from}
	}

	return Fate{}
}
