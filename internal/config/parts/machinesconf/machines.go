// Package machinesconf reads the block machines.
package machinesconf

import (
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Part defines the block machines.
var Part = &config.Part{
	Keyword: "machines",
	Help:    "polls the agents of the real servers, and the other directors, for their state",
	Sections: func() []keyword.Section {
		return []keyword.Section{
			machinesKeywords.Section("machines"),
		}
	},
	Begin: func(b *config.Builder) config.PartBuilder { return &builder{Builder: b} },
	Write: write,
}

// Of returns the machines block of a configuration, or nil.
func Of(c *config.Config) *Machines { return config.Get[*Machines](c) }

type builder struct {
	*config.Builder
	machines *Machines // nil until the first block begins
}

// Machines is the machines block: how a director reaches the agents on its real servers, and the other directors.
type Machines struct {
	KeyFile      string
	Directors    []netip.Addr // may include this director
	AgentPort    uint16
	DirectorPort uint16
}

var machinesKeywords = keyword.Table[builder]{
	parse.Row("director", "ADDRESS of a director, one line for each. The directors then show each other's status",
		(*builder).readDirector),
	parse.Once("key_file", "the key that drover machines key has made; default: /etc/drover/director.key",
		func(b *builder, s *syntax.Statement) {
			if path := b.Text(s); filepath.IsAbs(path) {
				b.machines.KeyFile = path
			} else if path != "" {
				b.Errorf(s, "%q: expected a path that begins with /", path)
			}
		}),
	parse.Once("agent_port", "the agents' TCP port; default: 8850", func(b *builder, s *syntax.Statement) {
		if n, ok := b.NumberIn(s, b.Text(s), 1, 65535); ok {
			b.machines.AgentPort = uint16(n)
		}
	}),
	parse.Once("director_port", "the directors' TCP port; default: 8851", func(b *builder, s *syntax.Statement) {
		if n, ok := b.NumberIn(s, b.Text(s), 1, 65535); ok {
			b.machines.DirectorPort = uint16(n)
		}
	}),
}

// Read implements config.PartBuilder.
func (b *builder) Read(s *syntax.Statement) {
	if b.machines == nil {
		b.machines = &Machines{KeyFile: "/etc/drover/director.key", AgentPort: 8850, DirectorPort: 8851}
		config.Set(b.Config, b.machines)
		b.HasLoadReports = true
	}
	parse.MergedBlock(b, "machines", machinesKeywords, s)
}

// Finish does nothing: Read has checked the block.
func (*builder) Finish(config.Stage) {}

func (b *builder) readDirector(s *syntax.Statement) {
	if len(s.Values()) != 1 {
		b.Errorf(s, "expected one address")
		return
	}

	m := b.machines
	text := s.Values()[0]
	if a, ok := parse.Addr(text); !ok || a.IsMulticast() || a.IsUnspecified() {
		b.Errorf(s, "%q: expected the IP address of a director", text)
	} else if !slices.Contains(m.Directors, a) {
		m.Directors = append(m.Directors, a)
	}
}

func write(p *config.Writer, file *config.Config) {
	if m := Of(file); m != nil {
		p.Block("machines", "", func() { m.write(p) })
	}
}

func (m *Machines) write(p *config.Writer) {
	for _, a := range m.Directors {
		p.Each("director", a.String())
	}
	p.Value("key file", m.KeyFile)
	p.Value("agent port", int(m.AgentPort))
	p.Value("director port", int(m.DirectorPort))
}
