package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// checkFullNAT finds local addresses that no machine answers for or that can't work, and services that lack ports.
func checkFullNAT(f *Facts) (problems []status.Problem) {
	for _, s := range f.servers {
		if s.forwarding != lvs.FullNAT || !s.serving() || !f.remote(s) {
			continue
		}

		if source := f.Host.routes[s.to.Addr()].source; f.SharedPorts && s.connectsFrom(source) {
			problems = append(problems, f.describe(problem.LocalPortsShared, status.Values{
				"service": s.vip.String(),
				"local":   source.String(),
				"command": "sysctl -w net.ipv4.ip_local_port_range='32768 60999'",
			}))
		}

		if a, unusable := f.unusableLocal(s); unusable {
			problems = append(problems, f.describe(problem.LocalAddressUnusable, status.Values{
				"service": s.vip.String(),
				"local":   a.String(),
				"network": f.Host.networkOf(a).Prefix.Masked().String(),
			}))
		} else if a, missing := f.missingLocal(s); missing {
			problems = append(problems, f.describe(problem.LocalAddressMissing, status.Values{
				"service": s.vip.String(),
				"local":   a.String(),
				"command": fmt.Sprintf("ip address add %s dev %s",
					netip.PrefixFrom(a, a.BitLen()), f.Host.networkOf(a).Interface),
			}))
		}
	}

	for _, i := range f.incidents {
		if i.Counter == "no_port" && f.At.Sub(i.At) < recently {
			problems = append(problems, f.describe(problem.LocalPortsExhausted, status.Values{"service": i.To.String()}))
		}
	}

	return problems
}

// localAddresses returns the addresses from which FULLNAT connects to a server. One that is out of
// its service has none.
func (s *server) localAddresses() []netip.Addr {
	if s.service == nil {
		return nil
	}
	return s.service.Local.Of(lvs.FamilyOf(s.to.Addr()))
}

// connectsFrom reports whether FULLNAT reaches a server from source, the address from which the host itself does.
func (s *server) connectsFrom(source netip.Addr) bool {
	local := s.localAddresses()
	return source.IsValid() && (len(local) == 0 || slices.Contains(local, source))
}

// isPeers reports whether a FULLNAT connection has another director's local address. Its replies go
// to that one, so it says nothing about the way to this one.
func (s *server) isPeers(c *lvs.Connection) bool {
	return c.Local.IsValid() && len(s.localAddresses()) > 0 && !slices.Contains(s.localAddresses(), c.Local.Addr())
}

// unusableLocal returns a local address of a server that is the gateway to it, or a broadcast address. A range includes
// those easily.
func (f *Facts) unusableLocal(s *server) (netip.Addr, bool) {
	const pointToPoint = 31 // such a network has no broadcast address
	for _, a := range s.localAddresses() {
		network := f.Host.networkOf(a).Prefix
		broadcast := a.Is4() && network.Bits() < pointToPoint && a == netipx.PrefixLastIP(network)
		if network.IsValid() && (broadcast || a == f.Host.routes[s.to.Addr()].gateway) {
			return a, true
		}
	}

	return netip.Addr{}, false
}

// checkSynProxy finds services whose SYN proxy is off because ipvsadm has added a server with DR or TUN.
func checkSynProxy(f *Facts) (problems []status.Problem) {
	for i := range f.Services {
		s := &f.Services[i]
		direct := slices.IndexFunc(s.Destinations, func(d lvs.Destination) bool { return !d.Forwarding.Translates() })
		if s.Flags&lvs.SynProxy != 0 && direct >= 0 {
			problems = append(problems, f.describe(problem.SynProxyOff, status.Values{
				"service": s.ServiceKey.String(),
				"server":  s.Destinations[direct].Addr.String(),
			}))
		}
	}

	return problems
}

// missingLocal returns a local address of a server that is on one of the host's networks, but not
// on the host. An address on another network may be routed to the director. One of VRRP is left to
// the checks of VIPs.
func (f *Facts) missingLocal(s *server) (netip.Addr, bool) {
	local := s.localAddresses()
	i := slices.IndexFunc(local, func(a netip.Addr) bool {
		return !f.Host.Holds(a) && f.Host.networkOf(a).Prefix.IsValid() && !f.vips[a].configured
	})
	if i < 0 {
		return netip.Addr{}, false
	}

	return local[i], true
}

// ignoresLocal reports whether a server that answers probes leaves the SYNs from its local
// addresses unanswered, although the host has them.
func (f *Facts) ignoresLocal(s *server, unanswered []handshake) bool {
	_, missing := f.missingLocal(s)
	return len(s.localAddresses()) > 0 && !missing && s.probedAfter(unanswered)
}
