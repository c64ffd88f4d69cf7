//go:build lamp && bench

package lamp

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	benchhttp "github.com/drover-lvs/drover/test/bench/http"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// cpuPercent is each web server's share of one CPU: so small that two cores have room for everything else.
const cpuPercent = 10

// TestBench measures requests per second through the VIP with one, two and three web servers.
func TestBench(t *testing.T) {
	options, err := rounds.FromEnvironment(5)
	must.NoError(t, err)

	s := newSite(t, "bench", lab.Apache, lab.LAMP{Servers: 3})
	for _, node := range lab.Servers {
		limit(t, s, node)
	}

	// The one client soon reuses its ports. An entry in FIN_WAIT would send it to the server of an earlier round.
	for _, node := range lab.Directors {
		run(t, s, node, "drover ipvsadm --set 0 1 0")
	}

	table := rounds.Table{Title: "Scale-out", Columns: []string{"page", "servers", "requests/s", "of one server", "% of a CPU", "failed"}}
	for _, page := range []struct{ name, path string }{{"products", "/"}, {"health", "/health"}} {
		if !options.Chosen(page.name) {
			continue
		}

		var speeds, busy [3]rounds.Values
		var failed [3]int
		ask(t, s, 3, page.path, 2) // starts Apache's workers and fills the caches

		for range options.Rounds {
			for i := range speeds {
				before := cpuSeconds(t, s)
				seconds := options.Scale(4)
				speed, bad := ask(t, s, i+1, page.path, seconds)
				busy[i] = append(busy[i], 100*(cpuSeconds(t, s)-before)/float64(seconds))
				speeds[i] = append(speeds[i], speed)
				failed[i] = failed[i] + bad
			}
		}

		for i, speed := range speeds {
			record := map[string]any{"page": page.name, "servers": i + 1, "requests_per_second": speed, "cpu_percent": busy[i], "failed": failed[i]}
			table.Row(record, page.name, strconv.Itoa(i+1), speed.Text(0), speed.Over(speeds[0]).Text(2), busy[i].Text(0), strconv.Itoa(failed[i]))
		}
	}

	table.Note("Apache with PHP has %d%% of a CPU on each server. The databases have no limit.", cpuPercent)
	must.NoError(t, table.Print(os.Stdout))
}

// ask leaves so many servers in the pool, and runs the host's wrk on the client's network.
func ask(t *testing.T, s lamp.Site, servers int, path string, seconds int) (speed float64, failed int) {
	for i, node := range lab.Servers {
		weight := 0
		if i < servers {
			weight = 1
		}
		run(t, s, "director1", fmt.Sprintf("drover server weight %v:80 %d", s.Topology.Addr(node, lab.V4), weight))
	}

	var out strings.Builder
	wrk := exec.CommandContext(t.Context(), "wrk", "-t1", "-c12", fmt.Sprintf("-d%ds", seconds), "-H", "Connection: close", "http://192.0.2.100"+path)
	wrk.Stdout = &out
	wrk.Stderr = os.Stderr
	must.NoError(t, s.Start(lab.Client, wrk))
	must.NoError(t, wrk.Wait())

	speed, failed, err := benchhttp.ReadWrk(out.String())
	must.NoError(t, err)
	return speed, failed
}

// unit is Apache's control group on a machine.
const unit = "/sys/fs/cgroup/system.slice/apache2.service/"

// cpuSeconds is what all web servers have used so far. If they stay below their shares, something
// else is the bottleneck.
func cpuSeconds(t *testing.T, s lamp.Site) (sum float64) {
	for _, node := range lab.Servers {
		var microseconds float64
		_, err := fmt.Sscanf(run(t, s, node, "cat "+unit+"cpu.stat"), "usage_usec %f", &microseconds)
		must.NoError(t, err)
		sum += microseconds / 1e6
	}

	return sum
}

// limit gives Apache its share. The machine's systemd can't do that where the host keeps the CPU
// controller in cgroup v1.
func limit(t *testing.T, s lamp.Site, node string) {
	const v1 = "/sys/fs/cgroup/cpu/"
	if _, err := os.Stat(v1 + "cpu.cfs_quota_us"); err != nil {
		run(t, s, node, fmt.Sprintf("systemctl set-property --runtime apache2 CPUQuota=%d%%\ngrep -v max %scpu.max",
			cpuPercent, unit))
		return
	}

	group := v1 + "drover-" + s.Namespace(node)
	must.NoError(t, os.Mkdir(group, 0o755))
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		must.NoError(t, s.StopServer(ctx, node))
		must.NoError(t, lamp.Await(ctx, func() error { return os.Remove(group) }))
	})

	must.NoError(t, os.WriteFile(group+"/cpu.cfs_quota_us", []byte(strconv.Itoa(cpuPercent*1000)), 0)) // of 100 ms
	systemd, err := s.Machine(node).PID()
	must.NoError(t, err)

	for range 2 { // again for a worker that was forked meanwhile
		pids, err := os.ReadFile(fmt.Sprintf("/proc/%d/root%scgroup.procs", systemd, unit)) // numbered as the reader sees them
		must.NoError(t, err)
		for pid := range strings.FieldsSeq(string(pids)) {
			must.NoError(t, os.WriteFile(group+"/cgroup.procs", []byte(pid), 0))
		}
	}
}
