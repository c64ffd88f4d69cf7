package recipe

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

const (
	keptReleases = 5
	// trialAddress is where a server reaches a release that visitors don't get yet.
	trialAddress = "127.0.0.2"
)

// TrialAddress is for the templates.
func (*recipe) TrialAddress() string { return trialAddress }

// ReleaseTree returns the tree of the app's releases. Each has the code in "app", and a link
// "public" to the document root. Release 1 has only links to the shared tree.
func (a app) ReleaseTree() tree {
	return tree{Name: a.Name + "-releases", Path: "/var/www/releases/" + a.Name, Releases: keptReleases}
}

func (a app) folderOf(release int) string {
	return fmt.Sprint(a.ReleaseTree().Path, "/releases/", release)
}

func (a app) rootOf(release int) string {
	if release <= 1 {
		return a.Root
	}
	return a.folderOf(release) + "/public"
}

// DocumentRoot names the release itself, and not the link "current". So a request can't mix two
// releases, and none of PHP's caches can serve the old one.
func (a app) DocumentRoot() string { return a.rootOf(a.releases.Current) }

// VirtualHosts returns the apps, and then the release on trial.
func (r *recipe) VirtualHosts() []app {
	all := slices.Clone(r.Apps)
	for _, a := range r.Apps {
		if a.candidate > 0 {
			a.Trial = true
			a.releases.Current = a.candidate
			all = append(all, a)
		}
	}

	return all
}

// Shared returns the writable paths, without the paths that lie inside another writable path.
func (a app) Shared() []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(a.Writable))), func(inner string) bool {
		return slices.ContainsFunc(a.Writable, func(outer string) bool { return strings.HasPrefix(inner, outer+"/") })
	})
}

// A Releaser makes the plans that change the code of one app.
type Releaser struct {
	r      *recipe
	app    *app
	origin site.Machine
	absent site.Machine   // the zero Machine if all are there
	web    []site.Machine // without the absent one
}

// NewReleaser returns the Releaser of a site block's app, or of the main app for an empty name. One machine may have no
// facts: it is absent, and catches up when it returns.
func NewReleaser(s site.Site, facts survey.Machines, name string) (*Releaser, error) {
	r := newRecipe(s, facts)
	a, err := r.findApp(name)
	if err != nil {
		return nil, err
	}
	if a.Kind == site.Existing {
		return nil, errors.New("app existing has its own virtual hosts, so deploy can't switch them:\nsee docs/guide/files.md#releases")
	}

	x := &Releaser{r: r, app: a, web: only(r.Web, r.isPresent)}
	x.absent = prefer(only(r.Machines, func(m site.Machine) bool { return !r.isPresent(m) }))
	r.FileServers = only(r.FileServers, r.isPresent)
	r.HasOlderDrover = slices.ContainsFunc(x.web, func(m site.Machine) bool {
		return strings.HasPrefix(facts[m.Name].Drover.Version, "0.4.")
	})

	// If the absent machine is an origin, a server with the current release takes over.
	r.origin = prefer(x.web, func(m site.Machine) bool {
		return slices.ContainsFunc(facts[m.Name].Releases, func(found survey.Releases) bool {
			return found.App == a.Name && found.Current == a.releases.Current
		})
	})

	named := func(name string) func(site.Machine) bool { return func(m site.Machine) bool { return m.Name == name } }
	x.origin = prefer(r.FileServers, named(a.releases.Origin), named(r.FirstOrigin()))
	if x.absent.Name != "" && a.releases.Origin == x.absent.Name {
		x.origin = r.origin
	}

	return x, cmp.Or(r.checkApps(), r.checkOwnsVirtualHost("a release"), x.checkAbsence())
}

// Current returns the number of the release that is live. It is 1 for the code in the shared tree.
func (x *Releaser) Current() int { return max(1, x.app.releases.Current) }

// Shared returns the app's folder in the shared tree, and the paths in it that all releases share.
func (x *Releaser) Shared() (folder string, paths []string) { return x.app.Code, x.app.Shared() }

// Origin returns the name of the machine that makes the releases.
func (x *Releaser) Origin() string { return x.origin.Name }

// Folder returns the owner's folder at a path, as a release uploads it.
func (x *Releaser) Folder(path string) Folder { return Folder{path, x.app.Exclude} }

// Kind returns what kind of app it is.
func (x *Releaser) Kind() site.App { return x.app.Kind }

func (x *Releaser) places() vars {
	return vars{"shared": x.app.Code, "live": x.app.ReleaseTree().Path + "/current/app"}
}

// Hashes returns a script for the origin, which prints the hashes of the site's files that its input names.
func (x *Releaser) Hashes() string { return x.places().script("release-hashes.sh") }

