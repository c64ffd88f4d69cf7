package system

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// pool is a virtual server of the lab's VIP, with a TCP_CHECK each second for each server.
func pool(c lab.Config, more string, servers ...int) string {
	return poolOf(c, lab.V4, more, servers...)
}

func poolOf(c lab.Config, f lab.Family, more string, servers ...int) string {
	kind := "DR"
	back := map[lab.Family]string{lab.V4: "192.0.2.1", lab.V6: "2001:db8:2::1"}

	port := 80
	switch c.Mode {
	case lab.NAT:
		kind = "NAT"
		port = 8080
	case lab.FNAT:
		kind = "FNAT"
		port = 8080
	case lab.TUN:
		kind = "TUN type gue port 6080"
	}

	if c.Mode != lab.DR {
		back = map[lab.Family]string{lab.V4: "198.51.100.1", lab.V6: "2001:db8:3::1"}
	}

	vip := map[lab.Family]string{lab.V4: "192.0.2.100", lab.V6: "2001:db8:2::100"}[f]
	var out strings.Builder
	fmt.Fprintf(&out, "virtual_server %s 80 {\n delay_loop 0.2\n lb_algo rr\n lb_kind %s\n protocol TCP\n %s\n",
		vip, kind, more)

	for _, n := range servers {
		fmt.Fprintf(&out, " real_server %s%d %d {\n  TCP_CHECK {\n   connect_timeout 1\n   retry 1\n   delay_before_retry 0.1\n  }\n }\n",
			back[f], n, port)
	}

	out.WriteString("}\n")
	return out.String()
}

// directed makes a lab whose director runs with this configuration, and returns the file's path.
func directed(t *testing.T, cfg lab.Config, text string) (*cluster, string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	cfg.Keepalived = file
	cfg.Family = cmp.Or(cfg.Family, lab.V4)
	return newCluster(t, cfg), file
}

// process returns a node's process.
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

// signal sends a signal to a process. After SIGKILL and SIGSTOP it waits until all threads have obeyed.
func (c *cluster) signal(p lab.Process, s unix.Signal) {
	c.t.Helper()

	must.NoError(c.t, unix.Kill(p.PID, s))

	switch s {
	case unix.SIGKILL:
		c.awaitExit(p)
	case unix.SIGSTOP:
		c.awaitStop(p)
	}
}

// awaitStop waits until each thread of a process is stopped.
func (c *cluster) awaitStop(p lab.Process) {
	c.t.Helper()

	eventually(c.t, limit, func() string {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", p.PID)) // the pattern is well-formed
		for _, thread := range threads {
			if status, err := os.ReadFile(thread); !strings.Contains(string(status), "State:\tT") {
				return fmt.Sprintf("a thread on %s is not stopped: %s (%v)", p.Node, status, err)
			}
		}

		return ""
	})
}

// awaitExit waits for the last thread of a process. Its sockets and locks stay open until then, even if the main thread
// is a zombie already.
func (c *cluster) awaitExit(p lab.Process) {
	c.t.Helper()

	fd, err := unix.PidfdOpen(p.PID, 0)
	if errors.Is(err, unix.ESRCH) || errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOENT) {
		return // it is reaped, or being reaped: the error depends on the kernel's version
	}

	must.NoError(c.t, err)
	defer unix.Close(fd)

	eventually(c.t, limit, func() string {
		if n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 20); n < 1 {
			return fmt.Sprintf("process %d on %s still runs (%v)", p.PID, p.Node, err)
		}
		return ""
	})
}
