package system

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// stopServer ends a real server's web server.
func (c *cluster) stopServer(server string) {
	c.t.Helper()
	must.NoError(c.t, c.StopServer(c.t.Context(), server))
}

// direct starts a director, and waits until it has applied its configuration. Its socket answers before that.
func (c *cluster) direct(file string, with ...func(*exec.Cmd)) *exec.Cmd {
	c.t.Helper()
	supervisor := newSupervisor(c.t)
	cmd := c.startDirector(file, append(with, supervisor.watch)...)
	supervisor.hears("READY=1")
	return cmd
}

// startDirector starts a director that ends with the test, and does not wait for it.
func (c *cluster) startDirector(file string, with ...func(*exec.Cmd)) *exec.Cmd {
	c.t.Helper()

	cmd := c.Command(context.WithoutCancel(c.t.Context()), program, "director", "-l", "-f", file)
	for _, f := range with {
		f(cmd)
	}

	must.NoError(c.t, c.Start(lab.Director, cmd))
	c.t.Cleanup(func() {
		_ = cmd.Process.Signal(unix.SIGTERM)
		_ = cmd.Wait()
	})

	return cmd
}

// awaitSaved waits until the director's state file has all these texts.
func (c *cluster) awaitSaved(texts ...string) {
	c.t.Helper()

	file := filepath.Join(runFolder, fmt.Sprintf("director_%d.json", c.status().Namespace))
	eventually(c.t, limit, func() string {
		state, err := os.ReadFile(file)
		for _, text := range texts {
			if !strings.Contains(string(state), text) {
				return fmt.Sprintf("the state file lacks %s: %s (%v)", text, state, err)
			}
		}

		return ""
	})
}

func (c *cluster) snapshot() status.Snapshot {
	c.t.Helper()
	var s status.Snapshot
	must.NoError(c.t, json.Unmarshal([]byte(c.run(lab.Director, "drover status --json")), &s))
	return s
}

// serving returns the servers in the data path with their weights, as in "11=1 12=1".
func (c *cluster) serving(f lab.Family) string {
	c.t.Helper()

	listing, err := c.try(lab.Director, "ipvsadm -Ln --sort -t "+c.vip(f, 80))
	if err != nil { // no such service
		return err.Error()
	}

	var words []string
	for line := range strings.Lines(listing) {
		if fields := strings.Fields(line); len(fields) == 6 && fields[0] == "->" {
			if at, err := netip.ParseAddrPort(fields[1]); err == nil {
				host := at.Addr().String()
				words = append(words, host[strings.LastIndexAny(host, ".:")+1:]+"="+fields[3])
			}
		}
	}

	return strings.Join(words, " ")
}

func (c *cluster) serves(want string) {
	c.t.Helper()
	c.servesBy(lab.V4, want)
}

func (c *cluster) servesBy(f lab.Family, want string) {
	c.t.Helper()

	eventually(c.t, limit, func() string {
		if got := c.serving(f); got != want {
			return fmt.Sprintf("serving by %s %q, want %q", f, got, want)
		}
		return ""
	})
}

// TestDirector checks, in each mode and family, that a server leaves the pool when it fails and comes back when it
// answers. No request fails once the server has left.
func TestDirector(t *testing.T) {
	t.Parallel()

	families := []lab.Family{lab.V4, lab.V6}
	inBoth := func(f func(lab.Family)) {
		for _, family := range families {
			f(family)
		}
	}

	for _, mode := range []lab.Mode{lab.DR, lab.NAT, lab.TUN} {
		t.Run(string(mode), func(t *testing.T) {
			tier.Case(t, mode == lab.NAT)
			t.Parallel()

			cfg := lab.Config{Mode: mode, Family: lab.Both}
			c, _ := directed(t, cfg, poolOf(cfg, lab.V4, "", 1, 2, 3)+poolOf(cfg, lab.V6, "", 1, 2, 3))
			inBoth(func(f lab.Family) { c.servesBy(f, "11=1 12=1 13=1") })
			c.stopServer("rs1")
			inBoth(func(f lab.Family) { c.servesBy(f, "12=1 13=1") })

			inBoth(func(f lab.Family) {
				for range 100 {
					if _, _, err := c.ask("GET", c.url(f, "/"), nil); err != nil {
						t.Fatalf("a request by %s after the check: %v", f, err)
					}
				}

				why := c.run(lab.Director, "drover checks --why "+c.rip("rs1", f, c.serverPort()))
				if !strings.Contains(why, "connection refused") {
					t.Errorf("checks --why says:\n%s", why)
				}
			})

			must.NoError(t, c.StartServer(t.Context(), "rs1"))
			inBoth(func(f lab.Family) {
				c.servesBy(f, "11=1 12=1 13=1")
				check(t, "who answers", []string{"rs1", "rs2", "rs3"}, serverNames(c.servers(f, 9)))
			})
		})
	}
}

