package pool

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// Services returns the services that the data path should hold for a pool, each with its real servers in configuration
// order. verdicts holds each real server's check results and override, and must be what Next computed the state from.
func Services(vs *config.VirtualServer, state State, verdicts []Verdict) []lvs.ServiceState {
	destinations := destinations(vs, state, verdicts)
	services := make([]lvs.ServiceState, len(vs.Services))
	for i, key := range vs.Services {
		services[i] = lvs.ServiceState{Service: template(vs)}
		services[i].ServiceKey = key

		for _, d := range destinations {
			if !d.Forwarding.Reaches(key.Family, lvs.FamilyOf(d.Addr.Addr())) {
				continue // a group may mix address families, and only a tunnel or NAT64 can cross them
			}
			services[i].Destinations = append(services[i].Destinations, withServicePort(d, key))
		}
	}

	return services
}

// template returns the settings of a pool's services. While a found server leaves, sh and mh fall
// back to other servers. Otherwise they would refuse its share of the new clients.
func template(vs *config.VirtualServer) lvs.Service {
	s := vs.Template
	if s.Scheduler == "sh" || s.Scheduler == "mh" {
		for i := range vs.RealServers {
			if vs.RealServers[i].Leaving {
				s.Flags |= lvs.SchedFlag1
			}
		}
	}

	return s
}

// CheckServices returns the extra services through which checks with "check_via vip" reach their servers. Each has a
// firewall mark and one real server, and exists even while that server is out of the pool.
func CheckServices(vs *config.VirtualServer) []lvs.ServiceState {
	var services []lvs.ServiceState
	for i := range vs.RealServers {
		rs := &vs.RealServers[i]
		if rs.ViaMark == 0 {
			continue
		}

		key := lvs.ServiceKey{Mark: rs.ViaMark, Family: vs.Services[0].Family}
		d := dropLoneLowerThreshold(rs.Destination)
		d.Weight = 1
		d.Upper = 0
		d.Lower = 0

		services = append(services, lvs.ServiceState{
			Service:      lvs.Service{ServiceKey: key, Scheduler: "rr"},
			Destinations: []lvs.Destination{d},
		})
	}

	return services
}

// dropLoneLowerThreshold clears lthreshold if uthreshold is not set. Alone it has no effect, and
// the data path would refuse the server.
func dropLoneLowerThreshold(d lvs.Destination) lvs.Destination {
	if d.Upper == 0 {
		d.Lower = 0
	}
	return d
}

// Address returns the address and port that a real server has in the given service.
func Address(rs *config.RealServer, key lvs.ServiceKey) netip.AddrPort {
	return withServicePort(rs.Destination, key).Addr
}

// withServicePort gives a DR or TUN server the port of the service, because DR and TUN don't rewrite packets. It
// leaves NAT servers and firewall mark services alone.
func withServicePort(d lvs.Destination, key lvs.ServiceKey) lvs.Destination {
	if key.Mark == 0 && !d.Forwarding.Translates() {
		d.Addr = netip.AddrPortFrom(d.Addr.Addr(), key.Addr.Port())
	}
	return d
}

func destinations(vs *config.VirtualServer, state State, verdicts []Verdict) []lvs.Destination {
	var list []lvs.Destination
	serving := state.Quorum || vs.Sorry == nil
	for i := range vs.RealServers {
		rs := &vs.RealServers[i]
		d := dropLoneLowerThreshold(rs.Destination)
		switch server := state.Servers[i]; {
		case rs.Leaving && vs.Template.Scheduler == "dh":
			continue // dh has no fallback
		case server.Alive && serving:
			d.Weight = server.Weight
		case rs.Inhibit:
			d.Weight = 0
			d.Failed = !server.Alive && vs.Template.Flags&lvs.QuickProbe != 0
		case carriesForPeers(vs), server.Probed, server.Alive && state.Probed:
			d.Weight = 0
			d.Failed = true // its persistent clients leave, as if it were removed
		default:
			continue
		}

		d.Drain = verdicts[i].Override.Disabled || verdicts[i].Leaving
		list = append(list, d)
	}

	if vs.Sorry == nil {
		return list
	}

	sorry := vs.Sorry.Destination
	if !state.Sorry {
		if !vs.Sorry.Inhibit && !carriesForPeers(vs) && !state.SorryDrains {
			return list
		}
		sorry.Weight = 0
		sorry.Failed = !vs.Sorry.Inhibit
	}

	return append(list, sorry)
}
