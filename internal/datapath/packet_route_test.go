package datapath

import (
	"bytes"
	"net"
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

var otherRouterMAC = net.HardwareAddr{2, 0, 0, 0, 2, 0xfd}

// routeFrom adds a rule for packets from an address, to a table whose default route is a gateway with otherRouterMAC.
func routeFrom(t *testing.T, from, gateway netip.Addr, index int, narrow func(*netlink.Rule)) {
	t.Helper()

	const table = 100
	permanent(t, index, gateway.String(), otherRouterMAC)
	must.NoError(t, netlink.RouteReplace(&netlink.Route{Table: table, Gw: gateway.AsSlice(), LinkIndex: index}))

	rule := netlink.NewRule()
	rule.Table = table
	rule.Src = netlink.NewIPNet(from.AsSlice())
	narrow(rule)
	must.NoError(t, netlink.RuleAdd(rule))
	t.Cleanup(func() { must.NoError(t, netlink.RuleDel(rule)) })
}

// TestReplyFollowsRules: a NAT reply is routed as it leaves, with the VIP and its port as the source.
func TestReplyFollowsRules(t *testing.T) {
	r := newScene(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		request := f.request(p, masqPort)
		reply := f.reply(p)
		r.wants("request", r.front, request.frame(t), xdpRedirect, f.toServer(request, lvs.Masquerade).frame(t))

		ports := func(source uint16) func(*netlink.Rule) {
			return func(rule *netlink.Rule) {
				rule.IPProto = int(p)
				rule.Sport = netlink.NewRulePortRange(source, source)
				rule.Dport = netlink.NewRulePortRange(clientPort, clientPort)
			}
		}

		for _, row := range []struct {
			name   string
			from   netip.Addr
			narrow func(*netlink.Rule)
			want   net.HardwareAddr
		}{
			{"the VIP", f.vip, func(*netlink.Rule) {}, otherRouterMAC},
			{"another VIP", f.vip.Next(), func(*netlink.Rule) {}, routerMAC},
			{"the VIP's port", f.vip, ports(masqPort), otherRouterMAC},
			{"the server's port", f.vip, ports(serverPort), routerMAC},
		} {
			r.subtest(t, row.name, func(t *testing.T) {
				routeFrom(t, row.from, f.router.Prev(), r.front, row.narrow)
				r.turn(1000)
				want := f.toClient(reply)
				want.destination = row.want
				r.wants("reply", r.back, reply.frame(t), xdpRedirect, want.frame(t))
			})
		}
	})
}

// TestTunnelFollowsRules: a tunnel's packet is routed with its outer source. Direct routing and NAT have no source.
func TestTunnelFollowsRules(t *testing.T) {
	r := newTunnelScene(t)
	for _, p := range tunnelPools()[:4] {
		r.subtest(t, p.name, func(t *testing.T) {
			routeFrom(t, p.outer.director(), p.outer.backRouter, r.back, func(*netlink.Rule) {})
			_, out := r.receive(r.front, p.inner.request(lvs.TCP, p.port).frame(t))
			if !bytes.HasPrefix(out, otherRouterMAC) {
				t.Errorf("the packet goes to %s, want %s", net.HardwareAddr(out[:6]), otherRouterMAC)
			}
		})
	}
}

// TestStaleNeighbour: the kernel learns that a stale neighbour is in use, and so will probe it. The packet that tells
// it arrives like any other.
func TestStaleNeighbour(t *testing.T) {
	eachWay(t, func(t *testing.T, r *rig, ends map[string]int) {
		r.probing = true
		for _, name := range []string{"ipv4/neigh/front", "ipv6/neigh/front", "ipv4/neigh/back", "ipv6/neigh/back"} {
			must.NoError(t, writeSettings(map[string]string{"net/" + name + "/delay_first_probe_time": "600"}))
		}

		r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
			route := f.request(p, routePort)
			masq := f.request(p, masqPort)
			reply := f.reply(p)
			for _, row := range []struct {
				name, arrives, leaves string
				index                 int
				neighbour             netip.Addr
				in, out               ipPacket
			}{
				{"DR", frontName, backName, r.back, f.server, route, f.toServer(route, lvs.DirectRoute)},
				{"NAT", frontName, backName, r.back, f.server, masq, f.toServer(masq, lvs.Masquerade)},
				{"reply", backName, frontName, r.front, f.router, reply, f.toClient(reply)},
			} {
				send := func() {
					must.NoError(t, unix.Send(ends[row.arrives], row.in.frame(t), 0))
					wantFrames(t, ends[row.leaves], row.out.frame(t))
				}

				send()
				must.NoError(t, netlink.NeighSet(&netlink.Neigh{
					LinkIndex: row.index, IP: row.neighbour.AsSlice(), HardwareAddr: row.out.destination, State: unix.NUD_STALE,
				}))
				r.turn(1000)
				send()
				if !hasNeighbour(t, row.index, row.neighbour, unix.NUD_STALE) {
					t.Errorf("%s: a second packet within five seconds went through the kernel", row.name)
				}

				r.turn(4000)
				send()
				if !hasNeighbour(t, row.index, row.neighbour, unix.NUD_DELAY) {
					t.Errorf("%s: the kernel is not about to probe %s", row.name, row.neighbour)
				}

				r.turn(5000)
			}
		})
	})
}

// TestNeighbourWithGroupMAC: a firewall cluster may have a multicast MAC. The packet that goes
// through the kernel arrives there too.
func TestNeighbourWithGroupMAC(t *testing.T) {
	eachWay(t, func(t *testing.T, r *rig, ends map[string]int) {
		r.probing = true
		r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
			in := f.request(p, routePort)
			out := f.toServer(in, lvs.DirectRoute)
			out.destination = net.HardwareAddr{3, 0, 0, 0, 2, 0x11}
			permanent(t, r.back, f.server.String(), out.destination)

			for range 2 {
				r.turn(5000)
				must.NoError(t, unix.Send(ends[frontName], in.frame(t), 0))
				wantFrames(t, ends[backName], out.frame(t))
			}
		})
	})
}
