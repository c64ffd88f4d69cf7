package firewall

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A match holds conditions in the form that mark rules have. A packet must match one item of each
// list, and an empty list matches everything.
type match struct {
	Families     []lvs.Family
	Protocols    []lvs.Protocol
	Sources      []netip.Prefix
	Destinations []netip.Prefix
	SourcePorts  []lvs.PortRange
	Ports        []lvs.PortRange
	Interfaces   []string
}

// disjoint reports whether no packet can match both m and o.
func (m match) disjoint(o match) bool {
	return apart(m.Families, o.Families, same) || apart(m.Protocols, o.Protocols, same) ||
		apart(m.Sources, o.Sources, netip.Prefix.Overlaps) || apart(m.Destinations, o.Destinations, netip.Prefix.Overlaps) ||
		apart(m.SourcePorts, o.SourcePorts, overlap) || apart(m.Ports, o.Ports, overlap) ||
		apart(m.Interfaces, o.Interfaces, same)
}

// size returns about how many comparisons disjoint needs for each value of the other match.
func (m match) size() int {
	return 1 + len(m.Sources) + len(m.Destinations) + len(m.SourcePorts) + len(m.Ports) + len(m.Interfaces) + len(m.Protocols)
}

func same[T comparable](a, b T) bool { return a == b }

func overlap(a, b lvs.PortRange) bool { return a.First <= b.Last && b.First <= a.Last }

// apart reports whether two lists of conditions exclude each other: both are non-empty, and no item
// of a overlaps an item of b. The function meet reports whether two items overlap.
func apart[T any](a, b []T, meet func(T, T) bool) bool {
	for _, x := range a {
		if slices.ContainsFunc(b, func(y T) bool { return meet(x, y) }) {
			return false
		}
	}
	return len(a) > 0 && len(b) > 0
}

// and returns the packets that match both m and o, which must not be disjoint.
func (m match) and(o match) match {
	return match{
		Families:     common(m.Families, o.Families, same, first),
		Protocols:    common(m.Protocols, o.Protocols, same, first),
		Sources:      common(m.Sources, o.Sources, netip.Prefix.Overlaps, longer),
		Destinations: common(m.Destinations, o.Destinations, netip.Prefix.Overlaps, longer),
		SourcePorts:  merged(common(m.SourcePorts, o.SourcePorts, overlap, inBoth)),
		Ports:        merged(common(m.Ports, o.Ports, overlap, inBoth)),
		Interfaces:   common(m.Interfaces, o.Interfaces, same, first),
	}
}

// common intersects two lists of values that a rule matches, such as prefixes or port ranges. An empty list matches
// everything. The callback meet reports whether two values overlap, and the callback "of" returns their intersection.
func common[T any](a, b []T, meet func(T, T) bool, of func(T, T) T) (all []T) {
	switch {
	case len(a) == 0:
		return b
	case len(b) == 0:
		return a
	}

	for _, x := range a {
		for _, y := range b {
			if meet(x, y) {
				all = append(all, of(x, y))
			}
		}
	}

	return all
}

func first[T any](a, _ T) T { return a }

func longer(a, b netip.Prefix) netip.Prefix {
	if a.Bits() > b.Bits() {
		return a
	}
	return b
}

func inBoth(a, b lvs.PortRange) lvs.PortRange {
	return lvs.PortRange{First: max(a.First, b.First), Last: min(a.Last, b.Last)}
}

// merged sorts port ranges and merges the ranges that overlap or touch. A rule that names a port twice
// still matches only once.
func merged(ports []lvs.PortRange) []lvs.PortRange {
	slices.SortFunc(ports, func(a, b lvs.PortRange) int { return int(a.First) - int(b.First) })

	var all []lvs.PortRange
	for _, r := range ports {
		if n := len(all); n > 0 && int(r.First) <= int(all[n-1].Last)+1 {
			all[n-1].Last = max(all[n-1].Last, r.Last)
			continue
		}
		all = append(all, r)
	}

	return all
}
