package recipe

import (
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// model returns the web server that new ones copy. A director is preferred, because such settings run as root.
func (r *recipe) model() site.Machine {
	if r.App == site.Existing {
		return r.origin
	}
	return prefer(r.Web, func(m site.Machine) bool { return r.isOld(m) && m.Has(site.Director) }, r.isOld)
}

// settingsScript returns scripts that work on the settings of the web server and PHP. Their arguments are the folders
// with these settings, relative to the root.
func (r *recipe) settingsScript(names ...string) string {
	folders := []string{"etc/php"}
	if r.WebServer != site.Drover {
		folders = []string{"etc/" + r.Service(), "etc/php"}
	}

	return arguments(folders...) + vars{"service": r.Service(), "home": r.Layout().Home(), "saved": savedFolder}.script(names...)
}

// existingHint returns what a guard advises, besides its cure, on a machine that has a site.
func (r *recipe) existingHint() string {
	if r.App == site.Existing {
		return ""
	}

	return " To build the site from this server, use --app existing."
}

// stockGuard returns a script that fails if the machine's web server is in use.
func (r *recipe) stockGuard() string {
	return vars{"saved": savedFolder, "app": r.App, "hint": r.existingHint()}.script("stock.sh", "stock-guard.sh")
}

// likeness returns a script that compares the function profile with the model's profile in $theirs.
func (r *recipe) likeness() string {
	overridden := strings.Join(slices.Sorted(maps.Keys(r.PHP)), "\n")
	return vars{"model": r.model().Name, "overridden": overridden}.script("likeness.sh")
}

// copyModel copies the model's modules, virtual hosts, certificates and PHP settings to a new web server. The files of
// another release of Debian would not fit.
func (r *recipe) copyModel(m site.Machine) []plan.Task {
	model := r.model()
	otherRelease := r.facts[m.Name].Release != r.facts[model.Name].Release
	keepsOwnSettings := r.App != site.Existing && (!r.applied || otherRelease)
	if m.Name == model.Name || keepsOwnSettings {
		return nil
	}

	return []plan.Task{{
		Title:  "copy the settings of the web server and PHP",
		Guard:  r.stockGuard(),
		Stdin:  &plan.Source{Machine: model.Name, Script: r.settingsScript("pack-settings.sh")},
		Script: r.settingsScript("save-settings.sh", "unpack-settings.sh"),
	}}
}

// admitWebServers checks each new web server before the directors get it.
func (r *recipe) admitWebServers() plan.Plan {
	phase := plan.Phase{Title: "Try the new web servers"}
	model := r.model()
	for _, m := range only(only(r.Web, r.serves), r.joins) {
		phase.Tasks = append(phase.Tasks, on(m, plan.Task{
			Title:  "be like " + model.Name,
			Check:  true,
			Inputs: []plan.Input{{Name: "theirs", Machine: model.Name, Script: survey.ProfileScript}},
			Script: "profile() {\n" + survey.ProfileScript + "}\n" + r.likeness(),
		}, plan.Task{
			Title:  "serve the site before it gets visitors",
			Check:  true,
			Retry:  settleTime / 2,
			Inputs: []plan.Input{{Name: "good", Machine: model.Name, Script: PagesScript(r.Site, model) + "each_app list_if_good\n"}},
			Script: PagesScript(r.Site, m) + "each_app page \"$self\"\n",
		})...)
	}

	return plan.Plan{phase}
}
