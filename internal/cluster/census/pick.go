package census

import (
	"cmp"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
)

// voterCount returns how many of n machines vote. Two voters would survive no more faults than one.
func voterCount(n, asked int) int {
	switch {
	case n >= 5 && asked == 5:
		return 5
	case n >= 3:
		return 3
	}

	return 1
}

// Pick returns the machines that should vote, the best first: directors, then witnesses, then the machines with the
// quickest disk. A voter keeps its seat against a machine of its own kind, and also while it is away. A machine that
// is away gets no new seat.
func Pick(r cluster.Roster, present map[string]Presence) []cluster.Machine {
	if len(r.Endpoints) > 0 {
		return nil
	}

	candidates := slices.DeleteFunc(slices.Clone(r.Machines), func(m cluster.Machine) bool {
		p, there := present[m.ID]
		return p.Leaving || (!there && !m.Voter)
	})
	if len(candidates) == 0 { // the last machine is leaving
		return slices.DeleteFunc(slices.Clone(r.Machines), func(m cluster.Machine) bool { return !m.Voter })
	}

	slices.SortFunc(candidates, func(a, b cluster.Machine) int {
		return cmp.Or(
			first(a.Has(cluster.Director), b.Has(cluster.Director)),
			first(a.Has(cluster.Witness), b.Has(cluster.Witness)),
			first(a.Voter, b.Voter),
			cmp.Compare(present[a.ID].Sync, present[b.ID].Sync),
			cmp.Compare(a.ID, b.ID),
		)
	})

	n := voterCount(len(candidates), r.Voters)
	if n == 1 { // the only voter must be one that runs
		isPresent := func(m cluster.Machine) bool {
			_, there := present[m.ID]
			return there
		}

		if i := slices.IndexFunc(candidates, isPresent); i > 0 {
			return candidates[i : i+1]
		}
	}

	return candidates[:n]
}

// first orders true before false.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}

	return 1
}