func TestSlowDirector(t *testing.T) {
	tier.Slow(t)
	TestDirector(t)
}

// TestSlowDirectorRestart kills a director and starts it again. No connection is lost, a server
// that was down stays down until a check passes, and overrides stay.
func TestSlowDirectorRestart(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c, file := directed(t, lab.Config{Mode: lab.DR}, pool(lab.Config{Mode: lab.DR}, "", 1, 2, 3))
	sessions := c.openAll(lab.V4, 30)
	c.run(lab.Director, "drover server weight 192.0.2.12 7 --reason test")
	c.stopServer("rs1")
	c.serves("12=7 13=1")
	c.awaitSaved(`"Alive":false`, `"weight":7`)
	c.signal(c.process(lab.Director), unix.SIGKILL)

	rest := sessionsOf(sessions, "rs2", "rs3")
	post := func(when string) {
		t.Helper()
		for _, s := range rest {
			if err := s.post(100); err != nil {
				t.Errorf("%s: %v", when, err)
			}
		}
	}

	post("without a director")
	again := c.direct(file)

	for range 10 {
		if got := c.serving(lab.V4); got != "12=7 13=1" {
			t.Errorf("after the restart %q serve", got)
		}
		time.Sleep(50 * time.Millisecond)
	}

	post("after the restart")
	c.end(again)
	check(t, "services after the end", "12=7 13=1", c.serving(lab.V4))
	post("after the end")
	if got := c.run(lab.Director, "drover director --clear"); got != "1 services removed\n" {
		t.Errorf("clear says %q", got)
	}

	check(t, "services after --clear", "", c.ipvsadm("-Sn"))
}

func sessionsOf(sessions []*session, servers ...string) []*session {
	var list []*session
	for _, s := range sessions {
		if strings.Contains(strings.Join(servers, " "), s.server) {
			list = append(list, s)
		}
	}

	return list
}

