package doctor

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// serverValues adds the values that identify a real server, as the verdict writes them.
func (f *Facts) serverValues(addr netip.Addr, values status.Values) {
	values["address"], values["machine"], values["server"] = addr.String(), f.name(addr), addr.String()
	if f.name(addr) != addr.String() {
		values["server"] = f.name(addr) + " at " + addr.String()
	}
}

// aboutServer returns the problem for a cause that was found at a server.
func (f *Facts) aboutServer(code status.Code, s *server, values status.Values) status.Problem {
	addr, r := s.to.Addr(), f.Host.routes[s.to.Addr()]
	f.serverValues(addr, values)
	values["vip"], values["service"], values["port"] = s.vip.Addr().String(), s.vip.String(), strconv.Itoa(int(s.to.Port()))
	switch code {
	case problem.ServerLacksVIP, problem.TunnelNoEnd, problem.TunnelSilent:
		values["command"] = f.realServerCommand(addr)
	case problem.ServerVIPNetmask:
		values["source"] = f.sender(r.device, r.source, addr).String()
		values["command"] = "ip address flush dev lo to " + values["vip"] + "/32 && " + f.realServerCommand(addr)
	case problem.ServerBehindRouter:
		values["gateway"], values["machine"] = r.gateway.String(), ""
	case problem.PortNotTranslated:
		written := f.writtenPort(s)
		values["written"], values["where"], values["machine"] = strconv.Itoa(int(written.Server.Port())), where(written.At), ""
		delete(values, "address") // it concerns all servers of the service
	case problem.NATGateway:
		values["gateway"] = f.gatewayFor(s).String()
		values["command"] = "ip route replace default via " + values["gateway"]
		if rule, found := f.sourceNAT(s.path); found {
			code, values["rule"], values["text"] = problem.SNATBypassed, rule.Name(), rule.Text
		}
	}
	return f.describe(code, values)
}

func where(at config.Position) string { return at.File + ":" + strconv.Itoa(at.Line) }

// writtenPort returns the line that gives a DR or TUN server another port than its service's, or nil.
func (f *Facts) writtenPort(s *server) *config.Pitfall {
	if f.Config == nil {
		return nil
	}
	for _, p := range f.Config.Pitfalls() {
		if p.Service == s.vip && p.Server.Addr() == s.to.Addr() {
			return &p
		}
	}
	return nil
}

// gatewayFor returns the address that a NAT server should use as its gateway: a VIP of VRRP on its network that has no
// service, or else the host's own.
func (f *Facts) gatewayFor(s *server) netip.Addr {
	network, r := f.Host.networkOf(s.to.Addr()).Prefix, f.Host.routes[s.to.Addr()]
	for _, a := range f.Host.Addresses {
		if state := f.vips[a.Prefix.Addr()]; state.instance != nil && !state.served && network.Contains(a.Prefix.Addr()) {
			return a.Prefix.Addr()
		}
	}
	return f.sender(r.device, r.source, s.to.Addr())
}

// realServerCommand returns the command that sets a server up for all its DR and TUN services, because that command
// removes what it does not name.
func (f *Facts) realServerCommand(addr netip.Addr) string {
	words := []string{"drover realserver up"}
	add := func(flag string) {
		if !slices.Contains(words, flag) {
			words = append(words, flag)
		}
	}
	for _, s := range f.servers {
		if s.to.Addr() != addr || s.forwarding == lvs.Masquerade {
			continue
		}
		add("--vip " + s.vip.Addr().String())
		if s.forwarding == lvs.Tunnel {
			add("--tunnel xdp")
		}
		if s.forwarding == lvs.Tunnel && s.dest.TunnelType == lvs.GUE {
			add("--tunnel-port " + strconv.Itoa(int(s.dest.TunnelPort)))
		}
	}
	return strings.Join(words, " ")
}
