package pools

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// candidatePaths returns the paths that may hold this network namespace's state: the current path,
// and those that earlier versions use. The most recently written comes first, because an earlier
// version may have run since, in a downgrade.
func (s Store) candidatePaths() []string {
	written := func(path string) (at time.Time) {
		for _, name := range []string{path, path + previousSuffix} {
			if info, err := os.Stat(name); err == nil && info.ModTime().After(at) {
				at = info.ModTime()
			}
		}
		return at
	}

	paths := append([]string{s.Path}, s.LegacyPaths...)
	slices.SortStableFunc(paths, func(a, b string) int { return written(b).Compare(written(a)) })
	return paths
}

// countMatches returns how many virtual servers of the stored state are still configured. served
// holds the configured names.
func (k *storedState) countMatches(served map[string]bool) (n int) {
	for name := range k.Pools {
		if served[name] {
			n++
		}
	}
	return n
}

// findLegacy looks for a state file that an earlier version wrote for this director before a
// reboot. Such a file is named after the network namespace's cookie, which a reboot may change. So
// we take the file with the most configured virtual servers (served), and prefer the latest boot.
// It returns "" if nothing matches or the match is ambiguous.
func (s Store) findLegacy(served map[string]bool) (path string, warnings []string) {
	paths, _ := filepath.Glob(s.LegacyGlob) // fails only for a malformed pattern
	var best []string
	var boot string
	var at time.Time
	most := 0
	for _, p := range paths {
		info, err := os.Stat(p)
		k, failed := readStateFile(p)
		if err != nil || failed != nil || k.Boot == s.Boot || cookieIn(p) == 0 {
			continue
		}

		n := k.countMatches(served)
		switch {
		case n == 0 || n < most:
		case n == most && k.Boot == boot:
			best = append(best, p)
		case n > most || info.ModTime().After(at):
			best = []string{p}
			boot = k.Boot
			at = info.ModTime()
			most = n
		}
	}

	slices.SortFunc(best, func(a, b string) int { return int(cookieIn(a)) - int(cookieIn(b)) })
	if len(best) > 1 && !s.Host {
		return "", []string{fmt.Sprintf("overrides from an earlier version may be lost: it is unclear which of %s belongs to this director; stop the director, and move the right file to %s",
			strings.Join(best, " and "), s.Path)}
	}
	if len(best) == 0 {
		return "", nil
	}

	return best[0], nil
}

// cookieIn returns the namespace cookie in a file name such as "director_45.json", or 0 if there is none.
func cookieIn(path string) uint64 {
	_, name, _ := strings.Cut(filepath.Base(path), "_")
	n, err := strconv.ParseUint(strings.TrimSuffix(name, ".json"), 10, 64)
	if err != nil {
		return 0
	}
	return n
}
