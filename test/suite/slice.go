package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A tier says who runs a slice. The soak runs all but the first two.
type tier int

const (
	check    tier = iota // a make target that CI always runs
	everyday             // make test
	required             // CI always runs it
	rotating             // CI runs it if recent commits touched its paths, or in its turn
	soakOnly             // it searches for new faults, or is too long for CI
)

// A slice is a named part of the tests. It runs the same commands in CI and in the soak; only the seed differs.
type slice struct {
	name     string
	tier     tier
	timeout  time.Duration // for all of it, needs included, on a machine that is three times slower
	needs    string        // make targets to make first
	paths    string        // prefixes of the files that it tests, besides its own packages
	atOnce   int           // how many commands run at a time; 0 means one
	prepare  []command     // these run first, in turn; a failure ends the slice
	commands []command
}

// hasName reports whether name is that of the slice or of its group.
func (s slice) hasName(name string) bool { return strings.HasPrefix(s.name+"-", name+"-") }

// seeded reports whether the seed changes what the slice does.
func (s slice) seeded() bool {
	return slices.ContainsFunc(s.commands, func(c command) bool { return seedWord.MatchString(string(c)) })
}

// covers reports whether a change to the file calls for this slice.
func (s slice) covers(file string) bool {
	prefixes := strings.Fields(s.paths)
	for _, c := range s.commands {
		for _, pattern := range c.packages() {
			prefixes = append(prefixes, strings.TrimSuffix(pattern, "/...")+"/")
		}
	}

	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(file, prefix) })
}

func inTiers(all []slice, tiers ...tier) []slice {
	return slices.DeleteFunc(slices.Clone(all), func(s slice) bool { return !slices.Contains(tiers, s.tier) })
}

// choose returns the named slices of some tiers, or without names all of those tiers.
func choose(all []slice, names []string, tiers ...tier) ([]slice, error) {
	all = inTiers(all, tiers...)
	for _, name := range names {
		if !slices.ContainsFunc(all, func(s slice) bool { return s.hasName(name) }) {
			return nil, fmt.Errorf("this target has no slice or group %q: see make slices", name)
		}
	}

	return slices.DeleteFunc(all, func(s slice) bool {
		return len(names) > 0 && !slices.ContainsFunc(names, s.hasName)
	}), nil
}
