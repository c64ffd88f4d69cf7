//go:build bench

package layer7

import (
	"testing"

	"github.com/drover-lvs/drover/test/bench/rounds"
)

const (
	idleConnections = 5000
	memoryRounds    = 3 // at most: the figures hardly vary
)

// memoryTable measures the chosen rows of idle connections. It returns nil if there are none.
func (b *bench) memoryTable(t *testing.T, options rounds.Options) (table *rounds.Table) {
	for _, r := range []row{{"idle, plain", 6, all(plain)}, {"idle, TLS", 20, all(secure)}} {
		if !options.Chosen(r.name) {
			continue
		}

		if table == nil {
			table = &rounds.Table{
				Title:   "Memory per idle connection: median (least .. most)",
				Columns: []string{"case", "proxy", "kB", "target"},
			}
		}

		for i, e := range r.entries {
			var kB rounds.Values
			for range min(options.Rounds, memoryRounds) {
				t.Run(r.name+", "+e.way.name, func(t *testing.T) { kB = append(kB, b.idle(t, e, options.Scale(idleConnections))) })
			}

			name, target := "", ""
			if i == 0 {
				name = r.name
			}
			if i == len(r.entries)-1 && len(kB) > 0 {
				target = verdict(kB.Median(), r.target)
			}

			table.Row(map[string]any{"case": r.name, "proxy": e.way.name, "kB": kB}, name, e.way.name, kB.Text(1), target)
		}
	}

	return table
}

// idle returns by how many kB a new process grows for each connection that has carried one request. That includes
// garbage that is not collected yet.
func (b *bench) idle(t *testing.T, e entry, connections int) float64 {
	p := b.start(t, e.way)
	b.verify(t, p, e.load)
	before := p.memory()

	for range connections {
		conn, _, err := b.get(p, e.load)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}

	return float64(p.memory()-before) / 1000 / float64(connections)
}
