//go:build kernel61

package kernel

import (
	"cmp"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
)

// setMTU sets the MTU of a link of both directors, or of their routes to the clients or the servers. 0 resets it.
func (p *pair) setMTU(place string, mtu int) error {
	p.mtus[place] = mtu
	if err := p.both(func(*director) error { return narrow(place, mtu) }); err != nil {
		return err
	}
	return p.drover.run(p.drover.table.end) // the next command looks at the links again
}

func narrow(place string, mtu int) error {
	if place == "clients" {
		for network, router := range clientNetworks {
			if err := netlink.RouteReplace(&netlink.Route{Dst: ipNet(netip.MustParsePrefix(network)), Gw: net.ParseIP(router), MTU: mtu}); err != nil {
				return err
			}
		}
		return nil
	}

	l, err := netlink.LinkByName(map[bool]string{true: string(back), false: place}[place == "servers"])
	if err != nil {
		return err
	}
	if place != "servers" {
		return netlink.LinkSetMTU(l, cmp.Or(mtu, linkMTU))
	}

	change := netlink.RouteReplace
	if mtu == 0 {
		change = netlink.RouteDel
	}

	for _, network := range []string{"198.51.100.0/25", "2001:db8:2::/124"} {
		if err := change(&netlink.Route{Dst: ipNet(netip.MustParsePrefix(network)), LinkIndex: l.Attrs().Index, MTU: mtu}); err != nil {
			return err
		}
	}

	return nil
}

// checkSizes reports a frame of Drover that is too large for its link or its route.
func (p *pair) checkSizes() error {
	for _, s := range p.drover.seen {
		route := map[side]string{front: "clients", back: "servers"}[s.side]
		if mtu := min(cmp.Or(p.mtus[string(s.side)], linkMTU), cmp.Or(p.mtus[route], linkMTU)); len(s.frame)-ethernetSize > mtu {
			return differ("Drover sent %d bytes where the MTU is %d: %.200s", len(s.frame)-ethernetSize, mtu, s)
		}
	}

	return nil
}
