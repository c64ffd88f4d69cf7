package hookwatch

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
)

// needs holds what a configuration needs from the data path.
type needs struct {
	services    bool
	vlanXDP     bool
	natFamilies map[lvs.Family]bool // of the services with NAT servers
	vips        map[netip.Addr]bool // of all VRRP instances
	interfaces  []string            // that get a service's VIP when this director is MASTER
	routers     []netip.Addr        // the BGP neighbors, which send packets for VIPs that are on no interface
	instances   []instance
	groups      [][]string // the members of each sync group
}

// An instance says how a VRRP instance depends on the data path.
type instance struct {
	name       string
	interfaces []string // the interfaces of its VIPs that have services; none if it has no such VIP
	nat        bool
}

func needsOf(c *config.Config) *needs {
	n := &needs{vlanXDP: c.Drover.VLANXDP, vips: map[netip.Addr]bool{}, natFamilies: map[lvs.Family]bool{}}
	usesNAT := map[netip.Addr]bool{} // by the address of each service; the zero Addr stands for firewall marks
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		nat := slices.ContainsFunc(v.RealServers, func(r config.RealServer) bool {
			return r.Destination.Forwarding.Translates()
		})
		for _, k := range v.Services {
			n.services = true

			var addr netip.Addr
			if k.Mark == 0 {
				addr = k.Addr.Addr()
			}

			usesNAT[addr] = usesNAT[addr] || nat
			if nat {
				n.natFamilies[k.Family] = true
			}
		}
	}

	marksUseNAT, marks := usesNAT[netip.Addr{}] // a mark may stand for any VIP
	for i := range c.VRRP.Instances {
		in := &c.VRRP.Instances[i]
		x := instance{name: in.Name}
		for _, vip := range slices.Concat(in.VIPs, in.Excluded) {
			n.vips[vip.Prefix.Addr()] = true
			if nat, served := usesNAT[vip.Prefix.Addr()]; served || marks {
				x.interfaces = append(x.interfaces, cmp.Or(vip.Device, in.Interface))
				x.nat = x.nat || nat || marksUseNAT
			}
		}

		n.instances = append(n.instances, x)
		n.interfaces = append(n.interfaces, x.interfaces...)
	}

	slices.Sort(n.interfaces)
	n.interfaces = slices.Compact(n.interfaces)

	for i := range c.VRRP.Groups {
		n.groups = append(n.groups, c.VRRP.Groups[i].Members)
	}

	if bgp := bgpconf.Of(c); bgp != nil {
		for i := range bgp.Neighbors {
			n.routers = append(n.routers, bgp.Neighbors[i].Addr.Addr())
		}
	}

	return n
}

// entrances returns the interfaces at which packets for the VIPs arrive, or will after a takeover.
func (n *needs) entrances(interfaceTo func(netip.Addr) string) []string {
	names := slices.Clone(n.interfaces)
	for _, router := range n.routers {
		if name := interfaceTo(router); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}

	return names
}

// unable returns the VRRP instances whose packets the data path can't forward, and the instances that must fail over
// with them: the members of their sync groups and, if NAT is affected, the instances without services, which may hold
// the real servers' gateway address. The data path's health (h) is nil if none is loaded.
func (n *needs) unable(h *datapath.Health) map[string]bool {
	unable := map[string]bool{}
	nat := false
	unhooked := func(name string) bool { return h.Unhooked[name] != nil }
	for _, x := range n.instances {
		if len(x.interfaces) == 0 {
			continue
		}

		cannotForward := h == nil || h.NoNextHops || x.nat && h.NoNAT
		if cannotForward || slices.ContainsFunc(x.interfaces, unhooked) {
			unable[x.name] = true
			nat = nat || x.nat
		}
	}

	for _, x := range n.instances {
		if nat && len(x.interfaces) == 0 { // it may have the NAT servers' gateway address
			unable[x.name] = true
		}
	}

	for _, members := range n.groups {
		if slices.ContainsFunc(members, func(name string) bool { return unable[name] }) {
			for _, name := range members {
				unable[name] = true
			}
		}
	}

	return unable
}
