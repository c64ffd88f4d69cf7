package datapath

import (
	"net"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestLocalClientHasAlias: a DR server has the VIP too, so it must get a request from the VIP with another source.
func TestLocalClientHasAlias(t *testing.T) {
	const lo, aliasPort = 1, clientPort - 32256
	r := newRig(t, 4096)
	r.tc = r.borrowed.programsAtTC(t)
	r.table.network = new(nexthop.Resolver)

	none := net.HardwareAddr{0, 0, 0, 0, 0, 0}
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		r.addService(f.service(p, routePort), f.destination(routePort, lvs.DirectRoute, 1))
		request := f.request(p, routePort)
		alias := netip.AddrPortFrom(f.host(1), aliasPort)
		request.from = netip.AddrPortFrom(f.vip, clientPort)
		request.destination = none
		r.wants("the request", lo, request.frame(t), xdpRedirect, f.toServer(request, lvs.DirectRoute).snat(alias).frame(t))

		reply := f.reply(p)
		reply.from = request.to
		reply.to = alias
		delivered := reply.dnat(request.from)
		delivered.source = none
		delivered.destination = none
		r.wants("the reply", r.back, reply.frame(t), xdpRedirect, delivered.frame(t))
		must.NoError(t, deleteAll(r.objects.Askers))
		r.wants("the reply after many other requests", r.back, reply.frame(t), xdpRedirect, delivered.frame(t))

		reply.to = netip.AddrPortFrom(f.host(1), aliasPort+1)
		r.passes("another port", r.back, reply.frame(t))
		reply.to = netip.AddrPortFrom(f.host(9), aliasPort)
		r.passes("another address", r.back, reply.frame(t))
	})
}

// TestLocalClientGetsFragments: each fragment of a NAT server's reply reaches a client that has
// asked from a loopback address.
func TestLocalClientGetsFragments(t *testing.T) {
	const lo, aliasPort = 1, clientPort - 32256
	r := newRig(t, 4096)
	f := families[0]
	r.tc = r.borrowed.programsAtTC(t)
	r.table.network = new(nexthop.Resolver)
	none := net.HardwareAddr{0, 0, 0, 0, 0, 0}
	r.addService(f.service(lvs.UDP, masqPort), f.destination(serverPort, lvs.Masquerade, 1))
	request := f.request(lvs.UDP, masqPort)
	request.from = netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), clientPort)
	request.destination = none
	r.receive(lo, request.frame(t))

	reply := f.reply(lvs.UDP)
	reply.to = netip.AddrPortFrom(f.host(1), aliasPort)
	reply.payload = make([]byte, 2000)
	delivered := reply.dnat(request.from).snat(request.to)
	delivered.source = none
	delivered.destination = none
	want := delivered.fragments(t, 1000)
	for i, frame := range reply.fragments(t, 1000) {
		r.wants("a fragment", r.back, frame, xdpRedirect, want[i])
	}
}
