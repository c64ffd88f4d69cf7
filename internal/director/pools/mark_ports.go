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
// no such server with port 0. listed returns the servers that a service has in the data path.
func hasFilePorts(vs *config.VirtualServer, listed func(lvs.ServiceKey) []destinationAddr) (found bool) {
	for _, key := range vs.Services {
		if key.Mark == 0 {
			continue
		}

		servers := setOf(listed(key))
		for _, d := range vs.Destinations() {
			bare := withoutPort(&d)
			if bare == d.Addr {
				continue
			}

			if servers[bare] {
				return false
			}
			if servers[d.Addr] {
				found = true
			}
		}
	}

	return found
}

// withoutPort returns a server's address with port 0, unless its forwarding method translates ports.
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
// servers that differed only in their port, the server with the greatest weight stays.
func (p *poolState) dropMarkPorts(services []lvs.ServiceState) {
	for i := range services {
		if services[i].Mark == 0 || p.vs.Group == "" || p.filePorts {
			continue
		}

		var servers []lvs.Destination
		indexes := map[destinationAddr]int{}
		for _, d := range services[i].Destinations {
			d.Addr = withoutPort(&d)
			if j, known := indexes[d.Addr]; !known {
				indexes[d.Addr] = len(servers)
				servers = append(servers, d)
			} else if d.Weight > servers[j].Weight {
				servers[j] = d
			}
		}

		services[i].Destinations = servers
	}
}
