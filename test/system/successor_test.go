package system

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSuccessor: after a director was killed, or was killed, started again and stopped, keepalived
// takes its place on the same host, and the VIP is answered for.
func TestSuccessor(t *testing.T) {
	t.Parallel()

	instance := "vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n version 3\n advert_int 0.2\n virtual_ipaddress {\n 192.0.2.100/32\n }\n}\n"
	for _, again := range []bool{false, true} {
		t.Run(map[bool]string{false: "killed", true: "killed, started again and stopped"}[again], func(t *testing.T) {
			tier.Case(t, !again)
			t.Parallel()

			cfg := lab.Config{Mode: lab.DR}
			c, file := directed(t, cfg, instance+pool(cfg, "", 1, 2, 3))
			c.isMaster()
			c.signal(c.process(lab.Director), unix.SIGKILL)
			if again {
				next := c.direct(file)
				c.isMaster()
				c.end(next)
			}

			folder := t.TempDir()
			alone := filepath.Join(folder, "keepalived.conf")
			must.NoError(t, os.WriteFile(alone, []byte(instance), 0o644))

			pid := func(kind string) string { return filepath.Join(folder, kind) }
			cmd := c.Command(t.Context(), "keepalived", "-n", "-l", "-P", "-f", alone, "-p", pid("pid"), "-r", pid("vrrp"), "-b", pid("bfd"))
			must.NoError(t, c.Start(lab.Director, cmd))
			defer func() {
				_ = cmd.Process.Signal(unix.SIGTERM)
				_ = cmd.Wait()
			}()

			begin := time.Now()
			eventually(t, limit, func() string {
				if out := c.run(lab.Director, "ip -o address show dev eth0 to 192.0.2.100 permanent"); out == "" {
					return "keepalived has no VIP"
				}
				return ""
			})

			got := time.Since(begin)
			wait(t, time.Second) // until then the dead director's lease holds

			eventually(t, limit, func() string {
				for range 3 { // one may be answered by what keepalived says unasked
					if !c.isAnswered() {
						return "nobody answers for the VIP"
					}
				}
				return ""
			})

			t.Logf("keepalived has the VIP after %v, and it is answered for after %v",
				got.Round(time.Millisecond), time.Since(begin).Round(time.Millisecond))
		})
	}
}

func TestSlowSuccessor(t *testing.T) {
	tier.Slow(t)
	TestSuccessor(t)
}

// isMaster waits until the director has the VIP, also in the data path.
func (c *cluster) isMaster() {
	c.t.Helper()

	eventually(c.t, limit, func() string {
		if s := c.snapshot(); len(s.VRRP) != 1 || s.VRRP[0].State != "MASTER" {
			return fmt.Sprintf("virtual routers %+v, want MASTER", s.VRRP)
		}
		if out := c.run(lab.Director, "ip -o address show dev eth0 to "+c.Topology.VIP(lab.V4).String()); out == "" {
			return "MASTER without the VIP"
		}

		return ""
	})
}

// isAnswered makes the router resolve the VIP's MAC address again, and reports whether it got an answer.
func (c *cluster) isAnswered() bool {
	c.t.Helper()

	vip := c.Topology.VIP(lab.V4).String()
	c.run(lab.Gate, "ip neigh flush to "+vip)

	err := c.Do(lab.Gate, func() error {
		conn, err := net.Dial("udp", net.JoinHostPort(vip, "9"))
		if err != nil {
			return err
		}
		defer conn.Close()

		_, err = conn.Write([]byte("where is it?"))
		return err
	})
	must.NoError(c.t, err)

	for {
		switch out := c.run(lab.Gate, "ip neigh show to "+vip); {
		case strings.Contains(out, "lladdr"):
			return true
		case !strings.Contains(out, "INCOMPLETE"):
			return false
		}

		wait(c.t, 20*time.Millisecond)
	}
}
