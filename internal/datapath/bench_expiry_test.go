//go:build bench

package datapath

import (
	"fmt"
	"os"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

const (
	expiryRounds      = 3
	expiryConnections = 1_000_000
	expiryTimeout     = 3 * time.Second // long beside the second in which they are made
)

// TestBenchExpiry lets a million connections run out within a second or so, with the real timer, and
// prints how long that holds the timer's CPU: the longest callback as the timer counts it, and the longest
// time in which a thread that spins on that CPU did not run, beside the same without connections.
func TestBenchExpiry(t *testing.T) {
	const name = "expiry of 1,000,000"
	options, err := rounds.FromEnvironment(expiryRounds)
	must.NoError(t, err)
	if !options.Chosen(name) {
		return
	}

	c := benchCase{name: name, flows: expiryConnections, forward: lvs.DirectRoute, fresh: true}.complete(options)
	b := newBench(t, loadGenerator(t, 1), c, DefaultConnections)
	must.NoError(t, startTimer(b.objects.StartTimer))
	must.NoError(t, b.table.SetTimeouts(lvs.Timeouts{TCP: expiryTimeout}))
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // its pauses would be taken for the timer's

	var callback, idle, busy rounds.Values
	turns := min(options.Rounds, expiryRounds)
	for range turns {
		longest, quiet, held := b.expire()
		callback = append(callback, longest)
		idle = append(idle, quiet)
		busy = append(busy, held)
	}

	table := rounds.Table{
		Title:   fmt.Sprintf("%d connections expire at once, milliseconds: median (least .. most)", c.flows),
		Columns: []string{"longest", "ms"},
	}

	row := func(what string, v rounds.Values) {
		table.Row(map[string]any{"longest": what, "ms": v}, what, v.Text(3))
	}
	row("callback of the timer", callback)
	row("time that its CPU did not run a spinning thread", busy)
	row("the same without connections", idle)
	table.Note("%d rounds. The hypervisor and interrupts hold a CPU too, hence the last row.", turns)
	must.NoError(t, table.Print(os.Stdout))
}

// expire creates the connections and waits until all have expired. It returns, in ms, the longest timer callback and
// the longest stall of the CPU before and during the expiry.
func (b *bench) expire() (callback, idle, busy float64) {
	b.t.Helper()

	sweeps, err := mapArray[directorSweep](b.objects.Sweeps)
	must.NoError(b.t, err)
	defer func() { must.NoError(b.t, sweeps.close()) }()

	idle = longestHeld(b.t, time.Now().Add(2*time.Second), func() bool { return false })
	for _, flags := range []string{"S", "A"} {
		newStream(b.t, b.generator, b.rig, b.benchCase, flags, b.objects.DroverXdp).send(b.flows)
	}

	if n := b.live(); n < b.flows-b.flows/strays {
		b.t.Fatalf("%d connections are there, want %d", n, b.flows)
	}

	atomic.StoreUint32(&sweeps.at(0).Longest, 0)
	gone := func() bool { return b.live() == 0 }
	busy = longestHeld(b.t, time.Now().Add(30*time.Second), gone)
	if !gone() {
		b.t.Fatal("connections do not expire")
	}

	return float64(atomic.LoadUint32(&sweeps.at(0).Longest)) / 1e6, idle, busy
}

func (b *bench) live() int {
	b.t.Helper()
	live, err := connectionsInUse(b.objects.Pool, b.objects.Credits)
	must.NoError(b.t, err)
	return int(live)
}

// longestHeld spins at real-time priority, and returns the longest time in which it did not run, in ms.
func longestHeld(t *testing.T, deadline time.Time, done func() bool) float64 {
	t.Helper()

	schedule := func(policy, priority uint32) {
		must.NoError(t, unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: policy, Priority: priority}, 0))
	}
	schedule(unix.SCHED_FIFO, 1)
	defer schedule(unix.SCHED_NORMAL, 0)

	var longest time.Duration
	for time.Now().Before(deadline) && !done() {
		// The kernel takes the CPU from a thread that leaves others nothing for most of a second
		// (sched_rt_runtime_us).
		end := time.Now().Add(300 * time.Millisecond)
		for last := time.Now(); last.Before(end); {
			now := time.Now()
			longest = max(longest, now.Sub(last))
			last = now
		}

		time.Sleep(50 * time.Millisecond)
	}

	return float64(longest.Nanoseconds()) / 1e6
}
