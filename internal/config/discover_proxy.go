package config

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// MaxFoundInPool is the most servers that a discover block adds to a pool of the proxy.
const MaxFoundInPool = 10_000

// ReadDiscover reads a discover block in the proxy's pool of that name. The caller reads the block's real_server, and passes
// its port and checks. The result can be used only if no finding is an error.
func ReadDiscover(pool string, s *syntax.Statement, port uint16, checks []checker.Check) (*Discover, []syntax.Finding) {
	d := &Discover{At: s.At, Name: pool, Max: defaultMaxFound, Port: port, needsPort: port == 0}
	b := &builder{config: &Config{}, discover: d}
	b.walk(&blockKind{name: "discover", rows: append([]row{
		{"network", Acted, "", (*builder).readDiscoverNetwork},
		{"max", Acted, "", integer(1, MaxFoundInPool, func(*builder) *int { return &d.Max })},
		{"real_server", Acted, "", nil},
	}, discoverSourceRows...)}, s.Block)
	d.Source.finish(d.Networks)
	switch {
	case b.Errors() > 0:
	case d.Source.Kind == "":
		b.Errorf(s, "expected a source in it: file, url, dns, zookeeper, kubernetes or consul")
	case len(d.Networks) == 0:
		b.Errorf(s, "expected a network in it, such as 192.0.2.0/24")
	case !slices.ContainsFunc(checks, func(c checker.Check) bool { return !c.Addr.Addr().IsValid() && c.Kind != checker.KindMisc }):
		b.Errorf(s, "expected real_server { } in it, with a check that connects to the server")
	case port == 0 && d.Source.DNS != nil && d.Source.DNS.Types[0] != "SRV":
		b.Errorf(s, "expected a port after real_server, because A and AAAA records have none")
	}
	return d, b.Findings
}
