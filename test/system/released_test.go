package system

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowReleased010 takes over a site that a release set up. Its overrides, its manual rules and
// its saved text must mean the same to this version.
func TestSlowReleased010(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	old := release.Program(t, release.V010)
	c := takeOver(t, old)
	refusesLargeService(t, c, old)
}

func TestSlowReleased020(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	old := release.Program(t, release.V020)
	c := takeOver(t, old)
	refusesLargeService(t, c, old)
}

func TestSlowReleased030(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	old := release.Program(t, release.V030)
	c := takeOver(t, old)
	refusesLargeService(t, c, old)
}

func TestSlowReleased040(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	takeOver(t, release.Program(t, release.V040))
}

// TestSlowReleasedUnderTraffic upgrades the last release's data path. No open connection and no new one fails.
func TestSlowReleasedUnderTraffic(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	old := release.Program(t, release.V040)
	for _, mode := range []lab.Mode{lab.DR, lab.NAT, lab.TUN, lab.FNAT} {
		t.Run(string(mode), func(t *testing.T) {
			c := newCluster(t, lab.Config{Mode: mode, Family: lab.V4})
			c.balance(lab.V4, lab.Servers...)
			if mode == lab.FNAT {
				c.ipvsadm("-P -t " + c.vip(lab.V4, httpPort) + " -z " + c.Topology.Addr(lab.Director, lab.V4).String())
			}

			saved := filepath.Join(t.TempDir(), "saved")
			must.NoError(t, os.WriteFile(saved, []byte(c.run(lab.Director, "drover save")), 0o644))
			c.run(lab.Director, "drover datapath unload")

			eventually(t, limit, func() string { // the mount of the pins goes with the last data path
				_, err := c.try(lab.Director, old+" restore "+saved)
				if err != nil {
					return errors.Join(err, pins.Mount()).Error()
				}
				return ""
			})

			c.answers("the release")
			sessions := c.openAll(lab.V4, 20)
			held, letGo := context.WithCancel(t.Context())
			lost := make(chan error, 1)
			go func() { lost <- hold(held, sessions) }()

			load := c.startLoop(lab.V4, longTimeout)
			if got := c.run(lab.Director, "drover datapath upgrade"); !strings.HasPrefix(got, "The data path is upgraded.") {
				t.Errorf("the upgrade says %q", got)
			}

			wait(t, time.Second)
			load.end().within(t, 0)
			letGo()
			must.NoError(t, <-lost)
		})
	}
}

// large is the service that takeOver adds by hand.
const large = "-t 192.0.2.100:8080"

func takeOver(t *testing.T, old string) *cluster {
	cfg := lab.Config{Mode: lab.DR, Family: lab.V4, Tuned: true}
	c := newCluster(t, cfg)
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(pool(cfg, "", 1, 2, 3)), 0o644))

	first := c.direct(file, func(cmd *exec.Cmd) { cmd.Path = old })
	has := func(server string) { // this version's commands don't read another's maps
		t.Helper()

		eventually(t, limit, func() string {
			if rules := c.run(lab.Director, old+" ipvsadm -Sn"); !strings.Contains(rules, server) {
				return "no " + server + " in\n" + rules
			}
			return ""
		})
	}

	has("-r 192.0.2.12:80 -g -w 1")

	for _, line := range []string{
		"ipvsadm -A -t 192.0.2.100:8080 -s wlc -p 300", "ipvsadm -a -t 192.0.2.100:8080 -r 192.0.2.11 -g -w 3 -x 100 -y 50",
		"ipvsadm -A -f 7 -s sh", "ipvsadm -a -f 7 -r 192.0.2.12 -i", "ipvsadm --set 600 60 120",
		"mark add --mark 7 --proto udp --dst 192.0.2.100 --dport 53", "acl add deny 203.0.113.128/25 --reason scanner",
		"tune set expire_nodest_conn 1", "server disable 192.0.2.12 --reason repair",
	} {
		c.run(lab.Director, old+" "+line)
	}

	has("-r 192.0.2.12:80 -g -w 0")
	saved := c.run(lab.Director, old+" save")
	c.end(first)

	out, err := c.try(lab.Director, "ipvsadm -a "+large+" -r 192.0.2.13")
	if err == nil || !strings.Contains(err.Error(), "another version") {
		t.Errorf("this version adds a server under the release's programs: %v\n%s", err, out)
	}

	c.direct(file)
	c.serves("11=1 12=0 13=1")

	s := c.snapshot()
	if !strings.Contains(c.run(lab.Director, "drover status"), "repair") {
		t.Errorf("the reason is lost: %+v", s.VirtualServers)
	}

	check(t, "what the running data path has", commandsOf(saved), commandsOf(c.run(lab.Director, "drover save")))

	text := filepath.Join(t.TempDir(), "saved")
	must.NoError(t, os.WriteFile(text, []byte(saved), 0o644))
	c.run(lab.Director, "ipvsadm -C")
	c.run(lab.Director, "drover mark flush")
	c.run(lab.Director, "drover acl flush")
	c.run(lab.Director, "drover restore "+text)
	check(t, "what was saved as text", commandsOf(saved), commandsOf(c.run(lab.Director, "drover save")))

	return c
}

// refusesLargeService checks that a release before 0.4.0 stays away from a service that is too large for it.
func refusesLargeService(t *testing.T, c *cluster, old string) {
	text := filepath.Join(t.TempDir(), "rules")

	var rules strings.Builder
	for n := range 1024 {
		fmt.Fprintf(&rules, "-a %s -r 192.0.2.13:%d -m\n", large, 1+n)
	}

	must.NoError(t, os.WriteFile(text, []byte(rules.String()), 0o644))
	_, err := c.Exec(t.Context(), lab.Director, "sh", "-c", "ipvsadm -R < "+text)
	must.NoError(t, err)

	for _, line := range []string{"datapath upgrade", "ipvsadm -d " + large + " -r 192.0.2.11"} {
		out, err := c.try(lab.Director, old+" "+line)
		if err == nil || !strings.Contains(err.Error(), "map ") {
			t.Errorf("the release must refuse %q with a service of 1,025 servers: %v\n%s", line, err, out)
		}
	}

	check(t, "servers of the large service", 1025, len(c.listed(large)))
}

// commandsOf returns the lines of a saved text, without comments and blank lines.
func commandsOf(saved string) (lines []string) {
	for line := range strings.Lines(saved) {
		if !strings.HasPrefix(line, "#") && strings.TrimSpace(line) != "" {
			lines = append(lines, line)
		}
	}
	return lines
}
