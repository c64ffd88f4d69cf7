package system

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
)

// pool is a virtual server of the lab's VIP, with a TCP_CHECK each second for each server.
func pool(c lab.Config, more string, servers ...int) string {
	return poolOf(c, lab.V4, more, servers...)
}

func poolOf(c lab.Config, f lab.Family, more string, servers ...int) string {
	kind, back, port := "DR", map[lab.Family]string{lab.V4: "192.0.2.1", lab.V6: "2001:db8:2::1"}, 80
	switch c.Mode {
	case lab.NAT:
		kind, port = "NAT", 8080
	case lab.TUN:
		kind = "TUN type gue port 6080"
	}
	if c.Mode != lab.DR {
		back = map[lab.Family]string{lab.V4: "198.51.100.1", lab.V6: "2001:db8:3::1"}
	}
	vip := map[lab.Family]string{lab.V4: "192.0.2.100", lab.V6: "2001:db8:2::100"}[f]
	var out strings.Builder
	fmt.Fprintf(&out, "virtual_server %s 80 {\n delay_loop 0.2\n lb_algo rr\n lb_kind %s\n protocol TCP\n %s\n", vip, kind, more)
	for _, n := range servers {
		fmt.Fprintf(&out, " real_server %s%d %d {\n  TCP_CHECK {\n   connect_timeout 1\n   retry 1\n   delay_before_retry 0.1\n  }\n }\n", back[f], n, port)
	}
	out.WriteString("}\n")
	return out.String()
}

// directed makes a lab whose director keeps a configuration, and gives the file.
func directed(t *testing.T, cfg lab.Config, text string) (*cluster, string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	cfg.Keepalived, cfg.Family = file, cmp.Or(cfg.Family, lab.V4)
	return newCluster(t, cfg), file
}

// process gives a node's process.
func (c *cluster) process(node string) lab.Process {
	c.t.Helper()
	for _, p := range c.Status().Processes {
		if p.Node == node && p.Alive {
			return p.Process
		}
	}
	c.t.Fatalf("no process on %s", node)
	return lab.Process{}
}

// signal sends one. After SIGKILL it waits until the process is gone: its socket takes connections until then.
func (c *cluster) signal(p lab.Process, s unix.Signal) {
	c.t.Helper()
	if err := unix.Kill(p.PID, s); err != nil {
		c.t.Fatal(err)
	}
	if s == unix.SIGKILL {
		c.awaitExit(p)
	}
}

func (c *cluster) awaitExit(p lab.Process) {
	c.t.Helper()
	eventually(c.t, limit, func() string {
		if p.Alive() {
			return fmt.Sprintf("process %d on %s still runs", p.PID, p.Node)
		}
		return ""
	})
}
