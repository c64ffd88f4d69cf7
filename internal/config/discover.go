package config

import (
	"net/netip"
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A Discover is a discover block: it adds the servers that a source lists to virtual servers of the file.
type Discover struct {
	At       syntax.Position
	Name     string
	Networks []netip.Prefix // a found server's address must be in one of them
	Max      int            // the most servers that it adds
	Source   Source
	Port     uint16 // after real_server: it replaces the ports that the source lists

	broken    bool // its source has a mistake
	vips      map[netip.Addr]bool
	direct    []directService
	needsPort bool // no service supplies one
	services  []syntax.Statement
	server    syntax.Statement // the real_server block for found servers
	real      *realBuild
}

const defaultMaxFound = 50

var validOffer = lazy.Compile(`^[A-Za-z0-9][\w.-]{0,62}$`)

// ValidOffer reports whether a discover block, and an agent's offer, may have this name.
func ValidOffer(name string) bool { return validOffer.MatchString(name) }

var discoverBlock = &blockKind{name: "discover", rows: append([]row{
	{"service", Acted, "ADDRESS PORT, fwmark N or group NAME of a virtual_server that gets the servers; may be repeated", (*builder).readDiscoverService},
	{"network", Acted, "ADDRESS/LENGTH...: servers at other addresses are refused; required", (*builder).readDiscoverNetwork},
	{"max", Acted, "further servers are refused; 50", integer(1, lvs.MaxServers, func(b *builder) *int { return &b.discover.Max })},
	{"real_server", Acted, "[PORT] { ... }: the weight and checks of found servers, as in a virtual_server; required", (*builder).readDiscoverServer},
}, discoverSourceRows...)}

func (b *builder) readDiscover(s *syntax.Statement) {
	if len(s.Values()) != 1 || !ValidOffer(s.Words[1]) {
		b.Errorf(s, "expected one name of letters, digits, dots, dashes and underscores")
		return
	}
	d := &Discover{At: s.At, Name: s.Words[1], Max: defaultMaxFound}
	if slices.ContainsFunc(drover(b).Discover, func(o *Discover) bool { return o.Name == d.Name }) {
		b.Errorf(s, "there is a block for %s already: this one is ignored", d.Name)
		return
	}
	b.discover = d
	b.enter(discoverBlock, s)
	b.discover = nil
	d.Source.finish(d.Networks)
	if d.broken {
		b.Warn(d.At, "discover", "%s: its source has a mistake, so the block keeps its last list", d.Name)
		d.Source = Source{Kind: d.Source.Kind, Settings: d.Source.Settings, Broken: true}
	}
	switch {
	case len(d.services) == 0:
		b.Errorf(s, "expected a service in it: the block is ignored")
	case len(d.Networks) == 0:
		b.Errorf(s, "expected a network in it, such as 192.0.2.0/24: the block is ignored")
	case d.real == nil || !slices.ContainsFunc(d.real.checks, (*checkBuild).reachesServer):
		b.Errorf(s, "expected real_server { } in it, with a check that connects to the server: the block is ignored")
	case slices.ContainsFunc(d.real.checks, func(c *checkBuild) bool { return c.Role() != nil }):
		b.Errorf(s, "a check with a role needs its database servers in the file: the block is ignored")
	default:
		drover(b).Discover = append(drover(b).Discover, d)
	}
}

// reachesServer reports whether the check says anything about the address of its real server.
func (c *checkBuild) reachesServer() bool {
	return !c.ip.IsValid() && c.Kind != checker.KindMisc && c.Kind != checker.KindFile && c.Kind != checker.KindBFD
}

func (b *builder) readDiscoverService(s *syntax.Statement) {
	if len(s.Values()) != 2 {
		b.Errorf(s, "expected an address and a port, fwmark N, or group NAME")
		return
	}
	b.discover.services = append(b.discover.services, *s)
}

func (b *builder) readDiscoverNetwork(s *syntax.Statement) {
	if len(s.Values()) == 0 {
		b.Errorf(s, "expected a network, such as 192.0.2.0/24")
	}
	for _, text := range s.Values() {
		if p, err := netip.ParsePrefix(text); err != nil || p.Addr().Is4In6() {
			b.Errorf(s, "%q: expected a network, such as 192.0.2.0/24", text)
		} else {
			b.discover.Networks = append(b.discover.Networks, p.Masked())
		}
	}
}

func (b *builder) readDiscoverServer(s *syntax.Statement) {
	port, ok := 0, true
	switch len(s.Values()) {
	case 0:
	case 1:
		port, ok = b.numberIn(s, s.Words[1], 1, 65535)
	default:
		b.Errorf(s, "expected only a port, or nothing: the address is that of each found server")
		return
	}
	if !ok {
		return
	}
	r := &realBuild{addr: netip.AddrPortFrom(netip.Addr{}, uint16(port))}
	r.At = s.At
	b.real = r
	b.enter(realBlock, s)
	b.real = nil
	b.discover.server, b.discover.real, b.discover.Port = *s, r, uint16(port)
}

// linkDiscover records in each virtual server which discover blocks name it.
func (b *builder) linkDiscover() {
	for _, d := range drover(b).Discover {
		for i := range d.services {
			s, named := &d.services[i], false
			for _, v := range b.servers {
				if !v.isNamedBy(s) {
					continue
				}
				if named = true; !slices.Contains(v.Discover, d) {
					v.Discover = append(v.Discover, d)
				}
			}
			if !named {
				b.Errorf(s, "%s: the file has no such virtual_server", joined(s.Values()))
			}
		}
	}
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
	a, ok := parseAddress(first)
	port, err := strconv.ParseUint(second, 10, 16)
	return ok && err == nil && v.key.Addr == netip.AddrPortFrom(a, uint16(port))
}

func (p *sectionWriter) discover(d *Discover) {
	for i := range d.services {
		p.each("service", joined(d.services[i].Values()))
	}
	for _, network := range d.Networks {
		p.each("network", network.String())
	}
	p.value("max", d.Max)
	for _, line := range d.Source.Settings {
		p.each("source", line)
	}
}
