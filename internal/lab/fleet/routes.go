package fleet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// timeout is how long a fleet waits for anything, on a busy machine.
const timeout = 90 * time.Second

// poll calls try until it is done, and returns its last error.
func poll(ctx context.Context, pause time.Duration, try func() (done bool, err error)) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	for {
		done, err := try()
		if done {
			return err
		}

		if ended := sleep.For(ctx, pause); ended != nil {
			return errors.Join(err, ended)
		}
	}
}

func hostRoute(vip netip.Addr) *netlink.Route {
	return &netlink.Route{Dst: &net.IPNet{IP: vip.AsSlice(), Mask: net.CIDRMask(vip.BitLen(), vip.BitLen())}}
}

// discardUnrouted makes the router drop packets for a VIP or a local address without a route, as
// the wider route of a real site does. Call it on the router.
func (f *Fleet) discardUnrouted() (err error) {
	routed := slices.Clone(f.Topology.VIPs)
	for _, node := range f.Directors {
		routed = append(routed, f.Local(node)...)
	}

	for _, vip := range routed {
		route := hostRoute(vip)
		route.Type = unix.RTN_BLACKHOLE
		route.Dst.Mask = net.CIDRMask(vip.BitLen()-1, vip.BitLen())
		err = errors.Join(err, netlink.RouteAdd(route))
	}

	return err
}

// NextHops returns the directors to which the router's kernel sends packets for a VIP.
func (f *Fleet) NextHops(vip netip.Addr) (directors []string, err error) {
	var routes []netlink.Route
	err = f.Do(lab.Gate, func() (err error) {
		routes, err = netlink.RouteListFiltered(netlink.FAMILY_ALL, hostRoute(vip), netlink.RT_FILTER_DST)
		return err
	})

	for _, node := range f.Directors {
		is := net.IP(f.Front(node, vip).AsSlice()).Equal
		if slices.ContainsFunc(routes, func(r netlink.Route) bool {
			return is(r.Gw) ||
				slices.ContainsFunc(r.MultiPath, func(hop *netlink.NexthopInfo) bool { return is(hop.Gw) })
		}) {
			directors = append(directors, node)
		}
	}

	return directors, err
}

// AwaitRoutes waits until the router sends each VIP to all of these directors, or no VIP to any of them.
func (f *Fleet) AwaitRoutes(ctx context.Context, present bool, directors ...string) error {
	return poll(ctx, 20*time.Millisecond, func() (bool, error) {
		for _, vip := range f.Topology.VIPs {
			hops, err := f.NextHops(vip)
			if err != nil ||
				slices.ContainsFunc(directors, func(node string) bool {
					return slices.Contains(hops, node) != present
				}) {
				return false, errors.Join(err, fmt.Errorf("wait for the routes of %v: %v goes to %v",
					directors, vip, hops))
			}
		}

		return true, nil
	})
}

// SetRoutes makes a fleet with NoRouter send the VIPs to these directors, of which there must be one at least.
func (f *Fleet) SetRoutes(directors ...string) error {
	return f.Do(lab.Gate, func() error {
		for _, vip := range f.Topology.VIPs {
			route := hostRoute(vip)
			for _, node := range directors {
				route.MultiPath = append(route.MultiPath, &netlink.NexthopInfo{Gw: f.Front(node, vip).AsSlice()})
			}

			if err := netlink.RouteReplace(route); err != nil {
				return fmt.Errorf("route %v: %w", vip, err)
			}
		}

		return nil
	})
}
