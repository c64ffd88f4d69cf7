package recipe

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// TestPlansByKindOfSite names, for each command, the kinds of site that run it.
func TestPlansByKindOfSite(t *testing.T) {
	kinds := map[string]*scene{
		"pair": newScene(site.Shop, 2), "nginx": newScene(site.Shop, 3), "drover": newScene(site.Shop, 3),
		"folder": newScene(site.Folder, 3), "existing": newScene(site.Existing, 3), "wiki": newScene(site.Shop, 3), "single": newScene(site.Shop, 3),
	}

	kinds["nginx"].WebServer = site.Nginx
	kinds["drover"].WebServer = site.Drover
	kinds["wiki"].Extras = []site.Extra{{Name: "wiki", Domain: "wiki.example"}}
	kinds["single"].Machines[1].Roles = []site.Role{site.Web, site.Database}

	reboot := func(r *recipe) string { return fmt.Sprint(Reboot(r.Site, r.facts, r.Machines[:1], nil)) }
	rotate := func(keep bool) func(*recipe) string {
		return func(r *recipe) string {
			return outline(t, Rotate(r.Site, r.facts, Rotation{KeepAppPasswords: keep})[1:])
		}
	}
	for _, row := range []struct {
		script     func(*recipe) string
		text, want string
	}{
		{reboot, "drover mariadb alone", "pair"},
		{reboot, "drover failover site", "drover existing folder nginx pair wiki"},
		{rotate(false), "password", "drover folder nginx pair single wiki"},
		{rotate(true), "password", ""},
		{(*recipe).reloadPHP, "apache2", "existing folder pair single wiki"},
		{func(r *recipe) string { return r.settingsScript() }, "etc/nginx", "nginx"},
		{func(r *recipe) string { return strings.Join(r.webPackages(r.Machines[0]), " ") }, "php-gd", "folder wiki"},
	} {
		var got []string
		for name, s := range kinds {
			s.deployed("rs1")
			if strings.Contains(row.script(newRecipe(s.Site, s.facts)), row.text) {
				got = append(got, name)
			}
		}

		slices.Sort(got)
		if strings.Join(got, " ") != row.want {
			t.Errorf("%s: got %v, want [%s]", row.text, got, row.want)
		}
	}
}

func TestWordPressKeepsItsOwnersAddress(t *testing.T) {
	s := newScene(site.WordPress, 2)
	s.deployed("rs1")

	for _, s.Domain = range []string{"", "new.example"} {
		done := strings.ReplaceAll(newRecipe(s.Site, s.facts).wordPressAddress()[0].Tasks[0].Done, plan.State, t.TempDir())
		if err := exec.Command("sh", "-euc", done).Run(); (err == nil) != (s.Domain == "") {
			t.Errorf("with the domain %q: %v", s.Domain, err)
		}
	}
}

func TestSourceRestsWhileOthersCopy(t *testing.T) {
	s := newScene(site.Existing, 3)
	copies := 0
	for _, phase := range newRecipe(s.Site, s.facts).newWebServers() {
		for _, task := range phase.Tasks {
			if task.Stdin == nil {
				continue
			}

			copies++
			if slices.Contains(plan.Machines(phase.Tasks), task.Stdin.Machine) {
				t.Errorf("%s changes while %s reads from it", task.Stdin.Machine, task.Machine)
			}
		}
	}

	if copies != 2 {
		t.Errorf("%d servers copy the settings, want 2", copies)
	}
}
