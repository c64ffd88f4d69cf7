package survey

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// Wanted returns the addresses that Check needs a machine's Probe for. A machine that the site runs
// on needs only a new IPv6 VIP.
func Wanted(s site.Site, f Facts) (addresses []netip.Addr) {
	if s.VIP6.IsValid() && (f.Applied == nil || f.Applied.VIP6 != s.VIP6) {
		addresses = append(addresses, s.VIP6)
	}
	if f.Applied != nil {
		return addresses
	}

	for _, m := range s.Machines {
		addresses = append(addresses, m.Address)
	}

	return slices.Concat(addresses, s.Servers, s.VIPs())
}

// segment checks that direct routing can work: it rewrites MAC addresses, so no router may stand between the machines.
func (c *checker) segment() {
	if c.Interface == "" {
		c.stop("segment", "no interface has the address %s. Correct its line, or where ssh leads.", c.Address)
		return
	}

	if c.Applied != nil || !c.onSegment(c.Machine) {
		return
	}

	if !c.Prefix.Contains(c.site.VIP) {
		c.stop("segment", "%s is in %s, and the VIP %s is not. Direct routing needs them on one segment.",
			c.Address, c.Prefix.Masked(), c.site.VIP)
		return
	}

	for _, other := range c.site.Machines {
		facts := c.all[other.Name]
		if other.Address == c.Address || !c.onSegment(other) || !facts.Prefix.Contains(c.site.VIP) {
			continue
		}

		switch mac := c.Neighbors[other.Address]; {
		case mac == "":
			c.stop("segment", "%s does not answer ARP on %s. Direct routing needs both on one Ethernet segment.",
				other.Name, c.Interface)
			return
		case mac != facts.MAC:
			c.stop("segment", "%s answers ARP for %s, whose MAC address is %s. Direct routing needs one Ethernet segment, "+
				"without a router or a cloud's network between.", mac, other.Name, facts.MAC)
			return
		}
	}

	for _, server := range c.site.Servers {
		if c.Has(site.Director) && c.Neighbors[server] == "" {
			c.stop("segment", "the server %s does not answer ARP on %s. Direct routing needs it on this segment.",
				server, c.Interface)
		}
	}
}

// onSegment reports whether packets to a VIP reach the machine, or come from it.
func (c *checker) onSegment(m site.Machine) bool {
	return m.Has(site.Director) || m.Has(site.Web) || m.Has(site.Database)
}

// vips checks that a VIP is not the machine's own address.
func (c *checker) vips() {
	for _, a := range c.Addresses {
		if !c.Begun && a.Interface != "lo" && slices.Contains(c.site.VIPs(), a.Prefix.Addr()) {
			c.stop("vip", "the VIP %s is on its %s already. Choose an unused address.", a.Prefix.Addr(), a.Interface)
		}
	}
}

// checkVIPs checks that each VIP is a host's address on the segment, and that no other machine answers for it.
func checkVIPs(s site.Site, all Machines) (found []Finding) {
	var ours []string
	for _, f := range all {
		if f.Applied != nil { // the site has its VIPs, maybe on a director that is about to leave
			return nil
		}
		for _, a := range f.Addresses {
			ours = append(ours, a.MAC)
		}
	}

	stop := func(format string, args ...any) {
		found = append(found, Finding{Check: "vip", Text: fmt.Sprintf(format, args...), Stops: true})
	}

	prefix := all[s.With(site.Director)[0].Name].Prefix
	for _, vip := range s.VIPs() {
		if prefix.Contains(s.VIP) && !IsHost(prefix, vip) {
			stop("The VIP %s is no host's address in %s.", vip, prefix.Masked())
			continue
		}

		for _, m := range s.Machines {
			if mac := all[m.Name].Neighbors[vip]; mac != "" && !slices.Contains(ours, mac) {
				stop("The VIP %s is in use: %s answers for it. Choose an unused address.", vip, mac)
				break
			}
		}
	}

	return found
}

// IsHost reports whether the address is in the subnet, and is neither its first nor its last.
func IsHost(subnet netip.Prefix, a netip.Addr) bool {
	return subnet.Contains(a.Prev()) && subnet.Contains(a.Next())
}

// ipv6 checks that the machine can take part in the service at the IPv6 VIP.
func (c *checker) ipv6() {
	vip := c.site.VIP6
	mac := c.Neighbors[vip]
	for _, f := range c.all {
		if f.MAC == mac || f.Applied != nil && f.Applied.VIP6 == vip { // a director that is about to leave may have it
			mac = ""
		}
	}

	switch {
	case !vip.IsValid():
	case slices.ContainsFunc(c.Addresses6, func(a Address) bool { return a.Prefix.Addr() == vip && !a.Prefix.IsSingleIP() }):
		c.stop("vip", "the VIP %s is its own address. Choose an unused one.", vip)
	case mac != "":
		c.stop("vip", "the VIP %s is in use: %s answers for it. Choose an unused address.", vip, mac)
	case c.onSegment(c.Machine) && !c.Address6(vip).IsValid():
		c.stop("segment", "%s has no IPv6 address in the subnet of %s. Give it a fixed one.", c.Interface, vip)
	}
}
