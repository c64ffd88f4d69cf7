package usage

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A system has the folders in which the kernel shows processes and cgroups. It reads cgroups of version 1 and 2. A file
// that is missing or can't be read counts as empty, because cgroups and processes go away at any time.
type system struct{ proc, cgroups string }

// cpuRoot returns the top folder of the hierarchy that has the CPU quotas.
func (s system) cpuRoot() string {
	v1, err := filepath.EvalSymlinks(filepath.Join(s.cgroups, "cpu"))
	if err == nil && words(v1, "cpu.cfs_period_us") != nil {
		return v1
	}
	return s.cgroups
}

// quota returns the CPU quota of the cgroup in the folder, in cores, and its period in seconds.
// Both are 0 without a quota.
func quota(folder string) (cores, period float64) {
	w := words(folder, "cpu.max")
	if w == nil {
		w = append(words(folder, "cpu.cfs_quota_us"), words(folder, "cpu.cfs_period_us")...)
	}
	if len(w) != 2 || number(w[0]) <= 0 || number(w[1]) <= 0 {
		return 0, 0
	}

	return number(w[0]) / number(w[1]), number(w[1]) / 1e6
}

// A groupSample has the quota and the counters of a cgroup.
type groupSample struct {
	cores     float64
	used      float64 // seconds of CPU
	throttled float64 // the total length of the periods in which the quota ran out, in seconds
}

// group reads the cgroup with the given path. It reports whether that has a quota.
func (s system) group(path string) (groupSample, bool) {
	folder := filepath.Join(s.cpuRoot(), path)
	cores, period := quota(folder)
	stat := words(folder, "cpu.stat")
	g := groupSample{
		cores:     cores,
		used:      after(stat, "usage_usec") / 1e6,
		throttled: after(stat, "nr_throttled") * period,
	}

	if w := words(s.cgroups, "cpuacct", path, "cpuacct.usage"); len(w) == 1 {
		g.used = number(w[0]) / 1e9
	} else if g.used == 0 { // systemd's hybrid layout, without CPUAccounting
		g.used = after(words(s.cgroups, "unified", path, "cpu.stat"), "usage_usec") / 1e6
	}

	return g, cores > 0
}

// busiest returns the quota of which the largest share was used between two samples, or nil if there is none.
func busiest(now, old map[string]groupSample, seconds float64) (most *status.CPULimit) {
	for path, is := range now {
		was, known := old[path]
		if !known || is.used < was.used { // a restart of its service has replaced the cgroup
			was = is
		}

		l := &status.CPULimit{Group: path, Cores: is.cores, Throttled: share(is.throttled-was.throttled, seconds)}
		l.Used = max(share(is.used-was.used, is.cores*seconds), l.Throttled) // for cgroups that don't count their use
		winsTie := most != nil && l.Used == most.Used && l.Group > most.Group
		if most == nil || l.Used > most.Used || winsTie {
			most = l
		}
	}

	return most
}

// waits are the kernel's pressure counters: the seconds in which at least one task waited for each resource.
type waits struct {
	group           string // the cgroup that they belong to, or "" for the whole machine
	cpu, memory, io float64
}

func (s system) waits(group string) waits {
	read := func(resource string) float64 {
		w := words(s.proc, "pressure", resource)
		if group != "" {
			w = append(words(s.cgroups, group, resource+".pressure"), words(s.cgroups, "unified", group, resource+".pressure")...)
		}

		for _, word := range w {
			if total, ok := strings.CutPrefix(word, "total="); ok { // the line "some" comes first
				return number(total) / 1e6
			}
		}

		return 0
	}

	return waits{group, read("cpu"), read("memory"), read("io")}
}

func (w waits) since(old waits, seconds float64) status.Pressure {
	if w.group != old.group {
		return status.Pressure{}
	}

	return status.Pressure{
		CPU:    share(w.cpu-old.cpu, seconds),
		Memory: share(w.memory-old.memory, seconds),
		IO:     share(w.io-old.io, seconds),
	}
}

// words returns the words of a file, or nil if it can't be read.
func words(path ...string) []string {
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		return nil
	}
	return strings.Fields(string(text))
}

// after returns the number that follows the key, or 0.
func after(words []string, key string) float64 {
	for i := 1; i < len(words); i++ {
		if words[i-1] == key {
			return number(words[i])
		}
	}
	return 0
}

// number returns the value of a word, or 0 if it is no number.
func number(word string) float64 {
	n, _ := strconv.ParseInt(word, 10, 64)
	return float64(n)
}
