package files

import (
	"fmt"
	"testing"

	"golang.org/x/sys/unix"
)

func TestMain(m *testing.M) { Main(m) }

// pair makes a cluster of two servers.
func pair(t *testing.T, tree ...string) (c *Cluster, rs1, rs2 *Server) {
	t.Helper()
	t.Parallel()
	c = New(t, 2, tree...)
	return c, c.Servers[0], c.Servers[1]
}

// trio makes a cluster of three.
func trio(t *testing.T, tree ...string) (c *Cluster, rs1, rs2, rs3 *Server) {
	t.Helper()
	t.Parallel()
	c = New(t, 3, tree...)
	return c, c.Servers[0], c.Servers[1], c.Servers[2]
}

// fill writes the files 1 to n in a folder.
func (s *Server) fill(folder string, n int) {
	s.c.t.Helper()
	s.Run(fmt.Sprintf("mkdir -p %s; for i in {1..%d}; do echo %[1]s $i > %[1]s/$i; done", folder, n))
}

// has checks the number of files in the tree.
func (s *Server) has(n int) {
	s.c.t.Helper()
	s.Run("echo has $(find site -type f | wc -l).", fmt.Sprintf("has %d.", n))
}

// disk mounts a small file system.
func (c *Cluster) disk(folder, size string) {
	c.t.Helper()
	c.Must(unix.Mount("tmpfs", folder, "tmpfs", 0, "mode=755,size="+size))
	c.t.Cleanup(func() { _ = unix.Unmount(folder, unix.MNT_DETACH) })
}

// frozen runs do while the agent gets no CPU.
func (s *Server) frozen(do func()) {
	s.c.Must(s.agent.Process.Signal(unix.SIGSTOP))
	defer func() { s.c.Must(s.agent.Process.Signal(unix.SIGCONT)) }()

	// The other threads run on until the one that got the signal is back from the disk.
	s.c.Must(unix.Waitid(unix.P_PID, s.agent.Process.Pid, nil, unix.WSTOPPED|unix.WNOWAIT, nil))
	do()
}

// away runs do while the agent is stopped.
func (s *Server) away(do func()) {
	s.StopAgent(unix.SIGTERM)
	do()
	s.StartAgent()
}
