package reach

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A unit is what gives way as a whole: VRRP instances that move together, or one announced VIP.
type unit struct {
	name      string   // of its first instance, or its VIP
	instances []string // the first decides whether this director counts as MASTER
	vip       netip.Addr
	services  []service
	lag       time.Duration // how much later than ours another director's checks may see a change
}

// A service is a virtual server by which a unit is judged.
type service struct {
	name string
	// suspends means that only the MASTER runs its checks. A BACKUP would always look better, so they don't count.
	suspends bool
}

// unitsOf returns a configuration's units. A file without FULLNAT and BGP has none.
func unitsOf(c *config.Config) (units []unit) {
	if bgp := bgpconf.Of(c); bgp != nil {
		for _, vip := range bgp.VIPs {
			u := unit{name: vip.Addr.String(), vip: vip.Addr}
			for _, name := range vip.VirtualServers {
				u.services = append(u.services, service{name: name})
			}
			units = append(units, u)
		}
	}

	if !slices.ContainsFunc(c.VirtualServers, func(v config.VirtualServer) bool { return uses(&v, lvs.FullNAT) }) {
		return units
	}

	s := siteOf(c)
	seen := map[string]bool{}
	for i := range c.VRRP.Instances {
		members := s.groupOf(c.VRRP.Instances[i].Name)
		if u := s.unitOf(members); !seen[u.name] && len(u.services) > 0 {
			seen[u.name] = true
			units = append(units, u)
		}
	}

	return units
}

func uses(v *config.VirtualServer, method lvs.Forwarding) bool {
	return slices.ContainsFunc(v.RealServers, func(r config.RealServer) bool {
		return r.Destination.Forwarding == method
	})
}

// A site is a configuration, indexed by VRRP instance.
type site struct {
	*vrrpconf.VRRP
	owners map[netip.Addr]string
	served map[string][]*config.VirtualServer // by the instance that has the VIP
}

func siteOf(c *config.Config) *site {
	s := &site{VRRP: &c.VRRP, owners: c.VRRP.Owners(), served: map[string][]*config.VirtualServer{}}
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		for _, k := range v.Services {
			name := s.owners[k.Addr.Addr()]
			if k.Mark != 0 && len(s.Instances) > 0 { // as for its local addresses
				name = s.Instances[0].Name
			}
			s.served[name] = append(s.served[name], v)
		}
	}

	return s
}

// groupOf returns the members of an instance's sync group, or the instance alone.
func (s *site) groupOf(instance string) []string {
	for i := range s.Groups {
		if slices.Contains(s.Groups[i].Members, instance) {
			return s.Groups[i].Members
		}
	}
	return []string{instance}
}

// unitOf returns the unit of a sync group or a single instance. It includes the instances through
// which replies come back.
func (s *site) unitOf(members []string) unit {
	u := unit{name: members[0], instances: slices.Clone(members)}
	for _, member := range members {
		for _, v := range s.served[member] {
			if uses(v, lvs.FullNAT) && !slices.Contains(u.services, service{v.Name, v.HASuspend}) {
				u.services = append(u.services, service{v.Name, v.HASuspend})
				u.lag = max(u.lag, longestInterval(v))
			}

			for _, name := range s.returnPath(v) {
				if !slices.Contains(u.instances, name) {
					u.instances = append(u.instances, s.groupOf(name)...)
				}
			}
		}
	}

	return u
}

// returnPath returns the instances that hold a virtual server's local addresses. With NAT, it adds the instances
// without services, which may hold the servers' gateway address.
func (s *site) returnPath(v *config.VirtualServer) (names []string) {
	for _, a := range v.Template.Local.All() {
		if name := s.owners[a]; name != "" {
			names = append(names, name)
		}
	}

	if uses(v, lvs.Masquerade) {
		for i := range s.Instances {
			if name := s.Instances[i].Name; len(s.served[name]) == 0 {
				names = append(names, name)
			}
		}
	}

	return names
}

func longestInterval(v *config.VirtualServer) (longest time.Duration) {
	for i := range v.RealServers {
		for j := range v.RealServers[i].Checks {
			longest = max(longest, v.RealServers[i].Checks[j].Delay)
		}
	}
	return longest
}
