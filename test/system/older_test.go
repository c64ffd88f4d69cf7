package system

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

// older are versions whose data paths are upgraded: the releases, and one whose maps are laid out otherwise.
var older = []struct{ name, commit string }{
	{"0.1.0", release.V010},
	{"0.2.0", release.V020},
	{"other maps", "77b7372"},
}

// own returns a client that connects to the director's own address, whatever the URL says.
func (c *cluster) own(timeout time.Duration) *http.Client {
	client := c.client(timeout)
	client.Transport.(*http.Transport).DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return c.dial(ctx, network, c.rip(lab.Director, lab.V4, 80))
	}
	return client
}

// answers waits until the VIP answers a request.
func (c *cluster) answers(when string) time.Duration {
	c.t.Helper()

	return eventually(c.t, limit, func() string {
		if _, _, err := c.ask("GET", c.url(lab.V4, "/"), nil); err != nil {
			return when + ": " + err.Error()
		}
		return ""
	})
}

// TestSlowOlderDataPath checks that a director upgrades an older version's data path and serves its
// VIPs. No connection is lost, and no request to a service that needs no VIP. If another version
// loads the data path while the director runs, the director reports that, and recovers after a
// manual upgrade.
func TestSlowOlderDataPath(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	for _, row := range older {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			old := release.Program(t, row.commit)
			cfg := lab.Config{Mode: lab.NAT, Family: lab.V4, Tuned: true} // the older versions lose packets on others
			c := newCluster(t, cfg)
			text := "vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n version 3\n advert_int 0.2\n virtual_ipaddress {\n 192.0.2.100/32\n }\n}\n" +
				pool(cfg, "", 1, 2, 3)

			// On another port of the servers: they would take two connections from one port of the client for one.
			text += strings.NewReplacer("192.0.2.100", c.Topology.Addr(lab.Director, lab.V4).String(), " 8080 {", " 80 {").Replace(pool(cfg, "", 1, 2, 3))
			file := filepath.Join(t.TempDir(), "keepalived.conf")
			must.NoError(t, os.WriteFile(file, []byte(text), 0o644))

			first := c.direct(file, func(cmd *exec.Cmd) { cmd.Path = old })
			c.isMaster()
			c.answers("the older version")

			sessions := c.openAll(lab.V4, 3)
			others := c.startLoopOf(lab.V4, c.own(longTimeout))

			c.end(first)
			c.direct(file)
			took := c.answers("this version has come")
			load := c.startLoop(lab.V4, longTimeout)

			for _, s := range sessions {
				if err := s.post(1000); err != nil {
					t.Errorf("a connection that the older version has begun: %v", err)
				}
			}

			if !c.status().ThisVersion {
				t.Error("the data path is the older version's still")
			}

			wait(t, time.Second)
			load.end().within(t, 0)
			others.end().within(t, 0)
			t.Logf("the VIP was back after %v", took.Round(time.Millisecond))
			c.disagrees()
			if row.name == "other maps" {
				c.reloaded(old)
			}
		})
	}
}

func (c *cluster) end(cmd *exec.Cmd) {
	c.t.Helper()
	must.NoError(c.t, cmd.Process.Signal(unix.SIGTERM))
	if err := cmd.Wait(); err != nil {
		c.t.Errorf("the director ends: %v", err)
	}
}

// disagrees sets the VIP to standby while the director is MASTER, and waits until the director corrects that.
func (c *cluster) disagrees() {
	c.t.Helper()

	c.run(lab.Director, "drover datapath vip "+c.Topology.VIP(lab.V4).String()+" standby")
	eventually(c.t, limit, func() string {
		if logs := c.run(lab.Director, "drover datapath vip"); strings.Contains(logs, "standby") {
			return logs
		}
		return ""
	})

	c.answers("the data path was put right")
}

// reloaded loads an older version's data path under the running director. The director can't change it, and raises an
// alarm until it is upgraded.
func (c *cluster) reloaded(old string) {
	c.t.Helper()

	// The mount of the pins goes with the last data path, also with that of another test, and can't
	// be made from inside a lab everywhere.
	eventually(c.t, limit, func() string {
		_, _ = c.try(lab.Director, "drover datapath unload") // each time: the director may have been quicker to load its own
		err := pins.Mount()
		if err == nil {
			_, err = c.try(lab.Director, old+" datapath load")
		}
		if err != nil {
			return err.Error()
		}

		return ""
	})

	eventually(c.t, limit, func() string {
		s := c.snapshot()
		want := "its data path has a wrong state for " + c.Topology.VIP(lab.V4).String()
		if len(s.VRRP) != 1 || len(s.VRRP[0].Alarms) != 1 || !strings.Contains(s.VRRP[0].Alarms[0].What, want) {
			return fmt.Sprintf("no alarm that says %q: %+v", want, s.VRRP)
		}
		if status := c.run(lab.Director, "drover status"); !strings.Contains(status, want) {
			return fmt.Sprintf("%q is not told:\n%s", want, status)
		}

		return ""
	})

	c.run(lab.Director, "drover datapath upgrade")
	took := eventually(c.t, limit, func() string {
		if s := c.snapshot(); len(s.VRRP[0].Alarms) > 0 {
			return fmt.Sprintf("an alarm that is over: %+v", s.VRRP[0].Alarms)
		}
		return ""
	})

	c.t.Logf("after an upgrade by hand the data path knows who has the VIP within %v, and serves %v later",
		took.Round(time.Millisecond), c.answers("upgraded by hand"))
}
