//go:build bench

package sync

import (
	"encoding/json"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// A director is a running one.
type director struct {
	*bench
	node string
	pid  int
}

func (b *bench) startDirector(node string) *director {
	d := &director{bench: b, node: node}
	d.run("datapath", "load", "--connections", fmt.Sprint(capacity))
	must.NoError(b.t, b.StartServer(b.t.Context(), node))
	processes := b.Status().Processes
	d.pid = processes[slices.IndexFunc(processes, func(p lab.ProcessStatus) bool { return p.Node == node })].PID
	return d
}

func (d *director) run(args ...string) []byte {
	out, err := d.Exec(d.t.Context(), d.node, append([]string{d.Config.Program}, args...)...)
	must.NoError(d.t, err)
	return out
}

// cpu returns the CPU time of the whole process so far.
func (d *director) cpu() time.Duration {
	var used unix.Timespec
	must.NoError(d.t, unix.ClockGettime(int32(^d.pid<<3|2), &used)) // as clock_getcpuclockid(3) makes it
	return time.Duration(used.Nano())
}

func (d *director) sync() status.SyncStatus {
	var out struct{ Director status.SyncStatus }
	must.NoError(d.t, json.Unmarshal(d.run("sync", "--json"), &out))
	return out.Director
}

// poll waits for a status, with pauses that leave the CPUs to the directors.
func (d *director) poll(what string, holds func(status.SyncStatus) bool) {
	for deadline := time.Now().Add(must.Timeout); ; {
		time.Sleep(500 * time.Millisecond)
		if s := d.sync(); holds(s) {
			return
		} else if time.Now().After(deadline) {
			d.t.Fatalf("timed out: %s %s: %+v", d.node, what, s)
		}
	}
}

// awaitPeers waits until the director has the tables of n peers, and lags behind none by more than a second.
func (d *director) awaitPeers(n int) {
	d.poll("is in step", func(s status.SyncStatus) bool {
		return len(s.Peers) == n &&
			!slices.ContainsFunc(s.Peers, func(p status.SyncPeer) bool { return !p.Synced || p.Behind.Seconds > 1 })
	})
}

// awaitSteady waits until the director gets about two records for each new connection, and so no backlog.
func (d *director) awaitSteady() {
	received := math.NaN()
	ticks := 0.0
	d.poll("gets no backlog", func(s status.SyncStatus) bool {
		r := float64(s.Counters["received_connections"])
		t := float64(d.ticks.Load())
		each := (r - received) / (t - ticks) / float64(d.batch)
		received, ticks = r, t
		time.Sleep(time.Second)
		return each > 1.7 && each < 2.3
	})
}

// checkTable fails unless the director has each connection of the batches from first on, in the
// right state, and takes no older one for open. Call it once the clients have stopped, and before
// the first of these connections expires.
func (d *director) checkTable(first int) {
	ticks := int(d.ticks.Load())
	var received uint64
	d.poll("has heard all", func(s status.SyncStatus) bool {
		time.Sleep(time.Second) // a sender may take this long to see that a connection has closed
		before := received
		received = s.Counters["received_connections"]
		return received == before &&
			!slices.ContainsFunc(s.Peers, func(p status.SyncPeer) bool { return p.Behind.Datagrams > 0 })
	})

	established := map[netip.AddrPort]bool{}
	open := 0

	for line := range strings.Lines(string(d.run("ipvsadm", "-Lnc"))) {
		if f := strings.Fields(line); f[0] == "TCP" {
			established[netip.MustParseAddrPort(f[3])] = f[2] == "ESTABLISHED"
		}
	}

	missing, wrong := 0, 0
	for n := min(first, ticks-openTicks); n < ticks; n++ {
		for i := range d.batch {
			is, there := established[netip.AddrPortFrom(clientOf(n).Addr(), clientOf(n).Port()+uint16(i))]
			if !there {
				missing++
			} else if is != (n >= ticks-openTicks) {
				wrong++
			}
		}
	}

	for _, is := range established {
		if is {
			open++
		}
	}

	if want := openTicks * d.batch; missing > 0 || wrong > 0 || open != want {
		d.t.Errorf("%s lacks %d connections, and has %d in the wrong state; %d are open, want %d",
			d.node, missing, wrong, open, want)
	}
}
