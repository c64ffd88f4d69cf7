package examine

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// defaultFiles are where keepalived looks for its configuration: as a package, and built from source.
var defaultFiles = []string{"/etc/keepalived/keepalived.conf", "/usr/local/etc/keepalived/keepalived.conf"}

// A keepalived holds the options of a running keepalived that decide what it reads.
type keepalived struct {
	file, id            string
	vrrpOnly, checkOnly bool
	others              []string // the files of further daemons
}

// KeepalivedBalances reports whether a keepalived that manages ip_vs runs in the calling thread's network namespace.
func KeepalivedBalances() bool {
	k := findKeepalived()
	return k != nil && !k.vrrpOnly
}

// findKeepalived returns the keepalived of the calling thread's network namespace, or nil.
func findKeepalived() (first *keepalived) {
	own, err := os.Readlink("/proc/thread-self/ns/net")
	if err != nil {
		return nil
	}

	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		program, _ := os.Readlink(process + "/exe")
		if filepath.Base(strings.TrimSuffix(program, " (deleted)")) != "keepalived" {
			continue
		}

		line, err := os.ReadFile(process + "/cmdline")
		if namespace, _ := os.Readlink(process + "/ns/net"); err != nil || namespace != own {
			continue
		}

		k := parseKeepalived(strings.Split(string(line), "\x00")[1:])
		k.file = locate(process, k.file)
		first = first.join(k)
	}

	return first
}

// join adds another process to the first one, which may be nil. One file may be run by a process for VRRP and one for
// the checks.
func (k *keepalived) join(other *keepalived) *keepalived {
	switch {
	case k == nil:
		return other
	case other.file == k.file:
		k.vrrpOnly = k.vrrpOnly && other.vrrpOnly
		k.checkOnly = k.checkOnly && other.checkOnly
	case !slices.Contains(k.others, other.file):
		k.others = append(k.others, other.file)
	}

	return k
}

// startFolders returns the folders in which a process may have started. A daemon has moved to /, but keeps its PWD.
func startFolders(process string) (folders []string) {
	if folder, err := os.Readlink(process + "/cwd"); err == nil {
		folders = append(folders, folder)
	}

	environment, _ := os.ReadFile(process + "/environ") // it only adds a candidate
	for variable := range strings.SplitSeq(string(environment), "\x00") {
		if folder, found := strings.CutPrefix(variable, "PWD="); found {
			folders = append(folders, folder)
		}
	}

	return folders
}

// locate returns the path at which we can read a process's configuration file, which may be in a container.
func locate(process, file string) string {
	candidates := []string{file}
	if file == "" {
		candidates = defaultFiles
	} else if folders := startFolders(process); len(folders) > 0 && !filepath.IsAbs(file) {
		candidates = nil
		for _, folder := range folders {
			candidates = append(candidates, filepath.Join(folder, file))
		}
	}

	for _, path := range candidates {
		theirs, err := os.Stat(process + "/root" + path)
		if err != nil {
			continue
		}

		if ours, err := os.Stat(path); err == nil && os.SameFile(ours, theirs) {
			return path
		}

		return process + "/root" + path
	}

	return candidates[0]
}

// parseKeepalived reads keepalived's arguments as getopt does, and skips the options that don't matter here.
func parseKeepalived(args []string) *keepalived {
	k := &keepalived{}
	long := map[string]string{"--use-file": "-f", "--config-id": "-i", "--vrrp": "-P", "--check": "-C"}
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if name, value, _ := strings.Cut(arg, "="); long[name] != "" {
			arg = long[name] + value
		}

		if !strings.HasPrefix(arg, "-") || strings.HasPrefix(arg, "--") {
			continue
		}

		switches := arg[1:]
		option := byte(0)
		value := ""
		if at := strings.IndexAny(switches, "fiSprcbAsugMt"); at >= 0 { // the rest of the word is this option's value
			switches, option, value = switches[:at], switches[at], switches[at+1:]
		}

		k.vrrpOnly = k.vrrpOnly || strings.Contains(switches, "P")
		k.checkOnly = k.checkOnly || strings.Contains(switches, "C")

		if value == "" && i+1 < len(args) && (option == 'f' || option == 'i') {
			i++
			value = args[i]
		}

		switch option {
		case 'f':
			k.file = value
		case 'i':
			k.id = value
		}
	}

	return k
}
