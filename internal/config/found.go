package config

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A Template describes the servers of one discover block, which WithFound adds while the director runs.
type Template struct {
	At       syntax.Position
	Name     string
	Networks []netip.Prefix // where the servers may be; at least one
	Warmup   time.Duration  // the longest wait for a server's first check
	Server   *Server        // from ReadServer
}

// AddTemplate adds t to the virtual servers that a line names, and reports whether there is one.
// The line has two values: ADDRESS PORT, fwmark N or group NAME.
func (b *Builder) AddTemplate(t *Template, service *syntax.Statement) (named bool) {
	for _, v := range b.servers {
		if !v.isNamedBy(service) {
			continue
		}

		named = true
		if !slices.Contains(v.Discover, t) {
			v.Discover = append(v.Discover, t)
		}
	}

	return named
}

func (v *virtualBuild) isNamedBy(service *syntax.Statement) bool {
	first, second := service.Words[1], service.Words[2]
	switch first {
	case "group":
		return v.Group == second
	case "fwmark":
		mark, err := strconv.ParseUint(second, 0, 32)
		return err == nil && mark != 0 && uint32(mark) == v.key.Mark
	}

	a, ok := parse.Addr(first)
	port, err := strconv.ParseUint(second, 10, 16)
	return ok && err == nil && v.key.Addr == netip.AddrPortFrom(a, uint16(port))
}

// Patterns returns how v reaches the servers of t: one destination for each address family, with a stand-in address.
func (v *VirtualServer) Patterns(t *Template) (all []lvs.Destination) {
	for i := range v.patterns {
		if v.patterns[i].block == t {
			all = append(all, v.patterns[i].Destination)
		}
	}
	return all
}

// A pattern is what a discover block's servers of one address family look like in one virtual server.
type pattern struct {
	RealServer
	block *Template
}

// finishPatterns builds the real_server block of each of v's discover blocks, with an address that stands in for the
// addresses of the found servers.
func (b *Builder) finishPatterns(v *virtualBuild) {
	for _, d := range v.Discover {
		before := len(v.patterns)

		for _, standIn := range d.standIns() {
			r := d.Server.real
			if !b.familyFits(v, cmp.Or(r.method, v.method), standIn) {
				continue
			}

			r.addr = netip.AddrPortFrom(standIn, r.addr.Port())

			// A copy of the virtual server takes the stand-in, which must not appear among the real servers.
			alone := *v
			alone.reals = []*realBuild{&r}
			alone.RealServers = nil
			b.finishReals(&alone)

			for _, rs := range alone.RealServers {
				v.patterns = append(v.patterns, pattern{rs, d})
			}
		}

		if len(v.patterns) == before {
			b.Warn(d.At, "discover", "%s: no network has the address family of %s, so it gets no servers",
				d.Name, v.title())
		}
	}
}

// standIns returns a documentation address for each address family of the block's networks.
func (d *Template) standIns() (list []netip.Addr) {
	for _, network := range d.Networks {
		a := netip.MustParseAddr("2001:db8::")
		if network.Addr().Is4() {
			a = netip.MustParseAddr("192.0.2.0")
		}
		if !slices.Contains(list, a) {
			list = append(list, a)
		}
	}

	return list
}

// A Found is a server that a discover block adds.
type Found struct {
	Addr      netip.AddrPort // port 0 means the block's, or else the service's
	Weight    int32          // with HasWeight, it replaces the block's
	HasWeight bool
	Leaving   bool // it stays only for its open connections
}

// WithFound returns a configuration that also has the given real servers, by the name of their
// discover block. They follow the servers of the file in the given order, and start down. A server
// that a virtual server has already is skipped, so the file wins. c must have no found servers, and
// is not modified.
func (c *Config) WithFound(found map[string][]Found) *Config {
	if !slices.ContainsFunc(c.VirtualServers, func(v VirtualServer) bool { return len(v.Discover) > 0 }) {
		return c
	}

	all := *c
	all.VirtualServers = slices.Clone(c.VirtualServers)

	// The found servers must not get the check_via marks of the servers in the file.
	b := &Builder{marks: map[uint32]bool{}}
	for i := range c.VirtualServers {
		for j := range c.VirtualServers[i].RealServers {
			b.marks[c.VirtualServers[i].RealServers[j].ViaMark] = true
		}
	}

	for i := range all.VirtualServers {
		b.addFound(&all.VirtualServers[i], found)
	}

	return &all
}

func (b *Builder) addFound(v *VirtualServer, found map[string][]Found) {
	if len(v.patterns) == 0 {
		return
	}

	v.RealServers = slices.Clone(v.RealServers)
	taken := map[netip.AddrPort]bool{} // also each address with port 0
	take := func(at netip.AddrPort) {
		taken[at] = true
		taken[netip.AddrPortFrom(at.Addr(), 0)] = true
	}
	for i := range v.RealServers {
		take(v.RealServers[i].Destination.Addr)
	}

	add := func(p *pattern, leaving bool) {
		for _, f := range found[p.block.Name] {
			at := f.Addr
			if !p.Destination.Forwarding.Translates() {
				at = netip.AddrPortFrom(at.Addr(), 0)
			}

			sameFamily := lvs.FamilyOf(at.Addr()) == lvs.FamilyOf(p.Destination.Addr.Addr())
			if f.Leaving == leaving && sameFamily && !taken[at] {
				rs := b.serverAt(v, p, f, cmp.Or(at.Port(), p.Destination.Addr.Port()))
				take(rs.Destination.Addr)
				v.RealServers = append(v.RealServers, rs)
			}
		}
	}

	// Leaving servers come last, so that they don't hide the same address in another record or block.
	for _, leaving := range []bool{false, true} {
		for i := range v.patterns {
			add(&v.patterns[i], leaving)
		}
	}
}

// serverAt returns the pattern's real server for f. Clients are sent to the given port.
func (b *Builder) serverAt(v *VirtualServer, p *pattern, f Found, port uint16) RealServer {
	rs := p.RealServer
	standIn := p.Destination.Addr.Addr()
	a := f.Addr.Addr()

	rs.Found = p.block.Name
	rs.Listed = f.Addr
	rs.Destination.Addr = netip.AddrPortFrom(a, port)
	rs.Leaving = f.Leaving

	if f.HasWeight {
		rs.Destination.Weight = f.Weight
	}

	rs.Name = serverName(rs.Destination.Addr, v.raw.protocol)
	if p.ViaMark != 0 {
		rs.ViaMark = b.viaMark(v.Name + " " + rs.Name)
	}

	rs.Checks = slices.Clone(p.Checks)
	for i := range rs.Checks {
		check := &rs.Checks[i]
		check.StartDown = true
		check.Warmup = min(check.Warmup, p.block.Warmup)

		if p.ViaMark != 0 && check.Mark == p.ViaMark {
			check.Mark = rs.ViaMark
		} else {
			at := check.Addr.Addr()
			port := check.Addr.Port()

			if at == standIn {
				at = a
			}
			if at.IsValid() && !p.raw.checks[i].HasPort {
				port = cmp.Or(f.Addr.Port(), port)
			}

			check.Addr = netip.AddrPortFrom(at, port)
		}

		if check.Via == standIn {
			check.Via = a
		}
	}

	return rs
}
