package usage

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

type files = map[string]string

// writeFiles writes the files below root. A text that begins with "->" makes a link, and "A|B" is A
// at step 0 and B at step 1.
func writeFiles(t *testing.T, root string, all files, step int) {
	t.Helper()

	for name, text := range all {
		path := filepath.Join(root, name)
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if target, isLink := strings.CutPrefix(text, "->"); err == nil && !isLink {
			texts := strings.Split(text, "|")
			err = os.WriteFile(path, []byte(texts[step%len(texts)]+"\n"), 0o644)
		} else if err == nil && step == 0 {
			err = os.Symlink(target, path)
		}

		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestQuotas(t *testing.T) {
	// The agent is process 1. Process 2 listens on TCP, 3 on a Unix socket, and 4 only has a connection.
	processes := files{
		"proc/self": "->1", "proc/1/fd/3": "->socket:[11]", "proc/2/fd/6": "->socket:[12]", "proc/3/fd/7": "->socket:[13]", "proc/4/fd/3": "->socket:[14]",
		"proc/net/tcp": "sl local_address rem_address st\n0: 0:2292 0:0 0A 0:0 0:0 0 0 0 11 1\n1: 0:50 0:0 0A 0:0 0:0 0 0 0 12 1\n" +
			"2: 1:9000 2:16 01 0:0 0:0 0 0 0 14 1",
		"proc/net/unix":    "Num RefCount Protocol Flags Type St Inode Path\n0: 3 0 00000000 0001 03 14\n0: 2 0 00010000 0001 01 13 /run/php.sock",
		"proc/pressure/io": "some avg10=0.00 total=0\nfull avg10=0.00 total=0|some avg10=0.00 total=200000\nfull avg10=0.00 total=9",
	}

	const half, full = "usage_usec 0\nnr_throttled 0|usage_usec 500000\nnr_throttled 2", "usage_usec 0\nnr_throttled 0|usage_usec 1000000\nnr_throttled 20"
	unit := func(path, pids, stat string) files {
		return files{"cg" + path + "/cpu.max": "50000 100000", "cg" + path + "/cgroup.procs": pids, "cg" + path + "/cpu.stat": stat}
	}
	machine := status.Pressure{IO: 0.1}
	limited := func(path string) status.Usage {
		return status.Usage{Pressure: machine, Limit: &status.CPULimit{Group: path, Cores: 0.5, Used: 0.5, Throttled: 0.1}}
	}

	v1 := files{
		"cg/cpu": "->cpu,cpuacct", "cg/cpu,cpuacct/cpu.cfs_quota_us": "-1", "cg/cpu,cpuacct/cpu.cfs_period_us": "100000",
		"cg/cpu,cpuacct/web/cpu.cfs_quota_us": "50000", "cg/cpu,cpuacct/web/cpu.cfs_period_us": "100000",
		"cg/cpu,cpuacct/web/cgroup.procs": "2", "cg/cpu,cpuacct/web/cpu.stat": "nr_throttled 5|nr_throttled 7",
	}

	for _, row := range []struct {
		name  string
		files []files
		named []string
		want  status.Usage
	}{
		{"no cgroups", nil, nil, status.Usage{Pressure: machine}},
		{"no quota", []files{unit("/web", "2", half), {"cg/web/cpu.max": "max 100000"}}, nil, status.Usage{Pressure: machine}},
		{"the web server's unit", []files{unit("/system.slice/web", "4\n2", half)}, nil, limited("/system.slice/web")},
		{"the busier of two", []files{unit("/php", "3", half), unit("/web", "2", "")}, nil, limited("/php")},
		{"a slice above the unit", []files{unit("/www", "", half), {"cg/www/web/cgroup.procs": "2"}}, nil, limited("/www")},
		{
			"a batch job, a login and the agent don't count",
			[]files{unit("/job", "4", full), unit("/user.slice/u", "3", full), unit("/agent", "1", full), unit("/job2", "2", half)},
			nil, limited("/job2"),
		},
		{"named", []files{unit("/docker", "4", half), unit("/web", "2", full)}, []string{"/docker/app"}, limited("/docker")},
		{
			"a container",
			[]files{unit("", "1\n2", half), {"cg/cpu.pressure": "some total=0|some total=600000"}},
			nil,
			status.Usage{Contained: true, Pressure: status.Pressure{CPU: 0.3}, Limit: limited("/").Limit},
		},
		{
			"a restarted unit",
			[]files{unit("/web", "2", "usage_usec 900\nnr_throttled 1|usage_usec 5\nnr_throttled 9")},
			nil,
			status.Usage{Pressure: machine, Limit: &status.CPULimit{Group: "/web", Cores: 0.5}},
		},
		{"version 1", []files{v1, {"cg/cpuacct/web/cpuacct.usage": "0|500000000"}}, nil, limited("/web")},
		{"hybrid", []files{v1, {"cg/unified/web/cpu.stat": half}}, nil, limited("/web")},
	} {
		t.Run(row.name, func(t *testing.T) {
			root := t.TempDir()
			all := maps.Clone(processes)
			for _, f := range row.files {
				maps.Copy(all, f)
			}

			var q quotas
			samples := []sample{{at: time.Unix(0, 0)}, {at: time.Unix(2, 0)}}
			for step := range samples {
				writeFiles(t, root, all, step)
				q.addTo(&samples[step], system{proc: root + "/proc", cgroups: root + "/cg"}, row.named)
			}

			if diff := cmp.Diff(&row.want, samples[1].since(samples[0]), cmpopts.EquateApprox(0, 1e-9)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
