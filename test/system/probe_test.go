package system

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// awaitFindings waits until one examination of the director, without any traffic, finds
// "code address" for each of want.
func (c *cluster) awaitFindings(want ...string) {
	c.t.Helper()

	eventually(c.t, limit, func() string {
		var got []string
		err := c.Do(lab.Director, func() error {
			report, err := doctor.Examine(c.t.Context(), &doctor.DataPath{}, doctor.Options{})
			if err != nil {
				return err
			}

			for _, p := range report.Problems {
				got = append(got, strings.TrimSpace(string(p.Code)+" "+p.Values["address"]))
			}

			for _, gap := range report.Unknown {
				got = append(got, gap.English)
			}

			return nil
		})
		if err != nil {
			c.t.Fatal(err)
		}

		return cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got)))
	})
}

// TestSlowProbes: in both families, probes find a broken server, pass the others, and leave the table and its counters
// as they were.
func TestSlowProbes(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	noVIP := []string{"ip address flush dev lo scope global"}
	noTunnel := []string{"drover realserver up --vip 192.0.2.100 --vip 2001:db8:2::100"}
	var all sync.WaitGroup
	for name, row := range map[string]struct {
		mode         lab.Mode
		method, code string
		fault        []string
	}{
		"DR":   {lab.DR, "-g", "server_lacks_vip", noVIP},
		"NAT":  {lab.NAT, "-m", "nat_gateway", []string{"ip route del default", "ip -6 route del default"}},
		"IPIP": {lab.TUN, "-i", "tunnel_no_end", noTunnel},
		"GUE":  {lab.TUN, fmt.Sprint("-i --tun-type gue --tun-port ", lab.TunnelPort), "tunnel_no_end", noTunnel},
		"GRE":  {lab.TUN, "-i --tun-type gre --tun-csum", "tunnel_silent", noVIP},
	} {
		all.Go(func() {
			t.Run(name, func(t *testing.T) {
				c := newCluster(t, lab.Config{Mode: row.mode})
				var want []string
				for _, f := range families {
					c.ipvsadm("-A -s rr -p 60 -t " + c.vip(f, 80))
					for _, rs := range lab.Servers {
						c.ipvsadm("-a -t " + c.vip(f, 80) + " -r " + c.rip(rs, f, 80) + " " + row.method)
					}
					want = append(want, row.code+" "+c.Topology.Addr("rs2", f).String())
				}

				table := func() string { return c.ipvsadm("-Ln --stats") + c.ipvsadm("-Lnc") }
				before := table()
				incidents := c.run(lab.Director, "drover incident")

				c.awaitFindings()
				check(t, "incidents", incidents, c.run(lab.Director, "drover incident"))

				for _, line := range row.fault {
					c.run("rs2", line)
				}

				c.awaitFindings(want...)
				check(t, "the table", before, table())
			})
		})
	}

	all.Wait()
}

// TestSlowBypassedRules: the doctor and config check name netfilter's rules that don't apply to a service.
func TestSlowBypassedRules(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.NAT})
	c.balance(lab.V4, lab.Servers...)

	for _, line := range []string{
		"add table ip site",
		"add chain ip site in { type filter hook input priority 0 ; }",
		"add chain ip site pre { type nat hook prerouting priority dstnat ; }",
		"add chain ip site post { type nat hook postrouting priority srcnat ; }",
		"add rule ip site in tcp dport 22 drop",
		"add rule ip site post oifname eth0 masquerade",
	} {
		c.run(lab.Director, "nft "+line)
	}

	c.awaitFindings()
	c.run(lab.Director, "nft add rule ip site in ip saddr 203.0.113.66 drop")
	c.awaitFindings("drop_bypassed")
	c.run(lab.Director, "drover acl import")
	c.awaitFindings()
	c.run(lab.Director, "nft add rule ip site pre tcp dport 80 dnat to 198.51.100.11")
	c.run(lab.Director, "nft add rule ip site post oifname eth1 masquerade")
	c.awaitFindings("dnat_bypassed") // the probes show that the servers don't need source NAT

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	text := "virtual_server 192.0.2.100 80 {\nprotocol TCP\nlb_algo rr\nlb_kind NAT\nreal_server 198.51.100.11 80 {\n}\n}\n"
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	out := c.run(lab.Director, "drover config check "+file) // it exits with 0
	for _, rule := range []string{"nft ip site post rule 2", "nft ip site pre rule 1"} {
		if !strings.Contains(out, rule) {
			t.Errorf("config check does not name %s:\n%s", rule, out)
		}
	}
}

// TestSlowWatchOfLargeTable: a table full of forged handshakes blames no server. It logs what a poll costs.
func TestSlowWatchOfLargeTable(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{})
	c.balance(lab.V4, lab.Servers...)
	watch := doctor.NewWatch(&doctor.DataPath{})
	defer watch.Close()

	poll := func() {
		least := time.Hour
		for range 5 {
			err := c.Do(lab.Director, func() error {
				began := threadTime(t)
				result, err := watch.Poll(t.Context(), false)
				least = min(least, threadTime(t)-began)
				if len(result.Problems) > 0 || result.Blind != nil {
					t.Errorf("%+v", result)
				}

				return err
			})
			must.NoError(t, err)
		}

		t.Logf("a poll takes %v of CPU with %d connections", least, c.status().Connections)
	}

	poll()
	stop, sent := c.flood(lab.V4)
	func() {
		defer stop()
		eventually(t, limit, func() string { return cmp.Diff(true, sent.Load() > 100_000) })
	}()

	poll()
}

// threadTime returns the CPU time that the calling thread has used.
func threadTime(t *testing.T) time.Duration {
	var used unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &used); err != nil {
		t.Error(err)
	}
	return time.Duration(used.Nano())
}
