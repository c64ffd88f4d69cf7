//go:build bench

package layer7

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// clientRate is the requests per second of one client. With more, h2load sends bursts: its timer ticks every 10 ms.
const clientRate = 100

// latencyTable measures at half of nginx's highest rate. It returns nil if the row is not chosen.
func (b *bench) latencyTable(t *testing.T, options rounds.Options) *rounds.Table {
	r := row{"latency", 1.5, []entry{{nginx, plain}, {drover, plain}}}
	if !options.Chosen(r.name) {
		return nil
	}

	table := &rounds.Table{
		Title:   "Latency, 99th percentile: median (least .. most)",
		Columns: []string{"case", "proxy", "µs", "times the first", "target"},
	}

	t.Run(r.name, func(t *testing.T) {
		p := b.start(t, nginx)
		highest := 0.0
		for range 3 {
			rate, _, err := b.timed(t.Context(), p, plain, options.Scale(2*plain.requests)+32, "-c", "32")
			must.NoError(t, err)
			highest = max(highest, rate)
		}

		clients := max(1, int(highest/2/clientRate))
		table.Note("The rate is %d requests a second. nginx's highest is %.0f.", clients*clientRate, highest)
		r.report(t, table, b.measure(t, r, options, table, func(p *process, l load) (float64, error) {
			return b.paced(t.Context(), p, l, clients, options.Scale(2*clientRate))
		}))
	})

	return table
}

// paced sends at a fixed rate, and returns the 99th percentile. It returns an error if the rate is not reached.
func (b *bench) paced(ctx context.Context, p *process, l load, clients, requestsEach int) (float64, error) {
	// The clients start in ten groups, or they would all send at the same moment.
	rate, p99, err := b.timed(ctx, p, l, clients*requestsEach, "-c", strconv.Itoa(clients), "--rps", strconv.Itoa(clientRate),
		"--rate", strconv.Itoa((clients+9)/10), "--rate-period", "1ms")
	if want := float64(clients * clientRate); err == nil && rate < 0.95*want {
		err = fmt.Errorf("reached %.0f of %.0f requests a second", rate, want)
	}
	return p99, err
}

// timed returns the requests per second, and the 99th percentile of their times in microseconds. It
// leaves out the first and the last tenth, in which the connections open and close.
func (b *bench) timed(ctx context.Context, p *process, l load, requests int, clients ...string) (rate, p99 float64, err error) {
	file := filepath.Join(b.dir, "times")
	defer func() { _ = os.Remove(file) }() // h2load appends

	if err := b.send(ctx, p, l, requests, append(clients, "--h1", "--log-file", file)...); err != nil {
		return 0, 0, err
	}

	var ends, times []float64
	lines := slices.Collect(strings.Lines(string(must.Get(os.ReadFile(file)))))
	for _, line := range lines[requests/10 : requests-requests/10] {
		var start, status, micros float64
		must.Get(fmt.Sscan(line, &start, &status, &micros))
		ends = append(ends, start+micros)
		times = append(times, micros)
	}

	slices.Sort(times)
	return float64(len(ends)) / (slices.Max(ends) - slices.Min(ends)) * 1e6, times[len(times)*99/100], nil
}
