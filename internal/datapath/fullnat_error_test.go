package datapath

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

// fromOutside returns an error of the clients' router about a reply, and the same error as the server must get it.
func (f fullNATFlow) fromOutside(t *testing.T, kind, becomes icmpError, quote int) (in, want icmpError) {
	in, want = kind, becomes
	in.source = routerMAC
	in.destination = frontMAC
	in.hops = 65
	in.from = f.front.router
	in.to = f.front.vip
	want.source = backMAC
	want.destination = serverMAC(2)
	want.hops = 64
	want.from = f.reply.to.Addr()
	want.to = f.back.server

	sent := f.reply.sent(nil, nil)
	if f.is64() {
		sent.number -= 0xbeef // IPv6 has not kept the identification
	}

	in.quote = f.front.quoteOf(t, f.toClient(f.reply), quote)
	want.quote = f.requote(t, in.quote[f.front.header:], f.back, sent)
	return in, want
}

// fromInside returns an error of a router on the servers' side about a request, and the same error
// as the client must get it.
func (f fullNATFlow) fromInside(t *testing.T, kind, becomes icmpError, quote int) (in, want icmpError) {
	in, want = kind, becomes
	in.source = serverMAC(250)
	in.destination = backMAC
	in.hops = 65
	in.from = f.back.backRouter
	in.to = f.reply.to.Addr()
	want.source = frontMAC
	want.destination = routerMAC
	want.hops = 64
	want.from = f.front.vip
	want.to = f.front.client

	sent := f.request.sent(nil, nil)
	sent.fromIPv4 = f.is64()
	in.quote = f.back.quoteOf(t, f.toServer(f.request), quote)
	want.quote = f.requote(t, in.quote[f.back.header:], f.front, sent)

	return in, want
}

// requote returns the IP header and ports of sent, followed by the rest of the quoted transport.
// NAT64 keeps 64 bits of it.
func (f fullNATFlow) requote(t *testing.T, transport []byte, side family, sent ipPacket) []byte {
	if f.is64() {
		transport = transport[:8]
	}
	return append(side.quoteOf(t, sent, 4), transport[4:]...)
}

// TestFullNATErrors: an ICMP error reaches the sender of the packet that it quotes, in the terms
// that this sender knows.
func TestFullNATErrors(t *testing.T) {
	r := newFullNATScene(t)
	r.eachFullNAT(t, func(t *testing.T, f fullNATFlow) {
		for _, q := range quotes {
			r.counted(map[string]uint64{"forward icmp": 2}, func() {
				in, want := f.fromOutside(t, f.front.unreachable, f.back.unreachable, q.bytes)
				r.wants("from outside, "+q.name, r.front, in.frame(t), xdpRedirect, want.frame(t))
				in, want = f.fromInside(t, f.back.unreachable, f.front.unreachable, q.bytes)
				r.wants("from inside, "+q.name, r.back, in.frame(t), xdpRedirect, want.frame(t))
			})
		}
	})
}

// TestNAT64Errors: types, codes and MTUs are translated as in RFC 7915, Sections 4.2 and 5.2. Others are dropped.
func TestNAT64Errors(t *testing.T) {
	r := newFullNATScene(t)
	f := r.openFullNAT(nat64Pool, lvs.TCP, clientPort)

	type kind = struct {
		kind, code uint8
		mtu        uint16
	}

	translates := func(port int, rows map[kind]kind, build func(*testing.T, icmpError, icmpError, int) (in, want icmpError)) {
		for from, to := range rows {
			in, want := build(t, icmpError{kind: from.kind, code: from.code, mtu: from.mtu},
				icmpError{kind: to.kind, code: to.code, mtu: to.mtu}, 8)
			if to == (kind{}) {
				r.counted(map[string]uint64{"drop nat64": 1}, func() { r.drops(fmt.Sprint(from), port, in.frame(t)) })
			} else {
				r.wants(fmt.Sprint(from), port, in.frame(t), xdpRedirect, want.frame(t))
			}
		}
	}

	translates(r.back, map[kind]kind{
		{3, 0, 0}: {1, 0, 0}, {3, 1, 0}: {1, 0, 0}, {3, 2, 0}: {4, 1, 6}, {3, 10, 0}: {1, 1, 0}, {3, 13, 0}: {1, 1, 0},
		{3, 4, 1400}: {2, 0, 1420}, {3, 4, 576}: {2, 0, 1280}, {3, 4, 0}: {2, 0, 1280}, {11, 1, 0}: {3, 1, 0},
		{3, 14, 0}: {}, {3, 200, 0}: {}, {4, 0, 0}: {}, {12, 0, 0}: {},
	}, f.fromInside)

	translates(r.front, map[kind]kind{
		{1, 0, 0}: {3, 1, 0}, {1, 1, 0}: {3, 10, 0}, {1, 3, 0}: {3, 1, 0}, {4, 1, 6}: {3, 2, 0},
		{2, 0, 1400}: {3, 4, 1380}, {2, 0, 100}: {3, 4, 1260}, {3, 0, 0}: {11, 0, 0},
		{1, 5, 0}: {}, {4, 0, 0}: {},
	}, f.fromOutside)

	short, _ := f.fromInside(t, f.back.unreachable, icmpError{}, 8)
	short.quote = short.quote[:f.back.header+4]
	r.counted(map[string]uint64{"drop nat64": 1}, func() { r.drops("only the ports quoted", r.back, short.frame(t)) })
}

// TestErrorAboutFragment: a server learns the path MTU from an IPv6 router that quotes the first
// fragment of its datagram.
func TestErrorAboutFragment(t *testing.T) {
	r := newFullNATScene(t)
	for _, p := range fullNATPools[1:] {
		f := r.openFullNAT(p, lvs.UDP, clientPort)
		f.reply.payload = pattern(300)
		quoted := func(s ipPacket, headers int) []byte { return s.fragments(t, cuts...)[0][ethernetHeader:][:headers+8] }
		tooBig := p.front.tooBig
		becomes := p.back.tooBig
		headers := 48

		tooBig.mtu = 1300
		becomes.mtu = 1300
		sent := f.reply.sent(backMAC, backMAC)
		if p.is64() {
			becomes.mtu = 1300 - 28
			headers = 20
			sent.number -= 0xbeef
		}

		in, want := f.fromOutside(t, tooBig, becomes, 8)
		in.quote = quoted(f.toClient(f.reply), 48)
		want.quote = append(quoted(sent, headers)[:headers+4], in.quote[48+4:]...)
		r.wants(p.name, r.front, in.frame(t), xdpRedirect, want.frame(t))
	}
}
