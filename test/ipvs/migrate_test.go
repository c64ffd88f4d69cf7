//go:build kernel61

package ipvs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A crowd keeps connections busy, and opens new ones, until it is stopped.
type crowd struct {
	rounds, opened atomic.Int64
	stopped        atomic.Bool
	running        sync.WaitGroup
	mu             sync.Mutex
	broken         []error
	newcomers      []*visitor
}

func (c *crowd) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.broken = append(c.broken, err)
}

// gather has the open connections send requests in turn, while new ones arrive at each VIP. Those stay open too.
func (s *site) gather(open []*visitor, vips ...string) *crowd {
	c := &crowd{}
	const lanes, pause = 4, 100 * time.Millisecond // the machine is emulated
	for lane := range lanes {
		c.running.Go(func() {
			for i := lane; !c.stopped.Load(); i = (i + lanes) % len(open) {
				if server, err := open[i].get(); err != nil || server != open[i].server {
					c.fail(fmt.Errorf("%s to %s on %s: %q, %w",
						open[i].LocalAddr(), open[i].RemoteAddr(), open[i].server, server, err))
					return
				}

				c.rounds.Add(1)
				time.Sleep(pause)
			}
		})
	}

	for _, vip := range vips {
		c.running.Go(func() {
			_ = s.In("client", func() (err error) {
				for ; !c.stopped.Load(); time.Sleep(3 * pause) {
					v := &visitor{}
					v.Conn, err = s.dial(vip, time.Minute)
					if err == nil {
						v.server, err = v.get()
					}
					if err != nil {
						c.fail(fmt.Errorf("a new connection to %s: %w", vip, err))
						return nil
					}

					c.opened.Add(1)

					c.mu.Lock()
					c.newcomers = append(c.newcomers, v)
					c.mu.Unlock()
				}

				return nil
			})
		})
	}
	s.Cleanup(func() { c.stopped.Store(true) })

	return c
}

// disperse stops a crowd, and checks that no connection has broken, old or new.
func (s *site) disperse(when string, c *crowd, open []*visitor) {
	s.Helper()

	c.stopped.Store(true)
	c.running.Wait()
	s.check(errors.Join(c.broken...))
	s.stillServed(when, open)
	s.stillServed(when+", new", c.newcomers)

	for _, v := range c.newcomers {
		v.Close()
	}

	s.Logf("%s: 0 of %d open and %d new connections broke, over %d requests",
		when, len(open), c.opened.Load(), c.rounds.Load())
}

// migrate runs drover migrate. If the machine was too slow for the doctor, it goes on without that examination.
func (s *site) migrate(flags string, status int, texts ...string) {
	s.Helper()

	run := func() (string, int) {
		output, exit := s.Exec("lvs1", "", "sh", "-c", "drover migrate --yes --watch 3s "+flags)
		return strings.Join(strings.Fields(output), " "), exit
	}

	output, exit := run()
	if exit == 1 && status != 1 && strings.Contains(output, "ran out of time") {
		flags += " --force"
		output, exit = run()
	}

	s.Logf("drover migrate %s: %s", flags, output)
	for _, text := range texts {
		if exit != status || !strings.Contains(output, text) {
			s.Fatalf("status %d, want %d and %q", exit, status, text)
		}
	}
}

// TestMigrate keeps 200 connections in use, by DR and NAT, from keepalived to Drover on ip_vs, to
// BPF, and all the way back. An old kernel stays on ip_vs.
func TestMigrate(t *testing.T) {
	vips := []string{"192.0.2.100", "192.0.2.101"}
	s := newCluster(t)
	s.configure("lvs1", strings.Replace(instance(100), vips[0], strings.Join(vips, "\n"), 1)+direct+service(vips[1], "NAT", "198.51.100.13"))
	s.keepalived("lvs1")
	s.awaitOutput("lvs1", "ipvsadm -Sn | wc -l", "5")

	open := append(s.visit(vips[0], 100), s.visit(vips[1], 100)...)
	table := s.rules("lvs1")
	if oldKernel() {
		if output := s.expect("lvs1", "drover migrate", 1, "this kernel lacks"); strings.Count(output, "\n") != 1 {
			t.Errorf("want one line:\n%s", output)
		}
	} else {
		s.expect("lvs1", "drover migrate", 1, "systemctl kill -s KILL keepalived")
	}

	c := s.gather(open) // new connections wait for a MASTER

	// Nothing reaps the killed keepalived here, so the next one would take its PID files for those of a running daemon.
	files := s.file("lvs1", ".pid ") + s.file("lvs1", ".vrrp ") + s.file("lvs1", ".check")
	s.expect("lvs1", "pids=$(cat "+files+") && kill -STOP $pids && kill -KILL $pids && rm "+files, 0, "")
	stop := s.director("lvs1")
	s.awaitOutput("lvs1", "drover vrrp", "MASTER")
	s.disperse("from keepalived to Drover", c, open)
	if !oldKernel() {
		c = s.gather(open, vips...)
		s.migrate("", 0, "100:80 works", "101:80 works", "is on BPF")
		if left := s.rules("lvs1"); len(left) > 0 {
			t.Errorf("ip_vs still has %q", left)
		}

		s.stillServed("on BPF", open)
		s.awaitOutput("lvs1", "drover status --json", `"kind": "bpf"`)
		s.migrate("--back", 0, "100:80 works", "101:80 works", "is on ip_vs")
		if diff := cmp.Diff(table, s.rules("lvs1")); diff != "" {
			t.Errorf("back on ip_vs (-before +after):\n%s", diff)
		}

		s.disperse("to BPF and back", c, open)
	}

	c = s.gather(open)
	stop(syscall.SIGTERM)
	s.keepalived("lvs1")
	s.awaitOutput("lvs1", "ip -4 address", "192.0.2.101/")
	s.visit(vips[0], 1)
	s.disperse("from Drover to keepalived", c, open)
}

