package recipe

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// isRestored reports whether the machine has the data from which the site is about to be built.
func (r *recipe) isRestored(m site.Machine) bool {
	return !r.applied && r.facts[m.Name].Restored != nil
}

// admitRestoredApps gives each app an account for the site's segment. WordPress keeps its address if that is still one of
// the site's. Its own code does not run for that, because it might still know another database.
func (r *recipe) admitRestoredApps() plan.Plan {
	phase := plan.Phase{Title: "Admit the restored apps"}
	for _, a := range r.Apps {
		a.schema = "" // that would replace the tables
		task := r.createDatabase(a, r.origin)
		task.Title = "create the account " + a.Database
		phase.Tasks = append(phase.Tasks, on(r.primary, task)...)
	}

	if r.App == site.WordPress {
		scheme, _, _ := strings.Cut(r.URL(), ":")

		var names []string
		for _, name := range r.Layout().Names() {
			names = append(names, strings.ReplaceAll(regexp.QuoteMeta(name), `\.`, "[.]"))
		}

		statement := fmt.Sprintf("UPDATE blog.wp_options SET option_value = '%s' "+
			"WHERE option_name IN ('home', 'siteurl') AND option_value NOT REGEXP '^%s://(%s)(/|$)'", r.URL(), scheme, strings.Join(names, "|"))
		phase.Tasks = append(phase.Tasks, on(r.primary, plan.Task{
			Title:   "tell WordPress its address",
			Version: r.URL(),
			Script:  shell.Quote(r.Engine(), "-e", statement) + "\n",
		})...)
	}

	return plan.Plan{phase}
}

// restoredLines returns the closing lines that say how far a restore has reached.
func (r *recipe) restoredLines() []string {
	restored := cmp.Or(r.facts[r.origin.Name].Restored, new(survey.Restored))
	if restored.Backup == "" {
		return nil
	}

	return []string{
		"Restored  from the backup " + restored.Backup,
		"          the database as of " + walltime.Format(restored.Database),
		"          the files as of " + walltime.Format(restored.Files),
	}
}