// ListUnshared returns a script for the origin. It lists the files which the app shares today and would not in a new
// release, if they have changed since a moment. Each record has the file's time and name, and ends with NUL.
func (x *Releaser) ListUnshared(since time.Time) string {
	a := x.app

	tests := []string{"-name", "*.log", "!", "-type", "d", "-o", "-name", ".drover-*", "-o", "-name", ".git"}
	if a.Kind == site.WordPress {
		tests = append(tests, "-o", "-path", "./wp-content/cache", "-o", "-path", "./wp-content/upgrade*")
	}
	for _, cache := range compiledCaches {
		tests = append(tests, "-o", "-path", "./"+cache.folder)
	}
	for _, name := range a.Shared() {
		tests = append(tests, "-o", "-path", "./"+name, "-o", "-path", "./"+name+"/*")
	}

	v := x.places()
	v["since"] = "0"
	if !since.IsZero() {
		v["since"] = fmt.Sprintf("%d.%09d", since.Unix(), since.Nanosecond())
	}

	return arguments(tests...) + v.script("release-unshared.sh")
}

// CheckUnchanged returns the phase that fails if the site has changed files since a moment, which the release would stop
// serving.
func (x *Releaser) CheckUnchanged(since time.Time) plan.Phase {
	list := "(\n" + x.ListUnshared(since) + ") | cut -z -d ' ' -f 2- | head -z -n 10 | tr '\\0' '\\n'"

	return plan.Phase{Title: "Compare the files again", Tasks: on(x.origin, plan.Task{
		Title:  "find no new change of the site's",
		Check:  true,
		Manual: list,
		Func: func(ctx context.Context, m plan.Remote) error {
			names, err := m.Output(ctx, list)
			if err != nil || names == "" {
				return err
			}

			return fmt.Errorf("the site has changed these files during the release:\n%s", strings.TrimSpace(names))
		},
	})}
}

// Next returns the number that a new release gets.
func (x *Releaser) Next() int { return slices.Max(append([]int{1}, x.app.releases.Kept...)) + 1 }

// Begin returns the plan that comes before a release or a rollback. It notes the switch on the servers, for the run after
// an interrupted one.
func (x *Releaser) Begin(s survey.Switch) plan.Plan {
	record, _ := json.Marshal(s) // these types can't fail
	note := plan.Task{
		Title:  fmt.Sprintf("note the switch from release %d to %d", s.From, s.To),
		Done:   "false",
		Script: fmt.Sprintf("install -d -m 700 %s/undo\necho %s >%[1]s/undo/switch.json\n", plan.State, quote(string(record))),
	}

	begin := plan.Plan{x.r.awaitCatchUp(), {Title: "Note the switch", Tasks: each(x.web, note)}}
	return compact(x.convert(), begin, x.fence(s.To))
}

// Stage returns the plan that brings a folder to all servers as the next release, and runs the migration.
func (x *Releaser) Stage(folder, commit string) (plan.Plan, error) {
	r := x.r
	a := x.app
	if err := a.checkBuild(x.Folder(folder)); err != nil {
		return nil, err
	}

	next := x.Next()
	stage := newStaging(*a, next, commit, x.absent).task(folder)

	phases := plan.Plan{
		// Staging removes the release that a killed run may have left the servers with.
		x.serve("Finish an interrupted release", fmt.Sprint("return to release ", x.Current()), false),
		{
			Title:   "Bring the files to all servers",
			Rolling: true,
			Tasks:   append(on(x.origin, stage), each(x.web, a.localFolders()...)...),
		},
	}

	if a.Migrate == "" {
		return phases, nil
	}
	if x.absent.Has(site.Backup) && r.Backups == "" {
		return nil, fmt.Errorf("a migration needs a backup first, and %s stores the backups:\nbring it back, or delete the line migrate", x.absent.Name)
	}

	backup := plan.Task{
		Title:  "take a backup",
		Done:   "false",
		Show:   true,
		Retry:  settleTime,
		Script: "drover backup run incremental\n",
	}

	migrate := plan.Task{
		Title:  MigrationTitle,
		Done:   "false",
		Show:   true,
		Script: "cd " + a.folderOf(next) + "/app\n" + asApp(a.Migrate) + "\n",
	}

	sync := plan.Task{
		Title:  "wait for the files",
		Check:  true,
		Retry:  settleTime,
		Func:   syncWithout(x.absent),
		Manual: "drover files sync",
	}

	return append(phases,
		plan.Phase{Title: "Migrate", Rolling: true, Tasks: append(on(r.primary, backup), on(x.origin, migrate)...)},
		plan.Phase{Title: "Sync the files", Tasks: each(r.FileServers, sync)}), nil
}

// localFolders returns the tasks that create the writable folders which file sync leaves out, such
// as WordPress's cache.
func (a app) localFolders() (tasks []plan.Task) {
	for _, name := range a.Shared() {
		for excluded := range strings.FieldsSeq(strings.Join(a.Trees[0].Exclude, " ")) {
			folder := quote(a.Code + "/" + name)
			if strings.HasPrefix("/"+name+"/", excluded+"/") && !strings.HasSuffix(name, ".log") {
				tasks = append(tasks, plan.Task{
					Title:  "create " + name,
					Done:   "[ -e " + folder + " ]",
					Script: "runuser -u www-data -- mkdir -p " + folder + "\n",
				})
			}
		}
	}

	return tasks
}

// MigrationTitle is the title of the task that runs the owner's command.
const MigrationTitle = "run the migration"

