package pools

import (
	"context"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A ConnectionCounter is the part of the data path that knows a server's connections. active.Table implements it.
type ConnectionCounter interface {
	Service(lvs.ServiceKey) (lvs.ServiceState, error)
	CountOpen(lvs.ServiceKey, netip.AddrPort) (int, error)
}

// A server's counter of inactive connections includes both closed and half-open connections. Only a walk
// through all connections can distinguish them. Beyond these limits, the server counts as used until
// its inactive connections expire.
const (
	maxWalks             = 8      // in one call
	maxConnectionsToWalk = 50_000 // connections of the service
)

// Leavers has the leaving servers of each service. It maps the address in the data path to the address that
// the registry has listed.
type Leavers map[lvs.ServiceKey]map[netip.AddrPort]netip.AddrPort

// FoundLeavers returns the leaving servers of a discover block.
func (d *Director) FoundLeavers(name string) Leavers {
	all := Leavers{}

	// The call fails only after shutdown.
	_ = d.do(context.Background(), func() {
		for _, p := range d.pools {
			for i := range p.vs.RealServers {
				rs := &p.vs.RealServers[i]
				if rs.Found != name || !rs.Leaving {
					continue
				}

				for _, key := range p.vs.Services {
					if all[key] == nil {
						all[key] = map[netip.AddrPort]netip.AddrPort{}
					}
					all[key][p.address(rs, key)] = rs.Listed
				}
			}
		}
	})

	return all
}

// InUse returns the listed addresses of the servers that may have an open connection.
func (l Leavers) InUse(t ConnectionCounter) (map[netip.AddrPort]bool, error) {
	used := map[netip.AddrPort]bool{}
	walks := 0
	for key, servers := range l {
		service, err := t.Service(key)
		if err != nil && !isNoService(err) {
			return nil, err
		}

		total := 0
		for _, d := range service.Destinations {
			total += int(d.ActiveConns + d.InactConns)
		}

		for _, d := range service.Destinations {
			listed, leaves := servers[d.Addr]
			if !leaves || d.ActiveConns+d.InactConns == 0 {
				continue
			}

			mayAllBeClosed := d.ActiveConns == 0 && key.Protocol != lvs.UDP
			canWalk := total <= maxConnectionsToWalk && walks < maxWalks
			if mayAllBeClosed && canWalk {
				walks++
				if open, err := t.CountOpen(key, d.Addr); err == nil && open == 0 {
					continue
				}
			}

			used[listed] = true
		}
	}

	return used, nil
}
