//go:build bench

package weights

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
)

const (
	port = 9000
	// cost is the average CPU time of a request, without that of HTTP.
	cost = time.Millisecond
	// serverVariable makes the test's program a web server with that name.
	serverVariable = "DROVER_BENCH_SERVER"
)

func TestMain(m *testing.M) {
	if name := os.Getenv(serverVariable); name != "" {
		fmt.Fprintln(os.Stderr, serve(name))
		os.Exit(1)
	}
	system.Main(m)
}

// serve answers each request after it has used from half to one and a half times cost, unless the client has given up.
func serve(name string) error {
	runtime.GOMAXPROCS(1)
	return http.ListenAndServe(fmt.Sprint(":", port), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for end := cpuTime() + cost/2 + rand.N(cost); r.Context().Err() == nil && cpuTime() < end; {
			continue
		}
		w.Header().Set("X-Server", name)
	}))
}

func cpuTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t) // every kernel has this clock
	return time.Duration(t.Nano())
}

// A cgroup holds a real server's web server and agent, as a container would. It has a folder in
// each hierarchy that matters.
type cgroup struct {
	t       *testing.T
	folders []string // that with the quota comes first
}

func newCgroup(t *testing.T, name string) *cgroup {
	g := &cgroup{t: t}
	seen := map[string]bool{}

	roots := []string{"/sys/fs/cgroup/cpu", "/sys/fs/cgroup/cpuacct", "/sys/fs/cgroup/unified"}
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		roots = []string{"/sys/fs/cgroup"}
	}

	for _, root := range roots {
		root, err := filepath.EvalSymlinks(root)
		if err != nil || seen[root] {
			continue
		}

		folder := filepath.Join(root, "drover-"+name)
		must.NoError(t, os.Mkdir(folder, 0o755))
		t.Cleanup(func() { must.NoError(t, os.Remove(folder)) })

		seen[root] = true
		g.folders = append(g.folders, folder)
	}

	if len(g.folders) == 0 {
		t.Fatal("needs cgroups in /sys/fs/cgroup")
	}

	return g
}

// limit sets the quota, in percent of a core, with the kernel's usual period of 100 ms.
func (g *cgroup) limit(percent int) {
	file := filepath.Join(g.folders[0], "cpu.max")
	if _, err := os.Stat(file); err != nil {
		file = filepath.Join(g.folders[0], "cpu.cfs_quota_us")
	}
	must.NoError(g.t, os.WriteFile(file, []byte(strconv.Itoa(1000*percent)), 0))
}

// start runs a command in a node and in the cgroup, until the test ends. The lab's Start would hide /sys/fs/cgroup.
func (g *cgroup) start(c *system.Cluster, node string, cmd *exec.Cmd) {
	must.NoError(g.t, c.Do(node, cmd.Start))
	g.t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has killed it

	for _, folder := range g.folders {
		must.NoError(g.t, os.WriteFile(filepath.Join(folder, "cgroup.procs"), []byte(strconv.Itoa(cmd.Process.Pid)), 0))
	}
}