// convert adds the tree for releases beside the shared tree. No file moves, so none that visitors
// write meanwhile is lost.
func (x *Releaser) convert() plan.Plan {
	r := x.r
	a := x.app
	if a.releases.Current > 0 {
		return nil
	}

	a.releases.App = a.Name

	folders := plan.Phase{Title: "Create the tree for releases"}
	for _, m := range r.FileServers {
		folders.Tasks = append(folders.Tasks, on(m, r.folders(m)...)...)
	}

	agents := r.agents()[0]
	agents.Undoable = false // the folders stay, and so the tree does

	tree := a.ReleaseTree()
	first := plan.Task{
		Title:  "make the shared tree release 1",
		Done:   "false",
		Retry:  settleTime,
		Script: vars{"tree": tree.Name, "folder": tree.Path, "code": a.Code, "root": a.Root}.script("release-first.sh"),
	}

	return plan.Plan{folders, agents, {Title: "Keep the present code", Tasks: on(x.origin, first)}}
}

// Previous returns the release before the current one.
func (x *Releaser) Previous() (int, error) {
	i := slices.Index(x.app.releases.Kept, x.Current())
	if i <= 0 {
		return 0, errors.New("there is no earlier release")
	}
	return x.app.releases.Kept[i-1], nil
}

// serve returns a phase that writes the virtual hosts as they are at this point of the plan.
func (x *Releaser) serve(title, task string, undoable bool) plan.Phase {
	phase := plan.Phase{Title: title, Undoable: undoable}
	for _, m := range x.web {
		t := x.r.virtualHost(m)
		t.Title = task
		t.Guard = t.Guard + `drover files --help | grep -q '^ *switch ' || { echo "Drover is too old here: apply first."; exit 1; }`
		phase.Tasks = append(phase.Tasks, on(m, t)...)
	}

	return phase
}

// Switch returns the plan that tries a release on each server, and then serves it to the visitors.
//
// The link "current" decides what an apply serves after an interruption. So it moves last in a release, and right after the
// trial in a rollback: either way, an apply does not bring doubtful code to the visitors.
func (x *Releaser) Switch(to int, proof plan.Plan) plan.Plan {
	r := x.r
	a := x.app
	from := x.app.releases.Current

	a.candidate = to
	try := x.serve(fmt.Sprintf("Try release %d without visitors", to), "serve it to this machine", true)
	a.candidate = 0
	a.releases.Current = to

	live := x.serve("Switch the web servers", fmt.Sprint("serve release ", to), true)
	a.releases.Current = from

	prove := plan.Phase{Title: "Fetch a page from each server"}
	for _, m := range x.web {
		pages := PagesScript(r.Site, m) + selectApp(r.Site, a.Kind, a.Host) + "\n"
		check := plan.Task{
			Title:  "fetch its first page",
			Check:  true,
			Retry:  trialTime,
			Script: pages + vars{"trial": trialAddress, "web_server": r.WebServer}.script("release-try.sh"),
		}

		try.Tasks = append(try.Tasks, on(m, check)...)
		check.Title = "serve the site"
		check.Script = pages + "page \"$self\"\n"
		prove.Tasks = append(prove.Tasks, on(m, check)...)
	}

	link := func(n int) string { return fmt.Sprintln("drover files switch", a.ReleaseTree().Name, n) }
	confirm := plan.Phase{Title: "Confirm the release", Undoable: true, Tasks: on(x.origin, plan.Task{
		Title:  "move the link current",
		Done:   "false",
		Script: link(to),
		Undo:   link(x.Current()),
	})}

	if to < x.Current() {
		return compact(plan.Plan{x.noteMaintenance(), try, confirm, live, prove}, proof)
	}

	return compact(plan.Plan{x.noteMaintenance(), try, live, prove}, proof, plan.Plan{confirm})
}

// noteMaintenance returns the phase that lets the checks accept the status 503, if the live site has it. It comes after the
// migration, which may begin the maintenance.
func (x *Releaser) noteMaintenance() plan.Phase {
	m := x.web[0]
	live := PagesScript(x.r.Site, m) + selectApp(x.r.Site, x.app.Kind, x.app.Host) + "\n" +
		`fetch "$self" "$url/" -o /dev/null -w '%{http_code}' || true` + "\n"

	return plan.Phase{Title: "Look at the live site", Tasks: each(only(x.r.Machines, x.r.isPresent), plan.Task{
		Title:  "note whether it is in maintenance mode",
		Done:   "false",
		Show:   true,
		Inputs: []plan.Input{{Name: "status", Machine: m.Name, Script: live}},
		Script: vars{"maintenance": maintenanceFile}.script("maintenance.sh"),
	})}
}

// FreeCache returns the plan that drops old releases from PHP-FPM's cache, which would fill up.
// Apache's reload has done that.
func (x *Releaser) FreeCache() plan.Plan {
	if x.r.WebServer == site.Apache {
		return nil
	}
	return x.r.inTurn("Free PHP's cache", func(site.Machine) []plan.Task {
		return []plan.Task{{Title: "reload PHP-FPM", Done: "false", Script: reloadFPM()}}
	})
}
