//go:build bench

package http

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

const (
	benchRounds  = 9
	benchSeconds = 1 // of one load, in one round
)

// A load is what the client does for one table.
type load struct {
	name   string
	unit   string
	digits int
	run    func(ctx context.Context, r *row, seconds int) (speed float64, failed int, err error)
}

var loads = []load{
	{"keep-alive", "requests/s", 0, keepAlive},
	{"a connection each", "requests/s", 0, connectionEach},
	{"bulk to the server", "Gbit/s", 1, upload},
	{"bulk to the client", "Gbit/s", 1, download},
}

// A row is a balancer that is up, and what was measured.
type row struct {
	balancer
	cluster *lab.Lab
	asked   netip.Addr
	speed   []rounds.Values
	failed  []int
}

// TestBench prints a table for each load. It fails on nothing but an error: speed is for people to judge.
func TestBench(t *testing.T) {
	options, err := rounds.FromEnvironment(benchRounds)
	must.NoError(t, err)

	// An interrupt ends the test, and so its cleanups are made.
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	rows := start(ctx, t, options)
	if len(rows) == 0 {
		t.Skip("DROVER_BENCH matches no way")
	}

	order := slices.Clone(rows)
	for range options.Rounds {
		for i, l := range loads {
			for _, r := range order {
				speed, failed, err := l.run(ctx, r, benchSeconds)
				if err != nil {
					t.Fatalf("%s, %s: %v", r.name, l.name, err)
				}
				r.speed[i] = append(r.speed[i], speed)
				r.failed[i] = r.failed[i] + failed
			}
		}

		slices.Reverse(order) // nobody is always first
	}

	for i := range loads {
		must.NoError(t, tableOf(i, rows).Print(os.Stdout))
	}

	fmt.Printf("\n%d rounds, the ways in turn, over veth devices as Linux makes them.\n", options.Rounds)
	fmt.Println("The client, the director and the server share this machine's CPUs.")
}

// start makes the labs of the chosen balancers. What this machine or this Drover has not got is left out,
// aloud.
func start(ctx context.Context, t *testing.T, options rounds.Options) (rows []*row) {
	t.Helper()

	for _, b := range balancers {
		if !options.Chosen(b.name) {
			continue
		}

		cluster, asked, err := b.up(ctx, t)
		switch {
		case err == nil:
			rows = append(rows, &row{b, cluster, asked, make([]rounds.Values, len(loads)), make([]int, len(loads))})
		case b.may:
			fmt.Printf("%s: left out: %v\n", b.name, err)
		default:
			t.Fatalf("%s: %v", b.name, err)
		}
	}

	return rows
}

// tableOf compares the ways under one load: with the yardstick, or without it with the first.
func tableOf(i int, rows []*row) *rounds.Table {
	l := loads[i]
	base := rows[max(0, slices.IndexFunc(rows, func(r *row) bool { return r.name == yardstick }))]
	table := &rounds.Table{
		Title:   l.name + ": median (least .. most)",
		Columns: []string{"way", l.unit, "of " + base.name, "failed"},
	}

	for _, r := range rows {
		share := r.speed[i].Over(base.speed[i])
		table.Row(map[string]any{"way": r.name, "per_second": r.speed[i], "ratio": share, "failed": r.failed[i]},
			r.name, r.speed[i].Text(l.digits), share.Text(2), fmt.Sprint(r.failed[i]))
	}

	return table
}
