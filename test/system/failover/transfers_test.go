package failover

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/transfer"
	"github.com/drover-lvs/drover/test/tier"
)

// withSync turns on connection sync, with no tuning. mass_failure_guard makes a director that was
// cut off keep its pools, because it is MASTER as soon as it is back.
const withSync = `drover {
 mass_failure_guard 70
 connection_sync {
  interface eth0
  no_key
 }
}
`

const (
	// openTransfers are kept open through each family's VIP: half of them are downloads, half uploads.
	openTransfers = 200
	// longestStandstill is what a transfer may wait: for the other director, and for TCP, which
	// doubles its pauses meanwhile.
	longestStandstill = 5 * time.Second
)

// failures are the ways in which the active director fails, each with its repair.
var failures = []struct {
	name       string
	fail, back func(*pair)
}{
	{"killed", func(p *pair) { p.send(unix.SIGKILL) }, (*pair).startAgain},
	{"cut off", func(p *pair) { p.ports("nomaster") }, func(p *pair) { p.ports("master %s") }},
	{"stopped", func(p *pair) { p.send(unix.SIGSTOP) }, func(p *pair) { p.send(unix.SIGCONT) }},
	{"rebooted", (*pair).powerOff, (*pair).powerOn},
	{"its cables pulled", func(p *pair) { p.ports("down") }, func(p *pair) { p.ports("up") }},
}

// TestFailoverTransfers makes the active director fail in each way, and come back. No open transfer
// may break or stall for long. The test is not parallel, because a takeover is decided in a third
// of a second.
func TestFailoverTransfers(t *testing.T) {
	for _, mode := range []lab.Mode{lab.DR, lab.NAT, lab.TUN, lab.FNAT} {
		t.Run(string(mode), func(t *testing.T) {
			tier.Case(t, mode == lab.DR)

			p := newPair(t, mode, "")
			services := []netip.AddrPort{netip.AddrPortFrom(p.Topology.VIP(lab.V4), httpPort), netip.AddrPortFrom(p.Topology.VIP(lab.V6), httpPort)}
			transfers := transfer.New(p.Lab, openTransfers/2, services...)
			t.Cleanup(transfers.Close)

			p.fill(transfers)
			p.awaitConnections(lab.Directors[1], openTransfers*len(services))

			for _, f := range failures {
				p.through(transfers, f.name, func() { f.fail(p) }, lab.Directors[1])
				p.through(transfers, f.name+", and back", func() { f.back(p) }, lab.Directors[0])
			}

			p.fill(transfers)
			p.judge(transfers.End(), "at their end")
		})
	}
}

func TestSlowFailoverTransfers(t *testing.T) {
	tier.Slow(t)
	TestFailoverTransfers(t)
}

// through calls happen, which must move the VIPs to the director named by to. It waits until each
// transfer has made progress since then, or has broken.
func (p *pair) through(transfers *transfer.Set, name string, happen func(), to string) {
	p.t.Helper()

	p.fill(transfers)
	happen()
	p.master(to)

	since := time.Now()
	eventually(p.t, limit, func() string {
		if n := transfers.Standing(since); n > 0 {
			return fmt.Sprintf("%s: %d transfers stand still", name, n)
		}
		return ""
	})

	p.judge(transfers.Tally(), name)
}

// awaitConnections waits until a director has n established connections. Sync is asynchronous, so a
// connection is lost if its director dies right after it was opened.
func (p *pair) awaitConnections(director string, n int) {
	p.t.Helper()

	eventually(p.t, limit, func() string {
		if got := strings.Count(p.Run(director, "ipvsadm -Lnc"), "ESTABLISHED"); got < n {
			return fmt.Sprintf("%s has %d connections, want %d", director, got, n)
		}
		return ""
	})
}

// fill opens the missing transfers: all at first, and later replacements for broken ones.
func (p *pair) fill(transfers *transfer.Set) {
	p.t.Helper()
	if err := transfers.Fill(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
}

func (p *pair) judge(tally transfer.Tally, when string) {
	p.t.Helper()

	text := fmt.Sprintf("%s, %s: %d go on, longest standstill %v, broken %v",
		p.Config.Mode, when, tally.Open, tally.Longest.Round(time.Millisecond), tally.Broken)
	if tally.Lost() > 0 || tally.Longest > longestStandstill {
		p.t.Error(text)
		return
	}

	p.t.Log(text)
}
