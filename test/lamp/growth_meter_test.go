//go:build lamp

package lamp

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/binary/vitals"
	"github.com/drover-lvs/drover/test/must"
)

// A meter samples what could grow on a site's machines.
type meter struct {
	t      *testing.T
	site   lamp.Site
	pids   map[string]int // of the first sample, by machine and unit
	series map[gauge][]int64
}

func newMeter(t *testing.T, s lamp.Site) *meter {
	return &meter{t: t, site: s, pids: map[string]int{}, series: map[gauge][]int64{}}
}

// sample takes the nth value of each gauge. What is not there has the value 0.
func (m *meter) sample(n int) {
	for i, node := range lab.Servers {
		values := map[gauge]int64{}
		m.processes(values, node, n, "drover-agent", "drover-proxy")
		m.folders(values, node)

		if isDirector := i < 2; isDirector {
			m.processes(values, node, n, "drover", "drover-console")
			m.maps(values, node)
		}

		for g, value := range values {
			if m.series[g] == nil {
				m.series[g] = make([]int64, growthSamples)
			}
			m.series[g][n-1] = value
		}
	}
}

func (m *meter) processes(values map[gauge]int64, node string, n int, units ...string) {
	for _, unit := range units {
		pids := strings.Fields(run(m.t, m.site, node, "systemctl show -P MainPID "+unit+"; cat /sys/fs/cgroup/system.slice/"+unit+".service/cgroup.procs"))
		pid := must.Get(strconv.Atoi(pids[0]))

		name := node + "-" + unit
		if n == 1 {
			m.pids[name] = pid
		}
		if pid != m.pids[name] {
			m.t.Fatalf("%s on %s has restarted", unit, node)
		}

		v := m.vitals(node, pid)
		values[gauge{node, unit, liveHeap}] = v.LiveHeap
		values[gauge{node, unit, goroutines}] = v.Goroutines
		values[gauge{node, unit, openFiles}] = v.OpenFiles
		values[gauge{node, unit, processes}] = int64(len(pids) - 1)

		if n == warmUpSamples || n == growthSamples { // go test -artifacts keeps these files
			path := filepath.Join(m.t.ArtifactDir(), fmt.Sprint(name, "-", n))
			must.NoError(m.t, os.WriteFile(path+".heap", v.HeapProfile, 0o644))
			must.NoError(m.t, os.WriteFile(path+".goroutines", v.GoroutineProfile, 0o644))
		}
	}
}

func (m *meter) vitals(node string, pid int) vitals.Vitals {
	var c net.Conn
	must.NoError(m.t, m.site.Do(node, func() (err error) {
		c, err = net.Dial("unix", vitals.Address(pid))
		return err
	}))
	defer c.Close()

	v, err := vitals.Read(c)
	must.NoError(m.t, err)

	return v
}

// root returns the path by which this process sees a machine's files.
func (m *meter) root(node string) string {
	return fmt.Sprintf("/proc/%d/root", must.Get(m.site.Machine(node).PID()))
}

// serial matches what differs between files of one kind: a backup's ID, a hash or a number.
var serial = regexp.MustCompile(`\d{8}-\d{6}-\w+-\w{4}|[0-9a-f]{8,}|\d+`)

// kindOf returns the name under which a file counts. All of a trash counts as one kind.
func kindOf(path string) string {
	if tree, _, found := strings.Cut(path, "/trash/"); found {
		return tree + "/trash"
	}
	return serial.ReplaceAllString(path, "N")
}

// folders adds up the files of each kind in the state folders.
func (m *meter) folders(values map[gauge]int64, node string) {
	root := m.root(node)

	var folders []string
	for _, pattern := range []string{"/var/lib/drover*", "/var/log/drover*", "/run/drover*", "/etc/drover", "/etc/keepalived"} {
		folders = append(folders, must.Get(filepath.Glob(root+pattern))...)
	}

	for _, folder := range folders {
		// Files come and go during the walk, so its errors don't count.
		_ = filepath.Walk(folder, func(path string, info fs.FileInfo, _ error) error {
			if info != nil {
				kind := kindOf(strings.TrimPrefix(path, root))
				values[gauge{node, kind, files}]++
				values[gauge{node, kind, fileBytes}] += info.Size()
			}
			return nil
		})
	}
}

// maps counts the connections, and the entries of each pinned map in which they can pile up.
func (m *meter) maps(values map[gauge]int64, node string) {
	var status struct {
		MemoryBytes int64 `json:"memory_bytes"`
		Connections int64 `json:"connections"`
	}
	must.NoError(m.t, json.Unmarshal([]byte(run(m.t, m.site, node, "drover datapath status --json")), &status))
	values[gauge{node, "all BPF maps", mapBytes}] = status.MemoryBytes
	values[gauge{node, "connection table", connections}] = status.Connections

	counted := 0
	must.NoError(m.t, filepath.WalkDir(m.root(node)+"/run/drover/bpf", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		if n, ok := countEntries(path); ok {
			values[gauge{node, "map " + entry.Name(), entries}] += n
			counted++
		}

		return nil
	}))

	if counted == 0 {
		m.t.Fatalf("%s has no pinned maps", node)
	}
}

// countEntries returns false for what is no map, and for the maps whose type bounds them: arrays, rings and caches.
func countEntries(path string) (n int64, ok bool) {
	pinned, err := ebpf.LoadPinnedMap(path, &ebpf.LoadPinOptions{ReadOnly: true})
	if err != nil {
		return 0, false
	}
	defer pinned.Close()

	if !slices.Contains([]ebpf.MapType{ebpf.Hash, ebpf.PerCPUHash, ebpf.LPMTrie, ebpf.HashOfMaps, ebpf.DevMapHash}, pinned.Type()) {
		return 0, false
	}

	for key, _ := pinned.NextKeyBytes(nil); key != nil && n < int64(pinned.MaxEntries()); key, _ = pinned.NextKeyBytes(key) {
		n++
	}

	return n, true
}
