//go:build bench

package sync

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// The load of the capacity plan.
const (
	senders    = 3
	rate       = 50_000 // connections a second, through all senders together
	openTime   = 10 * time.Second
	closedTime = 20 * time.Second // in the tables
	capacity   = 1 << 22
)

const round = 2 * time.Second

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }

type bench struct {
	*fleet.Fleet
	t         *testing.T
	rounds    int
	senders   []*director
	entrances []*entrance
	batch     int          // connections of a tick
	ticks     atomic.Int64 // so far
}

// costs are what one receiver's rounds have measured. CPU time is that of a whole process, in µs
// for each connection of the group.
type costs struct {
	rate, receiver rounds.Values
	sender         rounds.Values // the mean; each sends a third of the connections, and receives the others
	entries        int
	joined         time.Duration
}

// TestBench lets three directors share the load. Once their tables have stopped growing, a fourth
// joins, and only receives.
func TestBench(t *testing.T) {
	options, err := rounds.FromEnvironment(5)
	must.NoError(t, err)
	b := newBench(t, options)
	c := b.measure(b.Directors[senders])
	must.NoError(t, b.Down())

	newDR := newDRCost(t)
	table := rounds.Table{
		Title:   "CPU time of connection sync, for a connection's opening and closing: median (least .. most)",
		Columns: []string{"director", "us", "times new DR", "% of a core"},
	}

	add := func(name string, us rounds.Values) {
		ratios := us.Map(func(us float64) float64 { return us * 1e3 / newDR.Median() })
		table.Row(map[string]any{"director": name, "us": us, "ratio": ratios}, name, us.Text(2), ratios.Text(1), fmt.Sprintf("%.0f", us.Median()*c.rate.Median()/1e4))
	}

	add("each of 3 senders", c.sender)
	add("the receiver", c.receiver)
	table.Note("%s connections/s; %d entries; in step after %.0f s.", c.rate.Text(0), c.entries, c.joined.Seconds())
	table.Note("A new DR connection takes the data path %s ns.", newDR.Text(0))
	must.NoError(t, table.Print(os.Stdout))
}

// newDRCost returns the ns of "new DR, rr" in make bench, whose test binary DROVER_DATAPATH_TEST names.
func newDRCost(t *testing.T) rounds.Values {
	cmd := exec.CommandContext(t.Context(), os.Getenv("DROVER_DATAPATH_TEST"), "-test.run=^TestBench$")
	cmd.Env = append(os.Environ(), "DROVER_BENCH=^new DR, rr$", "DROVER_BENCH_ROUNDS=3", "DROVER_BENCH_SCALE=1", "DROVER_BENCH_JSON=1")
	out, err := cmd.CombinedOutput()

	var table struct {
		Rows []struct {
			NS rounds.Values `json:"today_ns"`
		}
	}

	_, text, _ := bytes.Cut(out, []byte("\n{"))
	if err != nil || json.NewDecoder(bytes.NewReader(slices.Concat([]byte("{"), text))).Decode(&table) != nil || len(table.Rows) != 1 {
		t.Fatalf("measure the data path, as make bench-sync does: %v\n%s", err, out)
	}

	return table.Rows[0].NS
}

func newBench(t *testing.T, options rounds.Options) *bench {
	f, err := fleet.Up(t.Context(), fleet.Config{
		Lab: lab.Config{Name: leftover.Prefix() + "sync", Program: os.Getenv("DROVER"), Family: lab.V4, Directors: senders + 1}, Router: fleet.NoRouter,
		Settings: fleet.Settings{Neighbor: "hold_time 9", More: fmt.Sprintf("global_defs {\nlvs_timeouts tcpfin %.0f\n}\n",
			closedTime.Seconds())},
	})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, f.Down()) })

	b := &bench{Fleet: f, t: t, rounds: options.Rounds, batch: options.Scale(fullBatch)}
	for _, node := range f.Directors[:senders] {
		b.senders = append(b.senders, b.startDirector(node))
	}

	for _, d := range b.senders {
		d.awaitPeers(senders - 1)
		b.entrances = append(b.entrances, openEntrance(t, f, d.node))
	}

	return b
}

// measure runs a receiver under load, and checks that every connection of the rounds has reached it.
func (b *bench) measure(node string) (c costs) {
	stop := b.start()
	time.Sleep(openTime + closedTime)
	receiver := b.startDirector(node)
	started := time.Now()
	receiver.awaitPeers(senders)
	c.joined = time.Since(started)
	receiver.awaitSteady()

	first := b.ticks.Load()
	b.t.Logf("%s, process %d: the rounds begin", node, receiver.pid)

	for range b.rounds {
		began := time.Now()
		ticks := b.ticks.Load()
		received := receiver.cpu()
		sent := b.sendersCPU()

		time.Sleep(round)
		n := float64(b.ticks.Load()-ticks) * float64(b.batch)
		c.rate = append(c.rate, n/time.Since(began).Seconds())
		c.receiver = append(c.receiver, (receiver.cpu()-received).Seconds()*1e6/n)
		c.sender = append(c.sender, (b.sendersCPU()-sent).Seconds()*1e6/n)
	}

	s := receiver.sync()
	stop()
	c.entries = s.Connections
	if wanted := float64(b.batch) / tick.Seconds(); c.rate.Median() < 0.98*wanted {
		b.t.Errorf("the clients opened %.0f connections a second, want %.0f", c.rate.Median(), wanted)
	}

	for _, p := range s.Peers {
		if p.Behind.Seconds > 1 {
			b.t.Errorf("%s has not kept up: it is %.1f s behind %v", node, p.Behind.Seconds, p.Address)
		}
	}

	receiver.checkTable(int(max(first, b.ticks.Load()-int64(2*openTicks))))
	return c
}

func (b *bench) sendersCPU() (mean time.Duration) {
	for _, d := range b.senders {
		mean += d.cpu() / senders
	}
	return mean
}
