//go:build bench

package system

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestBenchConnectionRoutes measures the routes that read a table of two million connections, each
// of another client, beside ipvsadm -Lnc.
func TestBenchConnectionRoutes(t *testing.T) {
	const connections = 2_000_000
	c := newCluster(t, lab.Config{})
	c.run(lab.Director, fmt.Sprint("drover datapath load --connections ", connections+100_000))
	c.balance(lab.V6, "rs1")
	c.adoptMany(connections)

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(steadyPool), 0o644))

	pid := c.direct(file).Process.Pid
	measure := func(name string, f func()) {
		var took []time.Duration
		for range 3 {
			begin := time.Now()
			f()
			took = append(took, time.Since(begin).Round(time.Millisecond))
		}

		memory, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		t.Logf("%-22s %v, the director's %s", name, took, regexp.MustCompile(`RssAnon.*`).Find(memory))
	}

	var counts rules.ConnectionCounts
	measure("ipvsadm -Lnc", func() { c.typeLine("ipvsadm -Lnc >/dev/null") })
	measure("a page", func() { c.call("GET /v1/connections", nil, nil) })
	measure("a page without a match", func() { c.call("GET /v1/connections", fields{"client": "192.0.2.1"}, nil) })
	measure("counts", func() { c.call("GET /v1/connections/counts", nil, &counts) })
	measure("a drain's progress", func() {
		c.call("GET /v1/drain", fields{"service": c.vip(lab.V6, 80), "server": c.rip("rs1", lab.V6, 80)}, nil)
	})
	measure("explain", func() { c.run(lab.Director, "drover explain tcp 203.0.113.7:1 192.0.2.100:80") })
	check(t, "connections", connections, counts.Total)
}

func (c *cluster) adoptMany(n int) {
	one := lvs.SyncedConnection{
		Protocol: lvs.TCP, Forwarding: lvs.DirectRoute, State: lvs.StateEstablished, Timeout: time.Hour,
		Virtual: netip.MustParseAddrPort(c.vip(lab.V6, 80)), Destination: netip.MustParseAddrPort(c.rip("rs1", lab.V6, 80)),
	}

	err := c.Do(lab.Director, func() (err error) {
		mirror := datapath.NewMirror()
		defer mirror.Close()

		for i := 0; i < n && err == nil; i++ {
			one.Client = netip.AddrPortFrom(netip.AddrFrom16([16]byte{0x20, 0x01, 0x0d, 0xb8, 13: byte(i >> 16), byte(i >> 8), byte(i)}), 1024)
			_, err = mirror.Adopt([]lvs.SyncedConnection{one})
		}

		return err
	})
	must.NoError(c.t, err)
}
