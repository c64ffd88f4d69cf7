package bgpconf

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
)

// LocalByVIP returns the local addresses of FULLNAT that the virtual servers of each announced VIP connect from. BGP
// announces those too.
func (c *BGP) LocalByVIP(file *config.Config) map[netip.Addr][]netip.Addr {
	byName := map[string][]netip.Addr{}
	byVIP := map[netip.Addr][]netip.Addr{}

	for i := range file.VirtualServers {
		byName[file.VirtualServers[i].Name] = file.VirtualServers[i].Template.Local.All()
	}

	for _, vip := range c.VIPs {
		var all []netip.Addr
		for _, name := range vip.VirtualServers {
			all = append(all, byName[name]...)
		}

		slices.SortFunc(all, netip.Addr.Compare)
		if len(all) > 0 {
			byVIP[vip.Addr] = slices.Compact(all)
		}
	}

	return byVIP
}

// checkLocal reports the first local address whose replies BGP would not bring to this director.
func (b *builder) checkLocal(c *BGP) {
	local := c.LocalByVIP(b.Config)
	isVIP := map[netip.Addr]bool{}
	for _, vip := range c.VIPs {
		isVIP[vip.Addr] = true
	}

	for _, vip := range c.VIPs {
		for _, a := range local[vip.Addr] {
			if isVIP[a] {
				b.ErrorAt(c.At, "bgp", "%s is a VIP, which all directors announce: it can't be a local address too", a)
				return
			}

			if slices.ContainsFunc(c.Neighbors, func(n BGPNeighbor) bool { return n.Addr.Addr() == a }) {
				b.ErrorAt(c.At, "bgp", "%s is a neighbor: take it out of the local addresses", a)
				return
			}

			if len(c.Neighbors) > 0 && !c.Carries(a) {
				b.Warn(c.At, "bgp",
					"no neighbor gets the local address %s: add a neighbor or a next_hop of its address family", a)
				return
			}
		}
	}
}

// Carries reports whether a neighbor gets routes of the address's family.
func (c *BGP) Carries(a netip.Addr) bool {
	return slices.ContainsFunc(c.Neighbors, func(n BGPNeighbor) bool { return n.Carries(a) })
}
