package deploy

import (
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// findMoved sets MovedFrom for the members that have got another address since the last complete run. It
// returns the site before with their new addresses, so that they count neither as removed nor as new.
func findMoved(s, before site.Site, contacts []*contact) site.Site {
	before.Machines = slices.Clone(before.Machines)
	for _, m := range contacts {
		f := &m.facts
		named := func(other site.Machine) bool { return other.Name == m.Name }

		if !f.Drover.Member || f.Applied == nil {
			continue
		}

		i := slices.IndexFunc(f.Applied.Machines, named)
		j := slices.IndexFunc(before.Machines, named)
		if i < 0 || j < 0 {
			continue
		}

		old := f.Applied.Machines[i].Address
		_, listed := s.At(old)
		_, taken := f.Applied.At(m.Address)
		if last := before.Machines[j].Address; !listed && !taken && (last == old || last == m.Address) {
			f.MovedFrom = old
			before.Machines[j].Address = m.Address
		}
	}

	return before
}
