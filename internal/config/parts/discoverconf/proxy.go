package discoverconf

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// maxFoundInPool is the most servers that a discover block adds to a pool of the proxy.
const maxFoundInPool = 10_000

var poolKeywords = append(keyword.Table[builder]{
	parse.Row("network", "", (*builder).readDiscoverNetwork),
	parse.Once("max", "", parse.Int(1, maxFoundInPool, func(b *builder) *int { return &b.discover.Max })),
	parse.Once("real_server", "", func(*builder, *syntax.Statement) {}),
}, discoverSourceRows...)

// ReadInPool reads a discover block in the proxy's pool of that name. The caller reads the block's
// real_server, and passes its port and checks. The result can be used only if no finding is an
// error.
func ReadInPool(pool string, s *syntax.Statement, port uint16, checks []checker.Check) (*Discover, []syntax.Finding) {
	d := &Discover{At: s.At, Name: pool, Max: defaultMaxFound, Port: port, needsPort: port == 0}
	b := &builder{Builder: &config.Builder{}, discover: d}
	parse.Lines(b, "discover", poolKeywords, s.Block)
	d.Source.finish(d.Networks)

	worksWithoutBadEntries := b.mistakes() == 0 && !d.broken && len(d.Networks) > 0
	if worksWithoutBadEntries {
		b.tolerateBadEntries()
	}

	switch {
	case b.Errors() > 0 && !worksWithoutBadEntries:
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

// tolerateBadEntries turns the errors, which must all be about entries of lists, into warnings that still fail a check.
// One wrong entry must not keep all sites from starting.
func (b *builder) tolerateBadEntries() {
	for i := range b.Findings {
		f := &b.Findings[i]
		if f.Severity != syntax.Error {
			continue
		}

		b.discover.BadEntries = append(b.discover.BadEntries, f.String())

		f.Severity = syntax.Warning
		f.Advice = true
		f.Misread = true
		f.Reason += "; a start leaves it out, and a reload is refused"
	}
}
