package system

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowNewConnectionsSurvive: with quick_probe, no connection fails that begins after rs2 has
// died. The checks run once an hour, so only the probe can take rs2 out. A flood of SYNs that never
// complete takes no server out.
func TestSlowNewConnectionsSurvive(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	kill := func(c *cluster) error { return c.KillServer(c.t.Context(), "rs2") }
	cut := func(c *cluster) error { return c.Unplug("rs2") }
	for _, row := range []struct {
		name   string
		mode   lab.Mode
		family lab.Family
		flood  bool
		fault  func(*cluster) error
	}{
		{"DR, flooded and killed", lab.DR, lab.V4, true, kill},
		{"NAT, flooded and killed", lab.NAT, lab.V4, true, kill},
		{"TUN, IPv6, killed", lab.TUN, lab.V6, false, kill},
		{"DR, power cut", lab.DR, lab.V4, false, cut},
		{"NAT, power cut", lab.NAT, lab.V4, false, cut},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			cfg := lab.Config{Mode: row.mode, Family: row.family, Server: lab.Nginx}
			text := poolOf(cfg, row.family, "quick_probe", 1, 2, 3)
			text = strings.NewReplacer("delay_loop 0.2", "delay_loop 3600", "connect_timeout 1", "connect_timeout 60\n   warmup 0").Replace(text)

			c, _ := directed(t, cfg, "drover {\n metrics 127.0.0.1:9650\n}\n"+text)
			must.NoError(t, c.QuietPorts(httpPort))

			eventually(t, limit, func() string {
				if log := c.run(lab.Director, "drover logs"); strings.Count(log, "success.") < len(lab.Servers) {
					return "not every check has passed:\n" + log
				}
				return ""
			})

			check(t, "servers before the fault", lab.Servers, c.servers(row.family, 6))
			if row.flood {
				c.floodUntilProbed()
				check(t, "removals by the flood", []string(nil), c.removals())
			}

			release := c.holdRepeatedSYNs()
			must.NoError(t, row.fault(c))
			c.connectUntilRemoval(row.family, release)

			removals := c.removals()
			if len(removals) != 1 || !strings.Contains(removals[0], "["+c.Topology.Addr("rs2", row.family).String()+"]") || !strings.Contains(removals[0], "quick probe") {
				t.Errorf("removals: %q, want that of rs2 by the quick probe", removals)
			}
		})
	}
}

// removals returns the director's log lines about servers that have left a pool.
func (c *cluster) removals() (lines []string) {
	c.t.Helper()

	for line := range strings.Lines(c.run(lab.Director, "drover logs")) {
		if strings.Contains(line, "Removing service") {
			lines = append(lines, line)
		}
	}

	return lines
}

// holdRepeatedSYNs makes the router drop all but the first SYN of each connection, until release is
// called. So the director always decides before a client's second SYN, however slow the machine is.
func (c *cluster) holdRepeatedSYNs() (release func()) {
	c.t.Helper()
	c.run(lab.Gate, `nft table inet hold { set seen { type inet_service ; flags dynamic ; } ; chain syns { type filter hook prerouting priority raw ;
		tcp dport 80 tcp flags == syn tcp sport @seen drop ; tcp dport 80 tcp flags == syn add @seen { tcp sport } ; } ; }`)
	return func() { c.run(lab.Gate, "nft delete table inet hold") }
}

// connectUntilRemoval sends requests until a server has left the pool, and calls release. Each request must succeed.
func (c *cluster) connectUntilRemoval(f lab.Family, release func()) {
	c.t.Helper()

	var requests sync.WaitGroup
	defer requests.Wait()
	defer release()

	eventually(c.t, limit/2, func() string {
		if len(c.removals()) > 0 {
			return ""
		}

		for range lab.Servers { // round robin: one for each
			requests.Go(func() {
				server, _, err := c.ask(http.MethodGet, c.url(f, "/"), nil)
				if err != nil || server == "rs2" {
					c.t.Errorf("a connection after the fault: server %q, error %v", server, err)
				}
			})
		}

		return "no server has left the pool"
	})
}

// floodUntilProbed sends SYNs of forged clients until the servers have answered two more probes each, on average.
func (c *cluster) floodUntilProbed() {
	c.t.Helper()

	before := c.answeredProbes()
	stop, _ := c.steady(lab.V4, 256)
	defer stop()

	eventually(c.t, limit, func() string {
		if n := c.answeredProbes() - before; n < 2*len(lab.Servers) {
			return fmt.Sprintf("%d probes were answered", n)
		}
		return ""
	})
}

// answeredProbes reads the director's metric, because a server does not count a handshake that never ends.
func (c *cluster) answeredProbes() (n int) {
	c.t.Helper()
	_, rest, _ := strings.Cut(c.run(lab.Director, "curl -s --noproxy * http://127.0.0.1:9650/metrics"), `drover_quick_probes_total{result="accepted"}`)
	_, err := fmt.Sscan(rest, &n)
	must.NoError(c.t, err)
	return n
}
