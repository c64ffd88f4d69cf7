package pools

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A group's fwmark service lists its DR and TUN servers with port 0, as keepalived does. Drover up
// to 0.3.0 lists them with the port in the file. Replacing a server breaks its connections, so a
// pool keeps the form that it finds at the start.

// hasFilePorts reports whether a pool's fwmark services list servers with the port in the file, and
// none of those without. listed returns the servers that a service has in the data path.
func hasFilePorts(vs *config.VirtualServer, listed func(lvs.ServiceKey) []destinationAddr) (found bool) {
	for _, key := range vs.Services {
		if key.Mark == 0 {
			continue
		}

		servers := setOf(listed(key))
		for _, d := range vs.Destinations() {
			if bare := withoutPort(&d); bare != d.Addr {
				if servers[bare] {
					return false
				}
				found = found || servers[d.Addr]
			}
		}
	}

	return found
}

func withoutPort(d *lvs.Destination) destinationAddr {
	if d.Forwarding.Translates() {
		return d.Addr
	}
	return netip.AddrPortFrom(d.Addr.Addr(), 0)
}

// address returns the address and port that a real server has in one of the pool's services.
func (p *poolState) address(rs *config.RealServer, key lvs.ServiceKey) destinationAddr {
	if key.Mark != 0 && !p.filePorts {
		return withoutPort(&rs.Destination)
	}
	return pool.Address(rs, key)
}

// dropMarkPorts removes the ports of the DR and TUN servers in a group's fwmark services. Of
// servers that differed only in their port, the one with the greatest weight stays.
func (p *poolState) dropMarkPorts(services []lvs.ServiceState) {
	for i := range services {
		if services[i].Mark == 0 || p.vs.Group == "" || p.filePorts {
			continue
		}

		var servers []lvs.Destination
		places := map[destinationAddr]int{}
		for _, d := range services[i].Destinations {
			d.Addr = withoutPort(&d)
			if at, known := places[d.Addr]; !known {
				places[d.Addr] = len(servers)
				servers = append(servers, d)
			} else if d.Weight > servers[at].Weight {
				servers[at] = d
			}
		}

		services[i].Destinations = servers
	}
}
