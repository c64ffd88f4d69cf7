package anycast

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// An offer is a route that a router was sent.
type offer struct{ router, vip netip.Addr }

// A traced is the fate of an offer's trace.
type traced struct {
	probe.Fate
	hairpins bool // the router has sent back a trace for our own address, so it filters no such packet
}

// traceOffers sends each router a trace for each VIP. An offer is missing from the result if its
// router is not on one of our links, or if we have no address of the VIP's family there. With
// control, a trace that vanishes is followed by one for our own address.
func traceOffers(ctx context.Context, offers []offer, control bool) (map[offer]traced, error) {
	s, err := probe.Open(false)
	if err != nil {
		return nil, err
	}
	defer s.Close()

	traces := map[offer]probe.Trace{}
	for _, o := range offers {
		if t, ok := traceOf(o); ok {
			traces[o] = t
		}
	}

	fates := s.Trace(ctx, slices.Collect(maps.Values(traces)))
	results := map[offer]traced{}
	hairpins := map[probe.Trace]bool{}
	for o, t := range traces {
		if fate, sent := fates[t]; sent {
			if link, direct := linkTo(fate.ExpiredAt); direct && link == t.Link { // likely a director that forwards
				fate = probe.Fate{Arrived: true}
			}

			t.To = t.From
			if _, known := hairpins[t]; !known && control && fate == (probe.Fate{}) {
				hairpins[t] = s.Trace(ctx, []probe.Trace{t})[t].Arrived
			}

			results[o] = traced{fate, hairpins[t]}
		}
	}

	return results, nil
}

// linkTo returns the index of the interface that leads to an address, and whether it does so without a gateway.
func linkTo(a netip.Addr) (index int, direct bool) {
	if !a.IsValid() {
		return 0, false
	}

	routes, err := netlink.RouteGet(a.AsSlice())
	if err != nil || len(routes) == 0 {
		return 0, false
	}

	return routes[0].LinkIndex, routes[0].Gw == nil && routes[0].Via == nil
}

// traceOf returns an offer's trace. The BGP session keeps the router in the kernel's table of neighbours.
func traceOf(o offer) (probe.Trace, bool) {
	link, direct := linkTo(o.router)
	if !direct {
		return probe.Trace{}, false
	}

	t := probe.Trace{Link: link, To: o.vip}
	neighbours, _ := netlink.NeighList(link, unix.AF_UNSPEC) // an incomplete list will do, and without the router there is no trace
	for i := range neighbours {
		if n := &neighbours[i]; n.IP.Equal(o.router.AsSlice()) && len(n.HardwareAddr) == len(t.Router) {
			t.Router = probe.MAC(n.HardwareAddr)
		}
	}

	addresses, _ := rtnl.Addresses(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: link}}, unix.AF_UNSPEC)
	for i := range slices.Backward(addresses) {
		a, _ := netip.AddrFromSlice(addresses[i].IP)
		if a.Unmap().Is4() == o.vip.Is4() && a.IsGlobalUnicast() && a.Unmap() != o.vip {
			t.From = a.Unmap()
		}
	}

	return t, t.From.IsValid() && t.Router != probe.MAC{}
}
