package recipe

import (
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

// SettingsFolders returns the folders with the settings of the web server and PHP, relative to the root.
func (r *recipe) SettingsFolders() string {
	if r.WebServer == site.Drover {
		return "etc/php"
	}
	return "etc/" + r.Service() + " etc/php"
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
		Guard:  r.render("stock-guard.sh", m),
		Stdin:  &plan.Source{Machine: model.Name, Script: r.render("pack-settings.sh", model)},
		Script: r.render("save-settings.sh", m) + r.render("unpack-settings.sh", m),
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
			Script: "profile() {\n" + survey.ProfileScript + "}\n" + r.render("likeness.sh", model),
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