// TestMigrateByHand moves a table that ipvsadm has made, with a firewall and persistent clients.
// One move is killed, and one stops the traffic.
func TestMigrateByHand(t *testing.T) {
	if oldKernel() {
		t.Skip("needs BPF")
	}

	vips := []string{"192.0.2.100", "192.0.2.101"}
	s := newCluster(t)
	s.IP("lvs1", "address add 192.0.2.100/32 dev eth0\naddress add 192.0.2.101/32 dev eth0")

	s.check(os.WriteFile(s.file("rules", ".nft"), []byte(`table ip site {
chain marks { type filter hook prerouting priority -150; ip daddr 192.0.2.100 tcp dport 80 meta mark set 7; }
chain guard { type filter hook input priority 0; ip saddr 203.0.113.0/24 drop; }
}
`), 0o644))

	s.expect("lvs1", "modprobe nf_tables; nft -f "+s.file("rules", ".nft")+` && ipvsadm -A -f 7 -s rr -p 600 && ipvsadm -a -f 7 -r 192.0.2.11 -g &&
		ipvsadm -a -f 7 -r 192.0.2.12 -g && ipvsadm -A -t 192.0.2.101:80 && ipvsadm -a -t 192.0.2.101:80 -r 198.51.100.13:80 -m`, 0, "")
	open := append(s.visit(vips[0], 20), s.visit(vips[1], 20)...)
	s.expect("lvs1", "ipvsadm -e -f 7 -g -w 0 -r 192.0.2.1"+open[0].server[2:], 0, "") // only a template leads there

	table := s.rules("lvs1")
	persists := func(when string) {
		s.Helper()
		if server := s.visit(vips[0], 1)[0].server; server != open[0].server {
			t.Errorf("%s: the persistent client went from %s to %s", when, open[0].server, server)
		}
	}

	c := s.gather(open, vips...)

	// Access rules can't name a service of a firewall mark, which is an objection.
	s.migrate("--force", 0, "acl add deny 203.0.113.0/24", "mark add --mark 7", "1 persistent client", "is on BPF")
	persists("on BPF")
	s.expect("lvs1", "drover acl add deny 198.51.100.200", 0, "")
	s.migrate("--back", 1, "netfilter has no such rule: acl add deny 198.51.100.200")

	killed := exec.Command("drover", "migrate", "--back", "--yes", "--force", "--watch", "10s")
	s.check(s.In("lvs1", killed.Start))
	s.awaitOutput("lvs1", "drover datapath status", "drover migrate chose it")
	_ = killed.Process.Kill()
	_ = killed.Wait()
	s.migrate("", 0, "interrupted", "is on BPF")
	s.expect("lvs1", "drover acl list", 0, "198.51.100.200")
	persists("after a killed move")
	s.disperse("by hand", c, open)

	s.expect("lvs1", "nft add rule ip site guard ip daddr 192.0.2.101 drop", 0, "")
	c = s.gather(open, vips...)
	s.migrate("--back --force --watch 10s", 3, "went back to BPF: traffic has stopped")
	s.disperse("after going back", c, open)

	s.expect("lvs1", "nft flush chain ip site guard", 0, "")
	s.migrate("--back --force", 0, "is on ip_vs", "Nothing was proven")
	s.stillServed("back on ip_vs", open)
	persists("back on ip_vs")
	if diff := cmp.Diff(table, s.rules("lvs1")); diff != "" {
		t.Errorf("back on ip_vs (-before +after):\n%s", diff)
	}
}
