package datapath

import (
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestStandby: every packet for a VIP on standby passes to the host, until the VIP is active again.
func TestStandby(t *testing.T) {
	r := newScene(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		for forwarding, port := range forwardings {
			request := f.request(p, port)
			forwarded := f.toServer(request, forwarding).frame(t)
			r.wants("before", r.front, request.frame(t), xdpRedirect, forwarded)
			must.NoError(t, r.table.SetStandby(f.vip, true))
			r.passes("a known connection's", r.front, request.frame(t))

			fresh := request
			fresh.from = netip.AddrPortFrom(f.client, clientPort+1)
			r.passes("a first packet", r.front, fresh.frame(t))

			for _, fragment := range fresh.fragments(t, 24) {
				r.passes("a fragment", r.front, fragment)
			}

			must.NoError(t, r.table.SetStandby(f.vip, false))
			r.wants("afterwards", r.front, request.frame(t), xdpRedirect, forwarded)
		}
	})

	must.NoError(t, r.table.SetStandby(families[0].vip, true))
	got, err := r.table.Standby()
	must.NoError(t, err)
	if diff := cmp.Diff([]netip.Addr{families[0].vip}, got, cmp.Comparer(func(a, b netip.Addr) bool { return a == b })); diff != "" {
		t.Errorf("VIPs on standby (-want +got):\n%s", diff)
	}

	r.wants("another VIP's", r.front, families[1].request(lvs.TCP, routePort).frame(t), xdpRedirect,
		families[1].toServer(families[1].request(lvs.TCP, routePort), lvs.DirectRoute).frame(t))
}

// TestLeaving: just after a handover, the host gets no SYN and no TCP packet of another server's connection.
func TestLeaving(t *testing.T) {
	r := newScene(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		known := f.request(p, routePort)
		r.wants("before", r.front, known.frame(t), xdpRedirect, f.toServer(known, lvs.DirectRoute).frame(t))
		first := known
		first.from = netip.AddrPortFrom(f.client, clientPort+1)
		unknown := first
		known.flags = "A"
		unknown.flags = "A"

		must.NoError(t, r.table.SetVIPs([]VIP{{Addr: f.vip, Standby: true, Leaving: time.Hour}}))
		stray := r.drops
		if p != lvs.TCP {
			stray = r.passes
		}
		stray("a first packet", r.front, first.frame(t))
		stray("another server's connection", r.front, known.frame(t))
		r.passes("a connection that the new director has scheduled", r.front, unknown.frame(t))

		must.NoError(t, r.table.SetVIPs([]VIP{{Addr: f.vip, Standby: true}}))
		r.passes("a first packet, later", r.front, first.frame(t))
		must.NoError(t, r.table.SetStandby(f.vip, false))
	})
}
