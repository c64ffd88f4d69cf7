package config

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// finishReals builds a virtual server's real servers with their inherited settings and checks. It skips invalid ones
// with a warning.
func (b *Builder) finishReals(v *virtualBuild) {
	names := map[string]bool{}
	for _, r := range v.reals {
		method := cmp.Or(r.method, v.method)
		r.Destination = method.destination(b.port(v, method, r.addr, r.At, "real_server"), *cmp.Or(r.weight, &v.weight))
		r.Destination.Upper = uint32(r.upper)
		r.Destination.Lower = uint32(r.lower)
		b.thresholds(r)
		r.Name = serverName(r.Destination.Addr, v.protocol)
		r.raw.settings = r.settings

		if !b.familyFits(v, method, r.addr.Addr()) {
			b.Warn(r.At, "real_server", "%s: %s has another address family, and only tunnels allow that: it is ignored",
				r.Name, v.title())
			continue
		}

		if !b.usableServer(r.At, "real_server", v, r.Destination.Addr) {
			continue
		}

		if names[r.Name] {
			b.Warn(r.At, "real_server", "%s is already defined: this one is ignored", r.Name)
			continue
		}

		names[r.Name] = true
		r.Inhibit = *cmp.Or(r.inhibit, &v.inhibit)
		r.SlowStart = *cmp.Or(r.slowStart, &v.slowStart)
		// A real server does not inherit smtp_alert from the virtual server.
		r.SMTPAlert = *cmp.Or(r.smtpAlert, b.Config.Global.SMTPAlertChecker, b.Config.Global.SMTPAlert, new(true))

		for _, c := range r.checks {
			if check, ok := b.finishCheck(c, r, v, checkAddr(r.addr, r.Destination.Addr)); ok {
				r.Checks = append(r.Checks, check)
				r.raw.checks = append(r.raw.checks, c.raw())
			} else {
				b.ignoreCheck(c.at, c.Keyword())
			}
		}

		v.RealServers = append(v.RealServers, r.RealServer)
	}
}

// checkAddr returns the address and port at which a real server is checked. It uses the port
// written in the file, even if DR or TUN delivers clients' packets to another one. If the file has
// no port, it uses the one that serves clients.
func checkAddr(written, served netip.AddrPort) netip.AddrPort {
	if written.Port() == 0 {
		return served
	}
	return written
}

// port returns a server's effective address and port. It uses the service's port if the server has none, and for DR and
// TUN, which can't change it.
func (b *Builder) port(v *virtualBuild, method *method, addr netip.AddrPort, at syntax.Position, keyword string) netip.AddrPort {
	if v.Group != "" || v.key.Mark != 0 {
		return b.manyPorts(v, method, addr, at, keyword)
	}

	port := v.key.Addr.Port()
	if addr.Port() == 0 {
		return netip.AddrPortFrom(addr.Addr(), port)
	}

	if !method.forwarding.Translates() && addr.Port() != port {
		b.Warn(at, keyword, "%s: with DR and TUN, packets keep the service's port: it is set to %d", addr, port)
		b.Config.pitfalls = append(b.Config.pitfalls, Pitfall{At: at, Service: v.key.Addr, Server: addr})
		return netip.AddrPortFrom(addr.Addr(), port)
	}

	return addr
}

// manyPorts returns a server's effective address and port for a virtual server that is a group or a firewall mark. It
// warns if the server's port has no effect, because DR and TUN don't rewrite ports.
func (b *Builder) manyPorts(v *virtualBuild, method *method, addr netip.AddrPort, at syntax.Position, keyword string) netip.AddrPort {
	if method.forwarding.Translates() || addr.Port() == 0 {
		return addr
	}

	if v.key.Mark != 0 {
		b.Warn(at, keyword,
			"%s: with DR and TUN, packets of a firewall mark keep their port: the server's port is ignored", addr)
		return netip.AddrPortFrom(addr.Addr(), 0)
	}

	hasMark, hasOtherPort := false, false
	for _, k := range v.Services {
		hasMark = hasMark || k.Mark != 0
		hasOtherPort = hasOtherPort || k.Mark == 0 && k.Addr.Port() != addr.Port()
	}

	if hasMark || hasOtherPort {
		b.Warn(at, keyword,
			"%s: with DR and TUN, packets keep their port: the server's port is ignored for some services of group %s",
			addr, v.Group)
	}

	return addr
}

// familyFits reports whether a server may have this address. It must have the family of one of the services, unless it
// is reached by a tunnel or by NAT64.
func (b *Builder) familyFits(v *virtualBuild, method *method, a netip.Addr) bool {
	return slices.ContainsFunc(v.Services, func(k lvs.ServiceKey) bool {
		return method.forwarding.Reaches(k.Family, lvs.FamilyOf(a))
	})
}

// finishSorry builds the sorry server, or drops it with a warning if it is invalid.
func (b *Builder) finishSorry(v *virtualBuild) {
	if v.sorryAddr == nil {
		return
	}

	method := cmp.Or(v.sorryMethod, v.method)
	if !b.familyFits(v, method, v.sorryAddr.Addr()) {
		b.Warn(v.sorryAt, "sorry_server",
			"%s: %s has another address family, and only tunnels allow that: it is ignored", v.sorryAddr, v.title())
		return
	}

	if !b.usableServer(v.sorryAt, "sorry_server", v, *v.sorryAddr) {
		return
	}

	d := method.destination(b.port(v, method, *v.sorryAddr, v.sorryAt, "sorry_server"), 1)
	v.Sorry = &RealServer{At: v.sorryAt, Destination: d, Inhibit: v.sorryInhibit, Name: serverName(d.Addr, v.protocol)}
}
