package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A path identifies the way of a service's packets to one real server. A port of 0 stands for several.
type path struct {
	protocol   lvs.Protocol
	vip, to    netip.AddrPort
	forwarding lvs.Forwarding
}

func pathOf(protocol lvs.Protocol, vip, to netip.AddrPort, forwarding lvs.Forwarding) path {
	if !forwarding.Translates() || to.Port() == 0 || vip.Port() == 0 {
		to = netip.AddrPortFrom(to.Addr(), vip.Port())
	}
	return path{protocol, vip, to, forwarding}
}

// key returns the path as text, for Director.Acquitted.
func (p path) key() string { return fmt.Sprint(p.protocol, " ", p.vip, " ", p.to) }

// A server is a real server of one service, with what was observed of it.
type server struct {
	path
	service  *lvs.ServiceState // nil if a failed health check has taken the server out of it
	dest     lvs.Destination
	health   *status.ServerStatus // nil if unknown
	siblings *[]*server           // all servers of the service at this VIP and port
	*history
	traffic
}

// serving reports whether the server gets new connections.
func (s *server) serving() bool { return s.service != nil && s.dest.Weight > 0 }

// A vipState says what part this director has in a VIP.
type vipState struct {
	router     *status.RouterStatus // its VRRP instance, if the state is known
	instance   *vrrpconf.Instance
	standby    bool // it belongs to another director, or to none
	configured bool // a VRRP instance, static_ipaddress or BGP has it
	served     bool // a service has it
	packets    bool // those services have received packets
	exposed    bool // it is another director's, but the host answers ARP for it
	routed     bool // they do so although the host has never had the address
}

// classifyVIPs fills in f.vips.
func (f *Facts) classifyVIPs() {
	f.vips = map[netip.Addr]vipState{}
	change := func(vip netip.Addr, edit func(*vipState)) {
		state := f.vips[vip]
		edit(&state)
		f.vips[vip] = state
	}

	routers := map[string]*status.RouterStatus{}
	for i := range f.Routers {
		routers[f.Routers[i].Name] = &f.Routers[i]
	}

	if f.Config != nil {
		for _, a := range f.Config.VRRP.StaticAddresses {
			change(a.Prefix.Addr(), func(v *vipState) { v.configured = true })
		}

		if bgp := bgpconf.Of(f.Config); bgp != nil { // routers send these here, so no interface needs them
			for _, vip := range bgp.VIPs {
				change(vip.Addr, func(v *vipState) { v.configured = true })
			}
		}

		for _, l := range f.Config.Local { // so that no probe is sent from it
			if l.Instance != "" {
				change(l.Addr, func(*vipState) {})
			}
		}

		for i := range f.Config.VRRP.Instances {
			in := &f.Config.VRRP.Instances[i]
			for _, a := range slices.Concat(in.VIPs, in.Excluded) {
				change(a.Prefix.Addr(), func(v *vipState) {
					v.instance = in
					v.configured = true
					v.standby = !f.Host.Holds(a.Prefix.Addr())

					if v.router == nil || v.router.State != status.StateMaster { // several instances may share it
						v.router = routers[in.Name]
					}

					v.standby = v.standby || v.router != nil && v.router.State != status.StateMaster
				})
			}
		}
	}

	for _, vip := range f.Standby {
		change(vip, func(v *vipState) {
			v.standby = true
			v.configured = true
		})
	}

	for i := range f.Services {
		if s := &f.Services[i]; s.Mark == 0 {
			change(s.Addr.Addr(), func(v *vipState) {
				v.served = true
				v.packets = v.packets || s.Stats.InPkts > 0
			})
		}
	}
}

// entrances returns the addresses at which clients reach a service. For a firewall mark, the rules must name them.
func (f *Facts) entrances(k lvs.ServiceKey) (found []lvs.ServiceKey) {
	if k.Mark == 0 {
		return []lvs.ServiceKey{k}
	}

	for _, r := range f.Marks {
		if r.Value != k.Mark || !r.Destination.IsSingleIP() || r.Family() != k.Family {
			continue
		}

		at := lvs.ServiceKey{
			Protocol: cmp.Or(r.Protocol, lvs.TCP),
			Addr:     netip.AddrPortFrom(r.Destination.Addr(), 0),
			Family:   k.Family,
		}

		if r.Ports.First == r.Ports.Last {
			at.Addr = netip.AddrPortFrom(at.Addr.Addr(), r.Ports.First)
		}

		found = append(found, at)
	}

	return found
}

// listServers fills in f.servers: the servers in the services, and the servers that health checks have taken out.
func (f *Facts) listServers() {
	byPath := map[path]*server{}
	groups := map[lvs.ServiceKey]*[]*server{}
	add := func(at lvs.ServiceKey, service *lvs.ServiceState, d lvs.Destination) *server {
		p := pathOf(at.Protocol, at.Addr, d.Addr, d.Forwarding)
		if groups[at] == nil {
			groups[at] = new([]*server)
		}

		if byPath[p] == nil {
			byPath[p] = &server{path: p, service: service, dest: d, siblings: groups[at], history: &history{}}
			f.servers = append(f.servers, byPath[p])
			*groups[at] = append(*groups[at], byPath[p])
		}

		return byPath[p]
	}

	for i := range f.Services {
		for _, at := range f.entrances(f.Services[i].ServiceKey) {
			for _, d := range slices.Backward(f.Services[i].Destinations) {
				add(at, &f.Services[i], d)
			}
		}
	}

	methods := map[string]lvs.Forwarding{"Route": lvs.DirectRoute, "Tunnel": lvs.Tunnel, "FullNat": lvs.FullNAT}
	for i := range f.Pools {
		pool := &f.Pools[i]
		for _, name := range pool.Service {
			k, _ := lvs.ParseServiceKey(name) // the director has written it
			for _, at := range f.entrances(k) {
				for n := range pool.Servers {
					rs := &pool.Servers[n]
					add(at, nil, lvs.Destination{Addr: rs.Address, Forwarding: methods[rs.Forwarding]}).health = rs
				}
			}
		}
	}
}

// remote reports whether this director forwards packets to the server, which is on another host.
func (f *Facts) remote(s *server) bool {
	to := s.to.Addr()
	return !f.vips[s.vip.Addr()].standby && !f.Host.Holds(to) && !f.Host.routes[to].local && !to.IsLoopback()
}

// behindRouter reports whether a server for direct routing is not on one of the host's links.
func (f *Facts) behindRouter(s *server) bool {
	return s.forwarding == lvs.DirectRoute && f.Host.routes[s.to.Addr()].gateway.IsValid()
}

// addresses returns those whose routes matter, with repeats: the VIPs', the real servers' and the default routes'.
func (f *Facts) addresses() (all []netip.Addr) {
	for _, s := range f.servers {
		all = append(all, s.to.Addr(), elsewhere(s.vip.Addr()))
	}

	for vip, state := range f.vips {
		if state.served && !f.Host.Holds(vip) {
			all = append(all, vip)
		}
	}

	return all
}