// TestDirectorReload checks that a bad file is refused and changes nothing, and that a good one applies its differences
// without losing a connection. Services made by ipvsadm stay.
func TestDirectorReload(t *testing.T) {
	t.Parallel()

	cfg := lab.Config{Mode: lab.DR}
	c, file := directed(t, cfg, pool(cfg, "", 1, 2))
	c.ipvsadm("-A -t 192.0.2.200:80 -s wlc")

	sessions := c.openAll(lab.V4, 20)
	write := func(text string) {
		must.NoError(t, os.WriteFile(file, []byte(text), 0o644))
		c.signal(c.process(lab.Director), unix.SIGHUP)
	}

	refused := func(reason string) {
		t.Helper()

		eventually(t, limit, func() string {
			if s := c.snapshot(); !strings.Contains(s.Reload.Error, reason) {
				return "the reload says: " + s.Reload.Error
			}
			return ""
		})

		check(t, "who serves after a file that is refused", "11=1 12=1", c.serving(lab.V4))
	}

	write("virtual_server 192.0.2.100 80 {\n") // half a file
	refused("its block is not closed")
	write(strings.Replace(pool(cfg, "", 1, 2), "lb_algo rr", "lb_algo rrr", 1))
	refused("did you mean rr?")
	must.NoError(t, os.Remove(file))
	c.signal(c.process(lab.Director), unix.SIGHUP)
	refused("no such file")
	write(pool(cfg, "", 1, 2, 3) + strings.Replace(pool(cfg, "", 1), "192.0.2.100 80", "192.0.2.100 8080", 1))
	c.serves("11=1 12=1 13=1")

	c.ipvsadm("-D -t 192.0.2.100:8080")
	eventually(t, limit, func() string {
		if got := c.ipvsadm("-Sn"); !strings.Contains(got, ":8080") {
			return "services after the second was deleted by hand:\n" + got
		}
		return ""
	})

	next := filepath.Join(t.TempDir(), "next.conf")
	must.NoError(t, os.WriteFile(next, []byte(pool(cfg, "", 2, 3)), 0o644))

	plan, err := c.try(lab.Director, "drover plan -f "+next)
	if err == nil || !strings.Contains(plan, "[192.0.2.11]:tcp:80 is removed: 10 connections would end") || !strings.Contains(plan, "- [192.0.2.100]:tcp:8080") {
		t.Errorf("the plan says, with %v:\n%s", err, plan)
	}

	c.run(lab.Director, "drover plan --accept -f "+next)
	write(pool(cfg, "", 2, 3))
	c.serves("12=1 13=1")

	for _, s := range sessionsOf(sessions, "rs2") {
		if err := s.post(100); err != nil {
			t.Errorf("a connection over reloads: %v", err)
		}
	}

	eventually(t, limit, func() string { // nothing says that the reload by SIGHUP is over
		got := c.ipvsadm("-Sn")
		if !strings.Contains(got, "192.0.2.200:80 -s wlc") || strings.Contains(got, ":8080") {
			return "services after the reloads:\n" + got
		}
		return ""
	})

	c.run(lab.Director, "drover datapath unload")
	c.serves("12=1 13=1")
	if second, err := c.try(lab.Director, program+" director -l -f "+file); err == nil || !strings.Contains(err.Error(), "already running") {
		t.Errorf("a second director: %v, %s", err, second)
	}
}

// TestSlowReloadUnderLoad: with ten thousand SYNs a second, and the file in force changed twenty
// times (scheduler, weight, another virtual server), every packet goes to a server. Only what a
// deleted server's clients send is lost, as with ip_vs.
func TestSlowReloadUnderLoad(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	cfg := lab.Config{Mode: lab.DR}
	c, file := directed(t, cfg, pool(cfg, "", 1, 2, 3))
	c.serves("11=1 12=1 13=1")

	lost := func() map[string]uint64 {
		all := map[string]uint64{}
		for _, counter := range c.status().Counters {
			if counter.Verdict == "drop" || counter.Verdict == "answer" {
				all[counter.Verdict+" "+counter.Name] = counter.Value
			}
		}

		return all
	}

	before := lost()
	forwarded := c.counter("forward", "route")

	stop, sent := c.steady(lab.V4, 10_000)
	for i := range 20 {
		text := pool(cfg, "", 1, 2, 3)
		if i%2 == 0 {
			text = strings.Replace(text, "lb_algo rr", "lb_algo wlc", 1) + strings.Replace(pool(cfg, "", 1), "192.0.2.100 80", "192.0.2.100 8080", 1)
			text = strings.Replace(text, "80 {\n  TCP", "80 {\n  weight 7\n  TCP", 1)
		}

		must.NoError(t, os.WriteFile(file, []byte(text), 0o644))
		c.run(lab.Director, "drover reload")
		awaitSent(t, sent, 500*(i+1))
	}

	stop()
	c.serves("11=1 12=1 13=1")
	if diff := gocmp.Diff(before, lost()); diff != "" {
		t.Errorf("of %d packets some were lost (-before +after):\n%s", sent.Load(), diff)
	}
	if n := c.counter("forward", "route") - forwarded; n < uint64(sent.Load()) || sent.Load() < 10_000 {
		t.Errorf("%d packets were forwarded of %d", n, sent.Load())
	}

	t.Logf("%d SYNs over 20 reloads", sent.Load())
}

