package recipe

import (
	"cmp"
	"fmt"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// Remove returns the plan that takes the site off these machines, and the lines that say which data stays. A machine's
// records go last, so the next run finds a machine that is half done.
func Remove(s site.Site, facts survey.Machines, machines []site.Machine) (plan.Plan, []string) {
	r := newRecipe(s, facts)
	stop := plan.Phase{Title: "Stop serving"}
	remove := plan.Phase{Title: "Remove the site"}
	for _, m := range machines {
		stop.Tasks = append(stop.Tasks, on(m, plan.Task{
			Title:  "stop Drover and the jobs",
			Done:   "false",
			Script: scripts("stop.sh"),
		})...)

		var service string
		if r.serves(m) {
			service = r.Service()
		}

		remove.Tasks = append(remove.Tasks, on(m, plan.Task{
			Title:  "remove VIPs, settings and keys, and keep the data",
			Done:   "false",
			Script: vars{"service": service}.script("remove.sh") + r.retireScript(m),
		})...)
	}

	return compact(plan.Plan{stop, remove}), r.remains()
}

func (r *recipe) remains() (lines []string) {
	add := func(label, text string) { lines = append(lines, fmt.Sprintf("%-9s %s", label, text)) }
	for _, t := range r.Trees() {
		add("Files", t.Path+" on each web server")
	}

	if r.App != site.None {
		add("Database", "/var/lib/mysql on each; it is stopped, and starts read-only")
		if r.isPrimary(r.primary) {
			add("", r.primary.Name+" was the primary")
		}
		add("Backups", cmp.Or(r.Backups, storeFolder+" on "+prefer(r.With(site.Backup)).Name))
	}

	if r.BackupCopy != "" {
		add("", r.BackupCopy)
	}
	if r.IdentityFile() != "" {
		add("", "their secret key is in "+identityFile)
	}
	if r.App == site.Existing {
		add("Saved", "the settings from before deploy are in "+savedFolder)
	}

	add("Programs", "all packages stay installed, with certificates and logs")
	return lines
}
