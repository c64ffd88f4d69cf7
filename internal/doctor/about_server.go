package doctor

import (
	"net/netip"
	"strconv"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// serverValues adds the values that identify a real server, as the verdict writes them.
func (f *Facts) serverValues(addr netip.Addr, values status.Values) {
	values["address"] = addr.String()
	values["machine"] = f.name(addr)
	values["server"] = f.serverName(addr)
}

// serverName returns a server's address, after its host name if that is known.
func (f *Facts) serverName(addr netip.Addr) string {
	if name := f.name(addr); name != addr.String() {
		return name + " at " + addr.String()
	}
	return addr.String()
}

// aboutServer returns the problem for a cause that was found at a server.
func (f *Facts) aboutServer(code status.Code, s *server, values status.Values) status.Problem {
	addr := s.to.Addr()
	r := f.Host.routes[s.to.Addr()]
	f.serverValues(addr, values)
	values["vip"] = s.vip.Addr().String()
	values["service"] = s.vip.String()
	values["port"] = strconv.Itoa(int(s.to.Port()))
	values["check"] = f.checkCommand(s)
	f.routerValues(s.vip.Addr(), values)

	switch code {
	case problem.ServerLacksVIP, problem.TunnelNoEnd, problem.TunnelSilent:
		values["command"] = s.realServerCommand()

	case problem.ServerVIPNetmask:
		values["source"] = f.sender(r.device, r.source, addr).String()
		values["command"] = "ip address flush dev lo to " + values["vip"] + "/32 && " + s.realServerCommand()

	case problem.ServerBehindRouter, problem.DirectRouteLost:
		values["gateway"] = r.gateway.String()
		values["machine"] = ""

	case problem.PortNotTranslated:
		written := f.writtenPort(s)
		values["written"] = strconv.Itoa(int(written.Server.Port()))
		values["where"] = where(written.At)
		values["machine"] = ""
		delete(values, "address") // it concerns all servers of the service

	case problem.NATGateway:
		values["gateway"] = f.gatewayFor(s).String()
		values["command"] = "ip route replace default via " + values["gateway"]
		if rule, found := f.sourceNAT(s.path); found {
			code = problem.SNATBypassed
			values["rule"] = rule.Name()
			values["text"] = rule.Text
		}
	}

	return f.describe(code, values)
}

// checkCommand returns the command that examines a server from its own side.
func (f *Facts) checkCommand(s *server) string {
	at := netip.AddrPortFrom(s.vip.Addr(), s.to.Port())
	command := "drover doctor --vip " + shell.Quote(at.String())
	if at.Port() == 0 {
		command = "drover doctor --vip " + at.Addr().String()
	}

	switch s.forwarding {
	case lvs.Masquerade:
		if gateway := f.gatewayFor(s); gateway.IsValid() {
			return command + " --mode nat --gateway " + gateway.String()
		}
		return command + " --mode nat"
	case lvs.FullNAT:
		return "ss -ltun sport = :" + strconv.Itoa(int(s.to.Port())) // it needs no set-up but a listener
	case lvs.Tunnel:
		return command + " --mode tun"
	}

	return command + " --mode dr"
}

// routerValues adds $router: the default gateway of the VIP's family, through which far clients usually come.
func (f *Facts) routerValues(vip netip.Addr, values status.Values) {
	values["router"] = "in front of the director"
	values["router"+problem.InChinese] = "（调度器上游）"
	if gateway := f.Host.defaultRoute(vip).gateway; gateway.IsValid() {
		values["router"] = gateway.String()
		values["router"+problem.InChinese] = ""
	}
}

func where(at syntax.Position) string { return at.File + ":" + strconv.Itoa(at.Line) }

// writtenPort returns the line that sets a DR or TUN server's port to other than its service's, or nil.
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
	network := f.Host.networkOf(s.to.Addr()).Prefix
	r := f.Host.routes[s.to.Addr()]

	for _, a := range f.Host.Addresses {
		state := f.vips[a.Prefix.Addr()]
		if state.instance != nil && !state.served && network.Contains(a.Prefix.Addr()) {
			return a.Prefix.Addr()
		}
	}

	return f.sender(r.device, r.source, s.to.Addr())
}

// realServerCommand returns the command that sets a server up for a service. It needs --keep, because the machine may
// serve more than the director can tell: under another address, as with IPv4 and IPv6, or for another director.
func (s *server) realServerCommand() string {
	command := "drover realserver up --keep --vip " + s.vip.Addr().String()
	if s.forwarding == lvs.Tunnel {
		command += " --tunnel xdp"
	}
	if s.forwarding == lvs.Tunnel && s.dest.TunnelType == lvs.GUE {
		command += " --tunnel-port " + strconv.Itoa(int(s.dest.TunnelPort))
	}

	return command
}