// awaitSent waits until want packets are sent, so that each change happens under load on a fast machine too.
func awaitSent(t *testing.T, sent *atomic.Int64, want int) {
	t.Helper()

	eventually(t, time.Minute, func() string {
		if n := sent.Load(); n < int64(want) {
			return fmt.Sprintf("%d SYNs were sent, want %d", n, want)
		}
		return ""
	})
}

// flips is how often the quorum is lost and won in TestSlowSorryServer.
const flips = 100

// TestSlowSorryServer checks that the service always has a server while the quorum flips: none of
// up to ten thousand SYNs a second is refused.
func TestSlowSorryServer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	cfg := lab.Config{Mode: lab.DR}
	c, _ := directed(t, cfg, pool(cfg, "quorum 2\n sorry_server 192.0.2.13 80", 1, 2))
	c.serves("11=1 12=1")

	stop, sent := c.steady(lab.V4, 10_000)
	begin := time.Now()

	for i := range flips / 2 {
		c.run(lab.Director, "drover server disable 192.0.2.11")
		if i == 0 {
			check(t, "without quorum", "13=1", c.serving(lab.V4))
		}
		c.run(lab.Director, "drover server enable 192.0.2.11")
		awaitSent(t, sent, 200*(i+1))
	}

	stop()
	t.Logf("%d SYNs in %v while the quorum changed %d times", sent.Load(), time.Since(begin).Round(time.Second), flips)
	if n := c.counter("answer", "unreachable"); n > 0 {
		t.Errorf("%d of them found no server", n)
	}
	if n := sent.Load(); n < 100*flips {
		t.Errorf("%d SYNs for %d changes: nothing was tested", n, flips)
	}

	events := c.run(lab.Director, "drover logs")
	if n := strings.Count(events, "Lost quorum"); n != flips/2 {
		t.Errorf("the quorum was lost %d times, want %d", n, flips/2)
	}
}

// TestCheckViaVIP checks that a check by the VIP takes the clients' path. It finds a server without the VIP on lo or,
// with NAT, with a wrong gateway. A direct request to that server still succeeds.
func TestCheckViaVIP(t *testing.T) {
	t.Parallel()

	// For each mode, a command that breaks a server for clients, and one that repairs it.
	faults := map[lab.Mode][2]string{
		lab.DR:  {"ip address del 192.0.2.100/32 dev lo", "ip address add 192.0.2.100/32 dev lo"},
		lab.TUN: {"ip address del 192.0.2.100/32 dev lo", "ip address add 192.0.2.100/32 dev lo"},
		lab.NAT: {"ip route del default", "ip route add default via 198.51.100.1"},
	}

	for _, mode := range []lab.Mode{lab.DR, lab.NAT, lab.TUN} {
		t.Run(string(mode), func(t *testing.T) {
			tier.Case(t, mode == lab.DR)
			t.Parallel()

			cfg := lab.Config{Mode: mode}
			c, _ := directed(t, cfg, strings.ReplaceAll(pool(cfg, "check_via vip", 1, 2, 3), "connect_timeout 1", "connect_timeout 0.5"))
			c.serves("11=1 12=1 13=1")
			c.run("rs2", faults[mode][0])
			c.serves("11=1 13=1")
			if server, err := c.askFrom(lab.Director, c.rip("rs2", lab.V4, c.serverPort()), limit); server != "rs2" {
				t.Errorf("asked itself, rs2 says %q, %v", server, err)
			}

			c.run("rs2", faults[mode][1])
			c.serves("11=1 12=1 13=1")
			c.stopServer("rs3")
			c.serves("11=1 12=1")
			if listing := c.ipvsadm("-Ln"); strings.Count(listing, "FWM") != 3 {
				t.Errorf("want a mark's service for each server:\n%s", listing)
			}
		})
	}
}

func TestSlowCheckViaVIP(t *testing.T) {
	tier.Slow(t)
	TestCheckViaVIP(t)
}
