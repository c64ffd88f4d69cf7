package recipe

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/test/must"
)

func TestAwaitPools(t *testing.T) {
	s := newScene(site.Shop, 2)
	s.deployed("rs1")

	task := newRecipe(s.Site, s.facts).awaitPools(s.Machines[0])
	script := `drover() { echo "  $0"; }` + "\n"
	for _, in := range task.Inputs {
		script += in.Name + "=$(" + in.Script + ")\n"
	}

	for status, passes := range map[string]bool{
		"[192.0.2.11]:tcp:80 up": true, "[192.0.2.12]:tcp:80 down": true, "[192.0.2.11]:tcp:3306 down": true,
		"[192.0.2.11]:tcp:80 down": false, "[192.0.2.11]:tcp:443 draining": false,
	} {
		if out, err := exec.Command("sh", "-euc", script+task.Script, status).CombinedOutput(); (err == nil) != passes {
			t.Errorf("%s: %v: %s", status, err, out)
		}
	}
}

func TestUpgradeWaitsForVRRP(t *testing.T) {
	s := newScene(site.Shop, 3)
	s.deployed("rs1")

	for _, m := range s.Machines {
		tasks := newRecipe(s.Site, s.facts).upgrade(on(m, plan.Task{}))[1].Tasks
		if err := exec.Command("sh", "-euc", "drover() { echo site FAULT; }\n"+tasks[len(tasks)-1].Script).Run(); (err != nil) != m.Has(site.Director) {
			t.Errorf("%s with the roles %v: %v", m.Name, m.Roles, err)
		}
	}
}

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
