package anycast

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// poolsInterval is how often the pools are read without an event.
const poolsInterval = 2 * time.Second

// obstacles returns the VIPs that this director can't serve or must not, each with the reason. s is the result of
// readDataPath.
func (p *Part) obstacles(s *status.Snapshot) map[netip.Addr]string {
	if p.stale.Swap(false) || time.Since(p.pools.At) > poolsInterval {
		if fill, ok := p.options.Pools.Status().(status.Section); ok { // not while the director stops
			fill(&p.pools)
		}
		p.pools.At = time.Now()
	}

	obstacles := map[netip.Addr]string{}
	general := p.generalObstacle(s)
	serving := servingPools(&p.pools)
	for _, vip := range p.config.VIPs {
		switch {
		case general != "":
			obstacles[vip.Addr] = general
		case p.pools.Frozen() && !p.routes[vip.Addr].Announced: // what it has, it goes on forwarding
			obstacles[vip.Addr] = "the data path can't be changed"
		case !slices.ContainsFunc(vip.VirtualServers, func(name string) bool { return serving[name] }):
			obstacles[vip.Addr] = reasonNoQuorum
		}
	}

	return obstacles
}

// readDataPath returns a snapshot with the sections of Options.DataPath.
func (p *Part) readDataPath() *status.Snapshot {
	var s status.Snapshot
	for _, part := range p.options.DataPath {
		if fill, ok := part.Status().(status.Section); ok {
			fill(&s)
		}
	}

	return &s
}

// generalObstacle returns the reason to announce no VIP at all, or "".
func (p *Part) generalObstacle(s *status.Snapshot) string {
	if p.drain != nil {
		return reasonDrained
	}
	return p.fault(s)
}

// fault returns why this director would lose the packets that a router sends it, or "".
func (p *Part) fault(s *status.Snapshot) string {
	switch {
	case len(p.neighbors) == 0:
		return "the bgp block has a mistake: run drover config check"
	case s.DataPath.Kind == "ip_vs":
		return "the data path is ip_vs, which resets connections that move"
	case s.Hooks.Error != "":
		return s.Hooks.Error
	case len(s.Hooks.Lost) > 0 && p.anyNeighbor(func(n *neighbor) bool { return slices.Contains(s.Hooks.Lost, p.options.InterfaceTo(n.Address)) }):
		return "the interface towards a router has no hook"
	}

	return ""
}

// servingPools returns the virtual servers for which packets should come here. A live server that
// is being drained counts, because its connections go on.
func servingPools(s *status.Snapshot) map[string]bool {
	serving := map[string]bool{}
	for i := range s.VirtualServers {
		v := &s.VirtualServers[i]
		serving[v.Name] = v.Quorum || v.Sorry != nil && v.Sorry.Serves
		for j := 0; j < len(v.Servers) && !serving[v.Name]; j++ {
			rs := &v.Servers[j]
			serving[v.Name] = rs.Alive && rs.Weight == 0 && (rs.Override != nil || rs.Leaving)
		}
	}

	for _, l := range s.LeftOut {
		if cmp.Or(l.RealServer, l.Service) == "" {
			delete(serving, l.VirtualServer)
		}
	}

	return serving
}
