package tree

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Mounts returns the mount points other than /, sorted.
func Mounts() ([]string, error) {
	text, err := os.ReadFile("/proc/self/mountinfo")
	return parseMounts(string(text)), err
}

var unescapeMount = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// parseMounts reads mountinfo (proc_pid_mountinfo(5)). It skips a folder that is bound onto itself:
// systemd does that for a service's ReadWritePaths, and the agent must see the same mounts as a
// shell.
func parseMounts(text string) (points []string) {
	type mount struct{ parent, device, root, point string }
	all := map[string]mount{}
	for line := range strings.Lines(text) {
		if f := strings.Split(line, " "); len(f) > 4 {
			all[f[0]] = mount{f[1], f[2], unescapeMount.Replace(f[3]), unescapeMount.Replace(f[4])}
		}
	}

	for _, m := range all {
		parent := all[m.parent]
		itself := m.device == parent.device &&
			m.root == filepath.Join(parent.root, strings.TrimPrefix(m.point, parent.point))
		if m.point != "/" && !itself {
			points = append(points, m.point)
		}
	}

	slices.Sort(points)
	return slices.Compact(points)
}
