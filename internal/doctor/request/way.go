package request

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// A host has this machine's routes and addresses in a VIP's family.
type host struct {
	hasVIP    bool
	routes    []route // of the main table, the lowest metric first
	addresses []address
}

type route struct {
	to      netip.Prefix
	link    int
	gateway netip.Addr
}

type address struct {
	prefix netip.Prefix
	link   int
}

// A way is how a request leaves this machine.
type way struct {
	link            int
	source, nextHop netip.Addr
	plain           bool // the kernel takes this way too, so an ordinary socket will do
}

const loopback = 1 // its index

// wayTo returns the way to a VIP: through a gateway, or else straight to its owner.
func (h *host) wayTo(vip netip.Addr, byRouter bool) (way, error) {
	best, found := h.routeTo(vip, false)
	if !found {
		return way{}, errors.New("it has no route to the VIP")
	}

	w := way{link: best.link, nextHop: vip, plain: !h.hasVIP && best.gateway.IsValid() == byRouter}
	isVIPOnLink := func(a address) bool { return a.link == w.link && a.prefix.Addr() == vip }
	if byRouter {
		best, found = h.routeTo(vip, true)
		if !found {
			return way{}, errors.New("it has no gateway")
		}
		w.link = best.link
		w.nextHop = best.gateway
	} else if best.gateway.IsValid() {
		return way{}, errors.New("the VIP is not on its network")
	} else if slices.ContainsFunc(h.addresses, isVIPOnLink) {
		return way{}, errors.New("it holds the VIP itself")
	}

	for _, near := range []bool{true, false} {
		for _, a := range h.addresses {
			w.source = a.prefix.Addr()
			usable := a.link == w.link && w.source != vip
			if usable && (!near || a.prefix.Contains(w.nextHop)) {
				return w, nil
			}
		}
	}

	return way{}, errors.New("it has no address of its own on the way to the VIP")
}

var errNoNextHop = errors.New("the next hop does not answer")

// unresolved returns the result for an error of resolve.
func (w way) unresolved(err error) Result {
	if errors.Is(err, errNoNextHop) {
		return unopened(netip.AddrPortFrom(w.source, 0), unix.EHOSTUNREACH)
	}
	return NotSent(err.Error())
}

// resolve returns the way's link, and the hardware address of its next hop.
func (w way) resolve(ctx context.Context) (*net.Interface, probe.MAC, error) {
	var none probe.MAC
	link, err := net.InterfaceByIndex(w.link)
	if err != nil || len(link.HardwareAddr) != len(none) { // a tunnel has no hardware addresses
		return link, none, err
	}

	session, err := probe.Open(w.nextHop.Is4())
	if err != nil {
		return nil, none, err
	}
	defer session.Close()

	q := probe.Query{
		Link:   probe.Link{Index: w.link, MAC: probe.MAC(link.HardwareAddr)},
		Sender: w.source,
		Target: w.nextHop,
	}
	owners := session.Resolve(ctx, []probe.Query{q})[q]
	if len(owners) == 0 {
		return nil, none, errNoNextHop
	}

	return link, owners[0], nil
}

// routeTo returns the most specific route to a VIP, apart from routes that lead to this host's own copy of the VIP.
func (h *host) routeTo(vip netip.Addr, needsGateway bool) (best route, found bool) {
	for _, r := range h.routes {
		own := r.link == loopback || h.hasVIP && r.to.IsSingleIP()
		usable := r.gateway.IsValid() || !needsGateway && !own
		if r.to.Contains(vip) && usable && r.to.Bits() > best.to.Bits() {
			best = r
			found = true
		}
	}

	return best, found
}

func readHost(vip netip.Addr) (*host, error) {
	family := netlink.FAMILY_V6
	if vip.Is4() {
		family = netlink.FAMILY_V4
	}

	routes, err := rtnl.Routes(family, &netlink.Route{Type: unix.RTN_UNICAST}, netlink.RT_FILTER_TYPE)
	if err != nil {
		return nil, fmt.Errorf("list the routes: %w", err)
	}

	addresses, err := rtnl.Addresses(nil, family)
	if err != nil {
		return nil, fmt.Errorf("list the addresses: %w", err)
	}

	chosen, err := netlink.RouteGet(vip.AsSlice())
	h := &host{hasVIP: err == nil && len(chosen) > 0 && chosen[0].Type == unix.RTN_LOCAL}
	slices.SortStableFunc(routes, func(a, b netlink.Route) int { return a.Priority - b.Priority })

	for i := range routes {
		r := &routes[i]
		if len(r.MultiPath) > 0 {
			r.LinkIndex = r.MultiPath[0].LinkIndex
			r.Gw = r.MultiPath[0].Gw
		}

		gateway, _ := netip.AddrFromSlice(r.Gw)
		to, err := netip.ParsePrefix(r.Dst.String())
		if err != nil { // a default route
			to = netip.PrefixFrom(vip, 0)
		}

		h.routes = append(h.routes, route{to, r.LinkIndex, gateway.Unmap()})
	}

	for _, a := range addresses {
		prefix, err := netip.ParsePrefix(a.IPNet.String())
		if err == nil && a.Scope == unix.RT_SCOPE_UNIVERSE && a.Flags&unix.IFA_F_TENTATIVE == 0 {
			h.addresses = append(h.addresses, address{prefix, a.LinkIndex})
		}
	}

	return h, nil
}
