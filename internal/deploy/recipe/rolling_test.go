package recipe

import (
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/test/must"
)

// A machine leaves first. The directors' file of that step has only what the servers can serve by then.
func TestLeavingAddsNoService(t *testing.T) {
	for _, applied := range []bool{false, true} {
		s := newScene(site.Shop, 4)
		s.deployed("rs1")
		s.withAllLines()
		if applied {
			s.deployed("rs1")
		}

		c := Change{Site: s.Site, Facts: s.facts, Leaving: []Leaving{{s.Machines[2], true}}}
		c.Site.Machines = without(s.Machines, s.Machines[2])
		p, err := c.Plan()
		must.NoError(t, err)

		var tasks []plan.Task
		for _, phase := range p {
			tasks = append(tasks, phase.Tasks...)
		}

		first := tasks[slices.IndexFunc(tasks, func(t plan.Task) bool { return t.File != nil && t.File.Path == directorFile })].File.Content
		for _, text := range []string{s.VIP6.String(), " 443 ", webhooksFile} {
			if strings.Contains(first, text) != applied {
				t.Errorf("applied before: %v, but %q in the file: %v", applied, text, !applied)
			}
		}
	}
}
