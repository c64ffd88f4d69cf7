package datapath

import (
	"net/netip"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestOptionsByRouteAndNAT: a packet keeps its IP options or extension headers, as in ip_vs.
func TestOptionsByRouteAndNAT(t *testing.T) {
	r := newScene(t)
	r.addService(families[0].service(lvs.SCTP, masqPort), families[0].destination(serverPort, lvs.Masquerade, 1))

	r.eachOptions(t, func(t *testing.T, f family, p lvs.Protocol, o ipOptions) {
		for forwarding, port := range forwardings {
			in := f.request(p, port).with(o)
			for _, in.flags = range []string{"S", "A"} {
				r.wants(forwarding.String(), r.front, in.frame(t), xdpRedirect, f.toServer(in, forwarding).frame(t))
			}
		}

		reply := f.reply(p).with(o)
		r.wants("reply", r.back, reply.frame(t), xdpRedirect, f.toClient(reply).frame(t))
		r.passes("no service", r.front, f.request(p, sshPort).with(o).frame(t))
	})

	in := families[0].request(lvs.SCTP, masqPort).with(longOptions)
	r.wants("SCTP", r.front, in.frame(t), xdpRedirect, families[0].toServer(in, lvs.Masquerade).frame(t))
}

// TestOptionsByFullNAT: NAT64 leaves them out (RFC 7915, Sections 4.1 and 5.1), and FULLNAT keeps them.
func TestOptionsByFullNAT(t *testing.T) {
	r := newFullNATScene(t)
	r.eachFullNAT(t, func(t *testing.T, f fullNATFlow) {
		for _, o := range []ipOptions{shortOptions, longOptions} {
			request, reply := f.request.with(o), f.reply.with(o)
			r.wantsAtServer(t, o.name, f, request)
			r.wantsAtClient(t, o.name, f, reply)

			request.payload = pattern(300)
			reply.payload = pattern(300)
			r.eachFragment(t, o.name, r.front, request, f.toServer(request))
			r.eachFragment(t, o.name, r.back, reply, f.toClient(reply))
		}
	})
}

// TestOptionsInTunnels: maskTunnel checks the tunnel's checksum, which covers the options.
func TestOptionsInTunnels(t *testing.T) {
	r := newTunnelScene(t)
	r.eachTunnel(t, func(t *testing.T, p tunnelPool) {
		for _, protocol := range protocols {
			in := p.inner.request(protocol, p.port).with(longOptions)
			verdict, out := r.receive(r.front, in.frame(t))
			if verdict != xdpRedirect {
				t.Fatalf("verdict %d (outcomes %v)", verdict, r.outcomes())
			}

			inner := maskTunnel(t, out)[ethernetHeader+p.overhead():]
			sameBytes(t, protocol.String(), in.sent(nil, nil).packet(t), inner)
		}
	})
}

func TestOptionsInFragments(t *testing.T) {
	r := newScene(t)
	r.eachOptions(t, func(t *testing.T, f family, p lvs.Protocol, o ipOptions) {
		in := f.datagram(p, masqPort).with(o)
		r.eachFragment(t, "request", r.front, in, f.toServer(in, lvs.Masquerade))
	})

	// Destination options may follow the fragment header. Then the later fragments don't name the protocol.
	f := families[1]
	fragments := func(s ipPacket) [][]byte {
		data := append(experiment(unix.IPPROTO_DSTOPTS, 16).before(unix.IPPROTO_UDP), s.transport(t)...)
		s.protocol = unix.IPPROTO_DSTOPTS
		return [][]byte{s.fragment(t, data[:64], 0, true), s.fragment(t, data[64:], 64, false)}
	}
	in := f.otherClient(lvs.UDP, masqPort)
	want := fragments(f.toServer(in, lvs.Masquerade))
	for i, frame := range fragments(in) {
		r.wants("options after the fragment header", r.front, frame, xdpRedirect, want[i])
	}
}

// TestOptionsAreGuarded: options take no packet past the access rules or the limit.
func TestOptionsAreGuarded(t *testing.T) {
	r := newScene(t)
	r.eachOptions(t, func(t *testing.T, f family, p lvs.Protocol, o ipOptions) {
		known := f.request(p, routePort).with(o)
		fresh := f.otherClient(p, routePort).with(o)
		must.NoError(t, r.table.setAccessRules(nil))
		r.receive(r.front, known.frame(t))

		clients := netip.PrefixFrom(f.client, f.client.BitLen()-8).Masked()
		rule := lvs.AccessRule{Deny: true, Source: clients, VIP: f.vip, Protocol: p, Port: routePort}
		must.NoError(t, r.table.setAccessRules([]lvs.AccessRule{rule}))
		r.counted(map[string]uint64{"drop access": 3}, func() {
			r.drops("a known connection", r.front, known.frame(t))
			r.drops("a new one", r.front, fresh.frame(t))
			r.drops("a first fragment", r.front, fresh.fragments(t, 32)[0])
		})
	})

	must.NoError(t, r.table.setAccessRules(nil))
	must.NoError(t, r.table.SetAccessLimit(lvs.AccessLimit{Rate: 1, Burst: 1}))
	for _, f := range families {
		r.counted(map[string]uint64{"forward route": 1, "drop limit": 2}, func() {
			for port := range uint16(3) {
				in := f.request(lvs.TCP, routePort).snat(netip.AddrPortFrom(f.client, 2000+port))
				r.receive(r.front, in.with(shortOptions).frame(t))
			}
		})
	}
}

// TestOptionsRefused: a packet that can't be balanced must not reach the host's sockets on a VIP. For other
// addresses, the host decides.
func TestOptionsRefused(t *testing.T) {
	r := newScene(t)
	v4 := families[0].request(lvs.TCP, routePort)
	v6 := families[1].request(lvs.TCP, routePort)
	padding := experiment(unix.IPPROTO_DSTOPTS, 8)
	atomic := extensionHeader{unix.IPPROTO_FRAGMENT, make([]byte, 6)}

	for name, in := range map[string]ipPacket{
		"loose source route":   v4.with(ipOptions{v4: []byte{1, 0x83, 7, 8, 203, 0, 113, 1}}),
		"strict source route":  v4.with(ipOptions{v4: []byte{0x89, 7, 8, 203, 0, 113, 1, 0}}),
		"option of no length":  v4.with(ipOptions{v4: []byte{7, 0, 0, 0}}),
		"option too long":      v4.with(ipOptions{v4: []byte{7, 5, 4, 0}}),
		"segments left":        v6.with(ipOptions{v6: []extensionHeader{routingHeader(1)}}),
		"two fragment headers": v6.with(ipOptions{v6: []extensionHeader{atomic, atomic}}),
		"41 headers":           v6.with(ipOptions{v6: slices.Repeat([]extensionHeader{padding}, 41)}),
		"2,048 bytes":          v6.with(ipOptions{v6: []extensionHeader{{unix.IPPROTO_DSTOPTS, make([]byte, 2046)}}}),
	} {
		r.counted(map[string]uint64{"drop options": 1, "pass protocol": 1}, func() {
			r.drops(name, r.front, in.frame(t))
			elsewhere := in.dnat(netip.AddrPortFrom(in.to.Addr().Next(), routePort))
			r.passes(name+", for no VIP", r.front, elsewhere.frame(t))
		})
	}

	// The host would find the ports in the next fragment.
	v6.protocol = unix.IPPROTO_DSTOPTS
	cutOff := v6.fragment(t, experiment(unix.IPPROTO_DSTOPTS, 16).before(unix.IPPROTO_TCP)[:8], 0, true)
	r.counted(map[string]uint64{"drop options": 1}, func() { r.drops("headers cut off", r.front, cutOff) })

	must.NoError(t, r.table.SetVIPs([]VIP{{Addr: v6.to.Addr(), Standby: true}}))
	r.passes("on standby", r.front, cutOff)
}

// TestOptionsAnswered: an ICMP error quotes the packet without its options, so that the ports fit.
func TestOptionsAnswered(t *testing.T) {
	r := newScene(t)
	r.eachOptions(t, func(t *testing.T, f family, p lvs.Protocol, o ipOptions) {
		in := f.request(p, emptyPort)
		r.wants("no server", r.front, in.with(o).frame(t), xdpRedirect, f.answer(t, in, f.unreachable).frame(t))
	})
}

// TestOptionsInErrors: an ICMP error follows its connection if it has options, or quotes some.
func TestOptionsInErrors(t *testing.T) {
	r := newScene(t)
	r.eachOptions(t, func(t *testing.T, f family, p lvs.Protocol, o ipOptions) {
		r.receive(r.front, f.request(p, masqPort).frame(t))
		reply := f.reply(p).with(o)
		reply.noChecksum = true // an error keeps the quoted one
		sent := f.toClient(reply)

		in := f.unreachable
		in.source = routerMAC
		in.destination = frontMAC
		in.hops = 50
		in.from = f.router
		in.to = f.vip
		in.quote = sent.quote(t)

		want := in.sent(backMAC, serverMAC(2))
		want.to = f.server
		want.quote = sent.snat(reply.from).quote(t)

		r.wants("quoted options", r.front, in.frame(t), xdpRedirect, want.frame(t))
		r.wants("its own too", r.front, o.intoFrame(in.frame(t)), xdpRedirect, o.intoFrame(want.frame(t)))
	})
}

func TestOptionsInNAT64Errors(t *testing.T) {
	r := newFullNATScene(t)
	f := r.openFullNAT(nat64Pool, lvs.TCP, clientPort)

	in, want := f.fromOutside(t, f.front.unreachable, f.back.unreachable, 8)
	in.quote = f.toClient(f.reply).with(longOptions).quote(t)
	r.wants("from outside", r.front, shortOptions.intoFrame(in.frame(t)), xdpRedirect, want.frame(t))

	in, want = f.fromInside(t, f.back.unreachable, f.front.unreachable, 8)
	in.quote = f.toServer(f.request).with(longOptions).quote(t)
	r.wants("from inside", r.back, shortOptions.intoFrame(in.frame(t)), xdpRedirect, want.frame(t))
}

func TestOptionsWithSynProxy(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		c.request = c.request.with(longOptions)
		c.open()
		c.exchange()
	})
}
