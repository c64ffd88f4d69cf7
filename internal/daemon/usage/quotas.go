package usage

import (
	"bufio"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// searchEvery is how often the agent looks for cgroups with a CPU quota. It reads the known cgroups with each
	// sample.
	searchEvery = 10 * time.Second
	// A search looks at no more than these, so it stays cheap on a large machine. A server's first
	// process has the lowest PID, and opens its sockets first.
	mostCgroups, mostProcesses, mostFiles = 2000, 64, 256
)

// quotas remembers the cgroups whose CPU quotas limit the machine's servers.
type quotas struct {
	searched  time.Time
	paths     []string
	container string // the innermost of them that also holds the agent, or ""
}

// addTo adds the cgroups' counters and the pressure to a sample. If cgroups are named, they count in place of the
// cgroups with a listening program.
func (q *quotas) addTo(s *sample, sys system, named []string) {
	if s.at.Sub(q.searched) >= searchEvery {
		*q = sys.search(named)
		q.searched = s.at
	}

	s.groups = map[string]groupSample{}
	for _, path := range q.paths {
		if g, limited := sys.group(path); limited {
			s.groups[path] = g
		}
	}

	s.gauges.Contained = q.container != ""
	s.waited = sys.waits(q.container)
}

// search finds the cgroups that have a CPU quota and hold a server: a program other than the agent
// that listens on a socket of the agent's network namespace. A batch job that uses up its quota
// does not make the machine slow.
func (s system) search(named []string) (q quotas) {
	root := s.cpuRoot()
	var paths []string
	_ = filepath.WalkDir(root, func(folder string, d fs.DirEntry, err error) error { // it returns no errors
		switch {
		case err != nil || !d.IsDir():
			return nil
		case len(paths) == mostCgroups:
			return fs.SkipAll
		case d.Name() == "user.slice" && named == nil: // every login has a program that listens
			return fs.SkipDir
		}

		paths = append(paths, filepath.Join("/", strings.TrimPrefix(folder, root)))
		return nil
	})

	self, _ := os.Readlink(filepath.Join(s.proc, "self"))
	var listening map[string]bool
	for _, path := range paths {
		if cores, _ := quota(filepath.Join(root, path)); cores == 0 {
			continue
		}

		var pids []string
		for _, inner := range paths {
			if within(inner, path) {
				pids = append(pids, words(root, inner, "cgroup.procs")...)
			}
		}

		if listening == nil {
			listening = s.listening()
		}

		serves := slices.ContainsFunc(named, func(n string) bool { return within(n, path) })
		if named == nil { // a quota at the top belongs to our container
			serves = path == "/" || slices.ContainsFunc(pids[:min(len(pids), mostProcesses)], func(pid string) bool {
				return pid != self && s.holds(pid, listening)
			})
		}

		if !serves {
			continue
		}

		q.paths = append(q.paths, path)
		if slices.Contains(pids, self) {
			q.container = path
		}
	}

	return q
}

// within reports whether a cgroup is the outer one, or below it.
func within(inner, outer string) bool {
	return outer == "/" || inner == outer || strings.HasPrefix(inner, outer+"/")
}

// listening returns the listening TCP and Unix sockets, named as the links in /proc/PID/fd name them.
func (s system) listening() map[string]bool {
	sockets := map[string]bool{}
	for _, table := range []struct {
		file, state string
		inode       int // its column
	}{{"tcp", "0A", 9}, {"tcp6", "0A", 9}, {"unix", "00010000", 6}} {
		f, err := os.Open(filepath.Join(s.proc, "net", table.file))
		if err != nil {
			continue
		}

		lines := bufio.NewScanner(f)
		lines.Scan() // the heading

		for lines.Scan() {
			if w := strings.Fields(lines.Text()); len(w) > table.inode && w[3] == table.state {
				sockets["socket:["+w[table.inode]+"]"] = true
			} else if table.file != "unix" {
				break // listeners come first, and a million connections may follow
			}
		}

		f.Close()
	}

	return sockets
}

// holds reports whether a process has one of the sockets open.
func (s system) holds(pid string, sockets map[string]bool) bool {
	folder, err := os.Open(filepath.Join(s.proc, pid, "fd"))
	if err != nil {
		return false
	}
	defer folder.Close()

	names, _ := folder.Readdirnames(mostFiles)
	return slices.ContainsFunc(names, func(name string) bool {
		target, _ := os.Readlink(filepath.Join(folder.Name(), name))
		return sockets[target]
	})
}
