package pools

import (
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// adopt takes over the configured services that the data path already has, as keepalived or a killed director has left
// them. Their configured servers count as added by this director. A check without a stored result starts with what the
// table shows, so that no working server leaves its pool, and no failed server returns, before its first check.
func (d *Director) adopt(stored *storedState) {
	if d.options.Inherited == nil {
		return
	}

	services, err := d.options.Inherited()
	if err != nil {
		d.host.Log.Warn("can't read the services that the data path already has", "error", err)
	}

	found := map[lvs.ServiceKey][]lvs.Destination{}
	for _, s := range services {
		found[s.ServiceKey] = s.Destinations
	}

	serves := map[checker.Key]bool{}
	adopted := 0
	for _, p := range d.pools {
		// The form of the ports comes first, because adoptService finds the servers by their addresses.
		p.filePorts = hasFilePorts(p.vs, func(key lvs.ServiceKey) []destinationAddr {
			if servers, ok := found[key]; ok {
				return addresses(servers)
			}
			return d.managed[key]
		})

		for _, key := range p.vs.Services {
			servers := found[key]
			if len(servers) == 0 {
				continue
			}

			if _, known := d.managed[key]; !known {
				adopted++
			}
			d.adoptService(p, key, servers, serves)
		}
	}

	for key, up := range serves {
		if _, known := stored.checkState(key); !known {
			d.checkStates[key] = checker.State{Up: up}
		}
	}

	if adopted > 0 {
		d.host.Log.Info("adopted services that the data path already had, with their connections", "services", adopted)
	}
}

// adoptService claims a service's configured servers, and records for their checks whether they take connections.
func (d *Director) adoptService(
	p *poolState, key lvs.ServiceKey, servers []lvs.Destination, serves map[checker.Key]bool,
) {
	listed := byAddress(servers)
	managed := setOf(d.managed[key])

	claim := func(addr destinationAddr) (serving bool) {
		server := listed[addr]
		if server == nil {
			return false
		}

		if !managed[addr] {
			d.managed[key] = append(d.managed[key], addr)
			managed[addr] = true
		}

		return server.Weight > 0
	}

	if p.vs.Sorry != nil {
		claim(p.address(p.vs.Sorry, key))
	}

	for i := range p.vs.RealServers {
		rs := &p.vs.RealServers[i]
		serving := claim(p.address(rs, key))

		// If the configured weight is 0, the table does not show whether the server was healthy.
		if rs.Destination.Weight <= 0 {
			continue
		}

		for j, check := range p.checks[i] {
			// Files and BFD report at once, and only a database can say which role it has.
			c := &rs.Checks[j]
			reportsAtOnce := c.Kind == checker.KindFile || c.Kind == checker.KindBFD
			if !reportsAtOnce && c.Role() == nil {
				serves[check] = serves[check] || serving
			}
		}
	}
}
