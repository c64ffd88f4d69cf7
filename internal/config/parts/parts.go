// Package parts lists Drover's own blocks of keepalived.conf, and loads files with them.
package parts

import (
	_ "embed"
	"io"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/config/parts/machinesconf"
	"github.com/drover-lvs/drover/internal/config/parts/syncconf"
	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// All returns the parts in the order in which they are finished and shown. A new part needs its
// package, a line here, and an example in examples.md.
func All() []*config.Part {
	return []*config.Part{
		zoneconf.Part,
		machinesconf.Part,
		discoverconf.Part,
		bgpconf.Part,
		syncconf.Part,
	}
}

// Load is config.Load with all parts. The program loads files only through it.
func Load(file string, o config.Options) (*config.Config, []syntax.Finding, error) {
	o.Parts = All()
	return config.Load(file, o)
}

//go:embed examples.md
var examples string

// WriteKeywords is config.WriteKeywords with all parts. The page keeps the order that was released; newer parts follow.
func WriteKeywords(w io.Writer) error {
	return config.WriteKeywords(w,
		beginWith(zoneconf.Part, syncconf.Part, bgpconf.Part, machinesconf.Part, discoverconf.Part),
		beginWith(syncconf.Part, bgpconf.Part, machinesconf.Part, discoverconf.Part, zoneconf.Part),
		keyword.ParseExamples(examples))
}

func beginWith(first ...*config.Part) []*config.Part {
	return append(first, slices.DeleteFunc(All(), func(p *config.Part) bool { return slices.Contains(first, p) })...)
}
