//go:build bench

// Package sync measures what connection sync costs with more and more active directors, at the same rate of connections.
package sync

import (
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

const (
	rate   = 2000 // connections a second, through all directors together
	round  = 4 * time.Second
	closed = 2 // seconds for which a closed connection stays in the tables
)

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }

type bench struct {
	*fleet.Fleet
	t                *testing.T
	active           []string
	datagrams, bytes atomic.Int64 // of all directors, as a listener on their network sees them
}

// A reading has the totals so far. CPU time is the mean of the active directors.
type reading struct {
	at                         time.Time
	cpu, datagrams, bytes, all float64
}

func TestBench(t *testing.T) {
	options, err := rounds.FromEnvironment(3)
	must.NoError(t, err)
	b := newBench(t)
	table := rounds.Table{Title: "Connection sync", Columns: []string{
		"directors", "connections/s", "idle CPU, ms/s", "CPU, ms/s", "us a connection", "datagrams/s", "kB/s", "bytes a connection", "entries",
	}}
	for _, n := range []int{2, 3, 4, 6, 8} {
		if !options.Chosen(fmt.Sprint(n)) {
			continue
		}
		b.activate(n)
		var served, idleCPU, cpu, each, datagrams, bytes, size, entries rounds.Values
		for range options.Rounds {
			idle := b.perSecond(nil)
			arrivals := b.Arrive(options.Scale(rate), b.Services()[0])
			time.Sleep(closed * time.Second)
			busy := b.perSecond(arrivals)
			entries = append(entries, float64(b.syncOf(b.active[0]).Connections))
			if broken := arrivals.End().Broken; len(broken) > 0 {
				table.Note("%d directors: connections broke, so the row is void: %v", n, broken)
			}
			served, idleCPU, cpu = append(served, busy.all), append(idleCPU, idle.cpu*1e3), append(cpu, busy.cpu*1e3)
			each, size = append(each, (busy.cpu-idle.cpu)*1e6/busy.all), append(size, (busy.bytes-idle.bytes)/busy.all)
			datagrams, bytes = append(datagrams, busy.datagrams), append(bytes, busy.bytes/1e3)
		}
		median := func(v rounds.Values) string { return fmt.Sprintf("%.0f", v.Median()) }
		table.Row(map[string]any{"directors": n, "cpu_ms": cpu, "us_a_connection": each, "datagrams": datagrams, "kB": bytes, "entries": entries},
			fmt.Sprint(n), median(served), median(idleCPU), median(cpu), each.Text(1), median(datagrams), median(bytes), median(size), median(entries))
	}
	table.Note("CPU time and entries are those of one director; datagrams and their payload are those of all.")
	must.NoError(t, table.Print(os.Stdout))
}

func newBench(t *testing.T) *bench {
	f, err := fleet.Up(t.Context(), fleet.Config{
		Lab: lab.Config{Name: leftover.Prefix() + "sync", Program: os.Getenv("DROVER"), Family: lab.V4, Directors: 8}, Router: fleet.NoRouter,
		Settings: fleet.Settings{Neighbor: "hold_time 9", More: fmt.Sprintf("global_defs {\nlvs_timeouts tcpfin %d\n}\n", closed)},
	})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, f.Down()) })
	b := &bench{Fleet: f, t: t}
	var listener *net.UDPConn
	must.NoError(t, f.Do(lab.Servers[0], func() error {
		on, err := net.InterfaceByName("eth0")
		if err == nil {
			listener, err = net.ListenMulticastUDP("udp4", on, net.UDPAddrFromAddrPort(netip.AddrPortFrom(connsync.DefaultGroup, connsync.PeerPort)))
		}
		return err
	}))
	must.NoError(t, listener.SetReadBuffer(4<<20))
	t.Cleanup(func() { listener.Close() })
	go func() {
		buffer := make([]byte, 1<<16)
		for n, err := listener.Read(buffer); err == nil; n, err = listener.Read(buffer) {
			b.datagrams.Add(1)
			b.bytes.Add(int64(n))
		}
	}()
	return b
}

// activate starts directors until n run, and routes to them once they are in step.
func (b *bench) activate(n int) {
	b.active = b.Directors[:n]
	for _, node := range b.active {
		must.NoError(b.t, b.StartServer(b.t.Context(), node))
	}
	deadline := time.Now().Add(time.Minute)
	for _, node := range b.active {
		for {
			peers := b.syncOf(node).Peers
			if len(peers) == n-1 && !slices.ContainsFunc(peers, func(p status.SyncPeer) bool { return !p.Synced }) {
				break
			}
			if time.Sleep(100 * time.Millisecond); time.Now().After(deadline) {
				b.t.Fatalf("%s is not in step: %+v", node, peers)
			}
		}
	}
	must.NoError(b.t, b.SetRoutes(b.active...))
}

func (b *bench) syncOf(node string) status.SyncStatus {
	text, err := b.Exec(b.t.Context(), node, "drover", "sync", "--json")
	must.NoError(b.t, err)
	var out struct{ Director status.SyncStatus }
	must.NoError(b.t, json.Unmarshal(text, &out))
	return out.Director
}

// perSecond waits for a round, and returns by how much each total has grown per second.
func (b *bench) perSecond(arrivals *fleet.Arrivals) reading {
	from := b.read(arrivals)
	time.Sleep(round)
	to := b.read(arrivals)
	s := to.at.Sub(from.at).Seconds()
	return reading{cpu: (to.cpu - from.cpu) / s, datagrams: (to.datagrams - from.datagrams) / s, bytes: (to.bytes - from.bytes) / s, all: (to.all - from.all) / s}
}

func (b *bench) read(arrivals *fleet.Arrivals) (r reading) {
	for _, p := range b.Status().Processes {
		if slices.Contains(b.active, p.Node) {
			var used unix.Timespec
			must.NoError(b.t, unix.ClockGettime(int32(^p.PID<<3|2), &used)) // as clock_getcpuclockid(3) makes it
			r.cpu += time.Duration(used.Nano()).Seconds() / float64(len(b.active))
		}
	}
	if arrivals != nil {
		served, _ := arrivals.Count().Totals()
		r.all = float64(served)
	}
	r.at, r.datagrams, r.bytes = time.Now(), float64(b.datagrams.Load()), float64(b.bytes.Load())
	return r
}
