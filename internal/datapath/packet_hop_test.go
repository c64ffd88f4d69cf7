package datapath

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestRepliesWithoutNeighbour: the kernel has no neighbour entry for a client on the link. No reply is delayed for
// resolution, because the client has just sent the request.
func TestRepliesWithoutNeighbour(t *testing.T) {
	r := newScene(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		client := f.router.Prev()
		for i := range 20 {
			// One connection goes on, and another begins each time.
			for _, port := range []uint16{clientPort, clientPort + 1 + uint16(i)} {
				request := f.request(p, masqPort)
				reply := f.reply(p)
				request.from = netip.AddrPortFrom(client, port)
				reply.to = netip.AddrPortFrom(client, port)
				if port == clientPort && i > 0 {
					request.flags = "A"
					reply.flags = "A"
				}

				r.wants("request", r.front, request.frame(t), xdpRedirect, f.toServer(request, lvs.Masquerade).frame(t))
				r.wants("reply", r.back, reply.frame(t), xdpRedirect, f.toClient(reply).frame(t))
			}

			r.turn(7000)
		}
	})
}

// TestUnknownGateway: requests come from one router, and the route to the client names another,
// which the kernel has not resolved yet. Replies go to the second.
func TestUnknownGateway(t *testing.T) {
	eachWay(t, func(t *testing.T, r *rig, ends map[string]int) {
		must.NoError(t, writeSettings(map[string]string{ // however slow this machine is
			"net/ipv4/neigh/front/retrans_time_ms": "60000", "net/ipv6/neigh/front/retrans_time_ms": "60000",
		}))
		r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
			must.NoError(t, netlink.NeighDel(&netlink.Neigh{LinkIndex: r.front, IP: f.router.AsSlice()}))
			request := f.request(p, masqPort)
			reply := f.reply(p)
			request.source = otherRouterMAC
			must.NoError(t, unix.Send(ends[frontName], request.frame(t), 0))
			wantFrames(t, ends[backName], f.toServer(request, lvs.Masquerade).frame(t))
			must.NoError(t, unix.Send(ends[backName], reply.frame(t), 0))
			must.Eventually(t, "the kernel asks", func() bool { return isAskedFor(t, r.front, f.router) })
			permanent(t, r.front, f.router.String(), routerMAC)
			wantFrames(t, ends[frontName], f.toClient(reply).frame(t))
			must.NoError(t, unix.Send(ends[backName], reply.frame(t), 0))
			wantFrames(t, ends[frontName], f.toClient(reply).frame(t))
		})
	})
}

// TestUnknownNeighbour: the packet waits in the kernel until the server's MAC is known.
func TestUnknownNeighbour(t *testing.T) {
	eachWay(t, func(t *testing.T, r *rig, ends map[string]int) {
		must.NoError(t, writeSettings(map[string]string{ // however slow this machine is
			"net/ipv4/neigh/back/retrans_time_ms": "60000", "net/ipv6/neigh/back/retrans_time_ms": "60000",
		}))
		r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
			for forwarding, port := range forwardings {
				must.NoError(t, netlink.NeighDel(&netlink.Neigh{LinkIndex: r.back, IP: f.server.AsSlice()}))
				in := f.request(p, port)
				must.NoError(t, unix.Send(ends[frontName], in.frame(t), 0))
				must.Eventually(t, "the kernel asks", func() bool { return isAskedFor(t, r.back, f.server) })
				permanent(t, r.back, f.server.String(), serverMAC(2))
				wantFrames(t, ends[backName], f.toServer(in, forwarding).frame(t))
			}
		})
	})
}

func isAskedFor(t *testing.T, index int, addr netip.Addr) bool {
	t.Helper()
	return hasNeighbour(t, index, addr, unix.NUD_INCOMPLETE)
}

func hasNeighbour(t *testing.T, index int, addr netip.Addr, state int) bool {
	t.Helper()
	all, err := netlink.NeighList(index, netlink.FAMILY_ALL)
	must.NoError(t, err)
	return slices.ContainsFunc(all, func(n netlink.Neigh) bool {
		return n.IP.Equal(addr.AsSlice()) && n.State == state
	})
}

// TestSilentNeighbour: after a second without an answer, packets no longer count as forwarded.
func TestSilentNeighbour(t *testing.T) {
	r := newScene(t)
	for _, f := range families {
		three := func() {
			for range 3 {
				r.receive(r.front, f.request(lvs.UDP, routePort).frame(t))
			}
		}

		forget := func() { must.NoError(t, netlink.NeighDel(&netlink.Neigh{LinkIndex: r.back, IP: f.server.AsSlice()})) }
		forget()
		r.counted(map[string]uint64{"forward route": 3}, three)

		for range 2 {
			r.turn(1000)
			r.counted(map[string]uint64{"answer ask_neighbour": 1, "drop no_neighbour": 2}, three)
		}

		permanent(t, r.back, f.server.String(), serverMAC(2))
		r.counted(map[string]uint64{"forward route": 3}, three)
		forget() // the earlier silence is not held against it
		r.turn(1000)
		r.counted(map[string]uint64{"forward route": 3}, three)
		r.turn(1000) // the MAC that it had is good for three seconds
		r.counted(map[string]uint64{"answer ask_neighbour": 1, "forward route": 2}, three)
		r.turn(2000)
		r.counted(map[string]uint64{"answer ask_neighbour": 1, "drop no_neighbour": 2}, three)
	}
}
