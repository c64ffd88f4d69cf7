package datapath

import (
	"net"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestLocalClientHasAlias: a DR server has the VIP too, so it must get a request from the VIP with another source.
func TestLocalClientHasAlias(t *testing.T) {
	const lo, aliasPort = 1, clientPort - 32256
	r := newRig(t, 4096)
	r.tc, r.table.network = r.borrowed.programsAtTC(t), newKernelNetwork()
	none := net.HardwareAddr{0, 0, 0, 0, 0, 0}
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		r.addService(f.service(p, routePort), f.destination(routePort, lvs.DirectRoute, 1))
		request, alias := f.request(p, routePort), netip.AddrPortFrom(f.host(1), aliasPort)
		request.from, request.destination = netip.AddrPortFrom(f.vip, clientPort), none
		r.wants("the request", lo, request.frame(t), xdpRedirect, f.toServer(request, lvs.DirectRoute).snat(alias).frame(t))

		reply := f.reply(p)
		reply.from, reply.to = request.to, alias
		delivered := reply.dnat(request.from)
		delivered.source, delivered.destination = none, none
		r.wants("the reply", r.back, reply.frame(t), xdpRedirect, delivered.frame(t))
		must.NoError(t, deleteAll(r.objects.Askers))
		r.wants("the reply after many other requests", r.back, reply.frame(t), xdpRedirect, delivered.frame(t))

		reply.to = netip.AddrPortFrom(f.host(1), aliasPort+1)
		r.passes("another port", r.back, reply.frame(t))
		reply.to = netip.AddrPortFrom(f.host(9), aliasPort)
		r.passes("another address", r.back, reply.frame(t))
	})
}
