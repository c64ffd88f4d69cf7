package pools

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A database's primary leaves the reads to a fresh replica. Only the director knows whether that replica gets any.

// disabledDatabases returns the database servers that get no connections, by the addresses that their role checks
// connect to.
func (p *poolState) disabledDatabases() (disabled []netip.Addr) {
	for i, server := range p.state.Servers {
		rs := &p.vs.RealServers[i]
		mayFailOtherCheck := !server.Alive && len(rs.Checks) > 1
		if server.Weight > 0 && !mayFailOtherCheck && !slices.Contains(p.withdrawn, rs.Destination.Addr) {
			continue
		}

		for k := range rs.Checks {
			if rs.Checks[k].Role() != nil {
				disabled = append(disabled, rs.Checks[k].Addr.Addr())
			}
		}
	}

	return disabled
}

// findWithdrawn notes the readers to which an operator has given weight 0 with ipvsadm.
func (d *Director) findWithdrawn() {
	for _, p := range d.pools {
		if len(p.applied) == 0 || !slices.ContainsFunc(p.vs.RealServers, isReader) {
			continue
		}

		actual, err := d.options.Lookup(p.applied[0].ServiceKey)
		if err != nil {
			continue
		}

		var withdrawn []destinationAddr
		listed := byAddress(actual.Destinations)
		for _, written := range p.applied[0].Destinations {
			if current := listed[written.Addr]; current != nil && current.Weight == 0 && written.Weight > 0 {
				withdrawn = append(withdrawn, written.Addr)
			}
		}

		if !slices.Equal(withdrawn, p.withdrawn) {
			p.withdrawn = withdrawn
			p.dirty = true
		}
	}
}

func isReader(rs config.RealServer) bool {
	return slices.ContainsFunc(rs.Checks, func(c checker.Check) bool { return c.Role() != nil && !c.Role().Writer })
}

// withdrawnOf returns the withdrawn servers of a service. They must keep their weight 0 when the primary joins the pool.
func (p *poolState) withdrawnOf(service *lvs.ServiceState) (servers []lvs.Destination) {
	for _, server := range service.Destinations {
		if slices.Contains(p.withdrawn, server.Addr) {
			servers = append(servers, server)
		}
	}
	return servers
}
