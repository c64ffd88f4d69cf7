package recipe

import (
	"cmp"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// passwordFile has the password of WordPress's administrator, on the web server that has installed it.
const passwordFile = "/root/wordpress-password"

// FirstOrigin returns the name in the trees' origin lines, which counts only until the servers have first connected.
// On a running site it never names a new machine, whose trees are empty, and it stays as long as its machine does.
func (r *recipe) FirstOrigin() string {
	if r.applied {
		named := r.facts[r.origin.Name].Origin
		return prefer(r.Web, func(m site.Machine) bool { return r.isOld(m) && m.Name == named },
			func(m site.Machine) bool { return r.isOld(m) && m.Address == r.From }, r.isOld).Name
	}

	return prefer(r.Web, r.isSource, r.isRestored).Name
}

// isFresh reports whether no complete run has had the app.
func (r *recipe) isFresh(a app) bool {
	return !r.applied ||
		a.Extra && !slices.ContainsFunc(r.former.Extras, func(e site.Extra) bool {
			return extraPrefix+e.Name == a.Name
		})
}

// installApps creates the files and the database of each new app. After that they are the user's,
// and no run touches them.
func (r *recipe) installApps() (phases plan.Plan) {
	if r.isRestored(r.origin) {
		return r.admitRestoredApps()
	}

	origin := site.Machine{Name: r.FirstOrigin()}
	for _, a := range r.Apps {
		if a.Kind == site.Existing || !r.isFresh(a) {
			continue
		}

		files := []plan.Task{{Title: "install the site's files", Done: "[ -s " + a.settings + " ]", Script: r.installScript(a)}}
		if a.Kind == site.Folder {
			files = slices.Insert(files, 0, plan.Task{
				Title:  "upload the folder",
				Done:   "[ -L " + a.Root + " ]",
				Stdin:  upload(Folder{a.source, a.Exclude}),
				Script: vars{"home": a.Home()}.script("link-public.sh", "upload.sh"),
				Undo:   vars{"tree": a.Name, "home": a.Home(), "code": a.Code, "saved": savedFolder}.script("upload-undo.sh"),
			})
		}

		phase := plan.Phase{Title: "Install the app", Rolling: true, Undoable: r.undoable}
		phase.Tasks = append(on(origin, files...), on(r.primary, r.createDatabase(a, origin))...)
		if a.Extra {
			phase.Title = "Install " + a.Host
			for i := range phase.Tasks {
				phase.Tasks[i].Title += " for " + a.Host
			}
		}

		phases = append(phases, phase)
		if a.Kind == site.WordPress { // before the directors start, so that no visitor finds the installer
			phases = append(phases, plan.Phase{Title: "Install WordPress", Tasks: on(origin, r.runInstaller())})
		}
	}

	return phases
}

// installScript returns the script that installs an app's files, apart from the owner's folder.
func (r *recipe) installScript(a app) string {
	switch a.Kind {
	case site.WordPress:
		return vars{"writer": r.WriterVIP}.script("wordpress.sh")
	case site.Shop:
		return vars{"writer": r.WriterVIP, "reader": r.ReaderVIP}.script("shop.sh")
	}

	return vars{"writer": r.WriterVIP, "reader": r.ReaderVIP, "home": a.Home(), "database": a.Database}.script("folder-settings.sh")
}

func (r *recipe) runInstaller() plan.Task {
	v := vars{
		"primary":       r.primary.Address,
		"url":           r.URL(),
		"email":         cmp.Or(r.Email, "admin@example.invalid"),
		"password_file": passwordFile,
	}

	return plan.Task{Title: "run WordPress's installer", Script: v.script("wordpress-install.sh")}
}

func (r *recipe) createDatabase(a app, origin site.Machine) plan.Task {
	v := vars{
		"engine":   r.Engine(),
		"database": a.Database,
		"subnet":   r.Subnet(),
		"grants":   a.Grants,
		"schema":   a.schema,
		"home":     a.Home(),
	}

	task := plan.Task{
		Title:  "create the site's database",
		Inputs: []plan.Input{{Name: "password", Machine: origin.Name, Script: a.password + " " + a.settings}},
		Script: v.script("database.sh"),
		// The grant comes last. After an interrupted run, another server may be the primary.
		Done: r.Engine() + ` -NBe "SHOW GRANTS FOR ` + a.Database + `@'` + r.Subnet() + `'" | grep -q '` + a.Database + ".\\.\\*'",
	}

	if a.Extra { // an earlier block of this name may have left an account with another password
		task.Done = "false"
	}

	return task
}

// wordPressAddress sets WordPress's URL only if the site's has changed, because its owner may have
// set another. The mark has the address that a killed run may have set.
func (r *recipe) wordPressAddress() plan.Plan {
	if r.App != site.WordPress || !r.applied {
		return nil
	}

	const mark = plan.State + "/wordpress-address"
	task := plan.Task{Title: "tell WordPress its address", Done: "false"}
	if URL(r.former) == r.URL() {
		task.Done = "[ ! -e " + mark + " ] || grep -qxF " + quote(r.URL()) + " " + mark
	}

	set := func(url string) string {
		return r.Layout().Enter() + "\n" + vars{"mark": mark, "url": url}.script("wordpress-address.sh")
	}
	task.Script = set(r.URL())
	task.Undo = set(URL(r.former))

	return plan.Plan{{Title: "Set the site's address", Undoable: r.undoable, Tasks: on(r.origin, task)}}
}
