package backup

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

// systemFolders belong to the operating system and its packages, or hold only temporary data.
var systemFolders = []string{
	"/bin", "/dev", "/etc", "/lib", "/lib64", "/proc", "/run", "/sbin", "/sys", "/var/cache", "/var/log",
	"/usr/bin", "/usr/include", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/sbin", "/usr/share", "/usr/local/bin", "/usr/local/lib",
}

// mostLinks is how many link targets a backup reports individually. It only counts the rest.
const mostLinks = 5

// checkLinks reports the symbolic links that point outside the backed-up folders. tar saves only the link, not its
// target.
func (r *run) checkLinks() {
	// Each map leads from a target to one of the links that point to it.
	data := map[string]string{}
	system := map[string]string{}
	dangling := map[string]string{}

	for _, link := range r.found.Links() {
		target, err := filepath.EvalSymlinks(link)
		if err != nil {
			target = r.found.Target(link)
		}

		switch info, _ := os.Stat(target); {
		case r.holds(target) || r.excluded(target):
		case slices.ContainsFunc(systemFolders, func(folder string) bool { return tree.Within(target, folder) }):
			system[target] = link
		case err != nil || info == nil:
			dangling[target] = link
		case info.IsDir() || info.Mode().IsRegular():
			data[target] = link
		}
	}

	r.lackTargets(data)
	if len(system) > 0 {
		r.made.Notes.Add("links lead to files of the system, which are not backed up: %s", someOf(system))
	}
	if len(dangling) > 0 {
		r.made.Warnings.Add("links lead out of the folders, to nothing: %s", someOf(dangling))
	}
}

// lackTargets marks the backup as incomplete for each symbolic link whose target is not backed up.
// links maps each target to its link. It records the target as the missing path, because that stays
// the same from one release of a site to the next.
func (r *run) lackTargets(links map[string]string) {
	targets := slices.Sorted(maps.Keys(links))
	for _, target := range targets[:min(len(targets), mostLinks)] {
		reason := fmt.Sprintf("the link %q leads to %q, which is not backed up", links[target], target)
		r.advise(catalog.Linked, target, reason, "add a folder line for it, or exclude it")
	}

	if more := len(targets) - mostLinks; more > 0 {
		r.lack(catalog.Linked, "/", "links lead to %d more places that are not backed up", more)
	}
}

// someOf formats the first three symbolic link targets (the keys of links) for a message, and counts the rest.
func someOf(links map[string]string) string {
	const shown = 3
	targets := slices.Sorted(maps.Keys(links))
	if len(targets) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(targets[:shown], ", "), len(targets)-shown)
	}
	return strings.Join(targets, ", ")
}
