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
// and the paths that earlier versions use. The most recently written comes first, because an earlier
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
func (s *storedState) countMatches(served map[string]bool) (n int) {
	for name := range s.Pools {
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
	// Glob fails only for a malformed pattern.
	paths, _ := filepath.Glob(s.LegacyGlob)

	var (
		best        []string
		bestBoot    string
		bestTime    time.Time
		bestMatches int
	)
	for _, p := range paths {
		info, err := os.Stat(p)
		if err != nil {
			continue
		}

		stored, err := readStateFile(p)
		if err != nil || stored.Boot == s.Boot || cookieIn(p) == 0 {
			continue
		}

		matches := stored.countMatches(served)
		switch {
		case matches == 0 || matches < bestMatches:
			continue
		case matches == bestMatches && stored.Boot == bestBoot:
			best = append(best, p)
		case matches > bestMatches || info.ModTime().After(bestTime):
			best = []string{p}
			bestBoot = stored.Boot
			bestTime = info.ModTime()
			bestMatches = matches
		}
	}

	if len(best) == 0 {
		return "", nil
	}

	// Only the host can choose among several files, because its namespace has the lowest cookie.
	slices.SortFunc(best, func(a, b string) int { return int(cookieIn(a)) - int(cookieIn(b)) })
	if len(best) > 1 && !s.Host {
		warning := fmt.Sprintf("overrides from an earlier version may be lost: "+
			"it is unclear which of %s belongs to this director; stop the director, and move the right file to %s",
			strings.Join(best, " and "), s.Path)
		return "", []string{warning}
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
