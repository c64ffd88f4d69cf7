package config

import (
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Machines is the machines block: how a director reaches the agents on its real servers, and the other directors.
type Machines struct {
	KeyFile      string
	Directors    []netip.Addr // may include this director
	AgentPort    uint16
	DirectorPort uint16
}

var machinesBlock = &blockKind{name: "machines", rows: []row{
	{"director", Acted, "ADDRESS of a director, one line for each; they show each other's status", (*builder).readDirector},
	{"key_file", Acted, "made by drover machines key; /etc/drover/director.key", func(b *builder, s *syntax.Statement) {
		if path := b.text(s); filepath.IsAbs(path) {
			drover(b).Machines.KeyFile = path
		} else if path != "" {
			b.Errorf(s, "%q: expected a path that begins with /", path)
		}
	}},
	{"agent_port", Acted, "TCP; 8850", func(b *builder, s *syntax.Statement) {
		if n, ok := b.numberIn(s, b.text(s), 1, 65535); ok {
			drover(b).Machines.AgentPort = uint16(n)
		}
	}},
	{"director_port", Acted, "TCP; 8851", func(b *builder, s *syntax.Statement) {
		if n, ok := b.numberIn(s, b.text(s), 1, 65535); ok {
			drover(b).Machines.DirectorPort = uint16(n)
		}
	}},
}}

func (b *builder) readMachines(s *syntax.Statement) {
	if drover(b).Machines == nil {
		drover(b).Machines = &Machines{KeyFile: "/etc/drover/director.key", AgentPort: 8850, DirectorPort: 8851}
	}
	opens(machinesBlock)(b, s)
}

func (b *builder) readDirector(s *syntax.Statement) {
	if len(s.Values()) != 1 {
		b.Errorf(s, "expected one address")
		return
	}
	m, text := drover(b).Machines, s.Values()[0]
	if a, ok := parseAddress(text); !ok || a.IsMulticast() || a.IsUnspecified() {
		b.Errorf(s, "%q: expected the IP address of a director", text)
	} else if !slices.Contains(m.Directors, a) {
		m.Directors = append(m.Directors, a)
	}
}

func (p *sectionWriter) machines(m *Machines) {
	for _, a := range m.Directors {
		p.each("director", a.String())
	}
	p.value("key file", m.KeyFile)
	p.value("agent port", int(m.AgentPort))
	p.value("director port", int(m.DirectorPort))
}
