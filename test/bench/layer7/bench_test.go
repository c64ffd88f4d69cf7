//go:build bench

package layer7

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

const benchRounds = 9

// A row compares proxies under one load. The first entry is the yardstick.
type row struct {
	name    string
	target  float64 // for Drover, in multiples of the yardstick; 0 for none
	entries []entry
}

// An entry is one proxy under one load.
type entry struct {
	way  way
	load load
}

func all(l load) []entry { return []entry{{nginx, l}, {haproxy, l}, {drover, l}} }

var rows = []row{
	{"plain", 1.05, []entry{{nginx, plain}, {haproxy, plain}, {droverStandard, plain}, {drover, plain}}},
	{"TLS", 1.05, all(secure)},
	{"HTTP/2", 1.0, []entry{{nginx, http2}, {haproxy, http2}, {droverStandard, http2}, {drover, http2}}},
	{"100 KB", 1.0, []entry{{nginx, large}, {nginxDefault, large}, {haproxy, large}, {drover, large}}},
	{"cache hit", 0.7, []entry{{nginx, plain}, {drover, cached}}},
	{"access log", 1.25, []entry{{nginxLog, logged}, {droverLog, logged}}},
	{"new TLS", 1.25, []entry{{nginxHandshake, handshake}, {drover, handshake}}},
	{"local file", 1.1, []entry{{nginxFiles, plain}, {droverFiles, plain}}},
	{"local file, 1 MB", 1.25, []entry{{nginxFiles, huge}, {droverFiles, huge}}},
	{"FastCGI", 1.1, []entry{{nginxPHP, script}, {droverPHP, script}}},
	{"600 expressions", 1.0, []entry{{nginxRobots, screened}, {droverRobots, screened}}},
	{"10,000 sites", 1.1, []entry{{drover, plain}, {droverSites, plain}}},
	{"all CPUs", 0, []entry{{nginx, plain}, {droverFree, plain}}},
}

// TestBench prints the CPU time per request, the memory per idle connection, and the latency. A missed target does not
// fail it.
func TestBench(t *testing.T) {
	options, err := rounds.FromEnvironment(benchRounds)
	must.NoError(t, err)

	b := newBench(t)
	for _, table := range []*rounds.Table{b.cpuTable(t, options), b.memoryTable(t, options), b.latencyTable(t, options)} {
		if table == nil {
			continue
		}
		must.NoError(t, table.Print(os.Stdout))
	}
}

// cpuTable measures the chosen rows. It returns nil if there are none.
func (b *bench) cpuTable(t *testing.T, options rounds.Options) (table *rounds.Table) {
	cpu := func(p *process, l load) (float64, error) { return b.run(t.Context(), p, l, options.Scale(l.requests)) }
	for _, r := range rows {
		if !options.Chosen(r.name) {
			continue
		}

		if table == nil {
			table = &rounds.Table{
				Title:   "CPU per request: median (least .. most)",
				Columns: []string{"case", "proxy", "µs", "times the first", "target"},
			}
		}

		t.Run(r.name, func(t *testing.T) { r.report(t, table, b.measure(t, r, options, table, cpu)) })
	}

	return table
}

// A meter runs one round, and returns its figure in microseconds.
type meter func(*process, load) (float64, error)

// measure returns the figures of each entry, round by round. It leaves out the void rounds, and
// notes them in the table.
func (b *bench) measure(t *testing.T, r row, options rounds.Options, table *rounds.Table, m meter) []rounds.Values {
	proxies := make([]*process, len(r.entries))
	for i, e := range r.entries {
		proxies[i] = b.start(t, e.way)
		b.verify(t, proxies[i], e.load)
		if _, err := b.run(t.Context(), proxies[i], e.load, options.Scale(e.load.requests)); err != nil {
			t.Fatalf("warm up %s: %v", e.way.name, err)
		}
	}

	values := make([]rounds.Values, len(r.entries))
rounds:
	for round := range options.Rounds {
		micros := make([]float64, len(r.entries))
		for _, i := range rand.Perm(len(r.entries)) {
			e := r.entries[i]
			var err error
			if micros[i], err = m(proxies[i], e.load); err != nil {
				table.Note("%s: round %d is void: %s: %v", r.name, round+1, e.way.name, err)
				continue rounds
			}
		}

		for i, value := range micros {
			values[i] = append(values[i], value)
		}
	}

	for i, e := range r.entries {
		if e.load.logged {
			b.verifyLog(t, proxies[i])
		}
	}

	return values
}

func (r row) report(t *testing.T, table *rounds.Table, values []rounds.Values) {
	if len(values[0]) == 0 {
		t.Fatal("all rounds are void")
	}

	for i, e := range r.entries {
		ratio := values[i].Over(values[0])
		name := r.name
		times := ""
		target := ""
		if i > 0 {
			name = ""
			times = ratio.Text(2)
		}

		if i == len(r.entries)-1 && r.target > 0 {
			target = verdict(ratio.Median(), r.target)
		}

		table.Row(map[string]any{"case": r.name, "proxy": e.way.name, "microseconds": values[i], "ratio": ratio},
			name, e.way.name, values[i].Text(0), times, target)
	}
}

func verdict(value, target float64) string {
	if value > target {
		return fmt.Sprint(target, " missed")
	}
	return fmt.Sprint(target, " met")
}
