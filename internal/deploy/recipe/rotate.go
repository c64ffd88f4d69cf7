package recipe

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// formerPassword has an app's old password, while its account accepts two.
const formerPassword = "/run/drover-deploy.password"

// A Rotation says which of the apps' secrets change.
type Rotation struct {
	KeepAppPasswords bool
	// Salts replaces WordPress's. That is no default, because plugins may have encrypted their settings with them.
	Salts bool
}

// Rotate returns the plan that replaces the passwords and keys that deploy has made, while the site serves.
func Rotate(s site.Site, facts survey.Machines, what Rotation) plan.Plan {
	r := newRecipe(s, facts)
	trust := r.trustKeys()
	trust.Holds = "false"

	phases := plan.Plan{
		{Title: "Replace the cluster's secrets", Tasks: on(r.Directors[0],
			plan.Task{Title: "replace the shared keys and passwords", Done: "false", Script: "drover cluster rotate\n"},
			plan.Task{Title: "replace the CA", Done: "false", Script: "drover cluster rotate-ca\n"},
		)},
		{Title: "Replace the keys for file sync", Tasks: each(r.FileServers, plan.Task{
			Title:  "make a new key",
			Done:   "false",
			Script: "rm -f " + filesState + "/id_ed25519\ndrover files key\n",
		})},
		{Title: "Exchange the keys for file sync", Tasks: each(r.FileServers, trust)},
		r.syncFiles("Sync the files", "wait for the files"),
	}

	for _, a := range r.Apps {
		if a.Kind != site.Existing && !what.KeepAppPasswords {
			phases = slices.Concat(phases, joinOrigins(a), r.rotatePassword(a))
		}
	}

	if what.Salts {
		const title = "Replace WordPress's salts"
		replace := plan.Task{Title: "write new salts", Done: "false", Script: vars{"settings": r.Layout().settings}.script("rotate-salts.sh")}
		phases = append(phases, plan.Phase{Title: title, Tasks: on(r.origin, replace)}, r.syncFiles(title, "wait for the salts"))
	}

	return compact(phases)
}

// joinOrigins returns the plan that moves the origin of an app's releases to that of its shared files. One script can then
// change the password in both, and no interruption leaves them with different ones.
func joinOrigins(a app) plan.Plan {
	if a.releases.Origin == "" {
		return nil
	}

	move := plan.Task{
		Title:   "hand the releases of " + a.Name + " to the origin of its files",
		Machine: a.releases.Origin,
		Retry:   settleTime,
		Manual:  "drover files move-origin " + a.ReleaseTree().Name + " ORIGIN",
	}
	move.Skip = func(ctx context.Context, m plan.Remote) (bool, error) {
		differs, err := isNotOrigin(a.Name)(ctx, m)
		return !differs, err
	}
	move.Func = func(ctx context.Context, m plan.Remote) error {
		origin, err := originOf(ctx, m, a.Name)
		if err != nil {
			return err
		}

		return change(shell.Quote("drover", "files", "move-origin", a.ReleaseTree().Name, origin)+"\n")(ctx, m)
	}

	return plan.Plan{{Title: "Move the releases' origin", Tasks: []plan.Task{move}}}
}

// rotatePassword adds a second password to an app's account, moves the app to it, and then drops
// the first. The settings say which password is in use, so a run after a killed one begins anew.
func (r *recipe) rotatePassword(a app) plan.Plan {
	read := a.password + " " + a.settings
	v := vars{
		"engine":   r.Engine(),
		"database": a.Database,
		"subnet":   r.Subnet(),
		"settings": a.settings,
		"home":     a.Home(),
		"releases": a.ReleaseTree().Path + "/releases",
		"next":     rand.Text(),
	}

	account := v.script("rotate-account.sh")
	inUse := []plan.Input{{Name: "password", Machine: r.origin.Name, Script: read}}
	files := "password=$(" + read + ")\n" + v.script("rotate-files.sh")
	title := "Replace the password of the database " + a.Database
	phases := plan.Plan{
		{Title: title, Tasks: on(r.primary, plan.Task{
			Title:  "accept a second password",
			Done:   "false",
			Inputs: inUse,
			Script: account + "accept_both\n(umask 077; echo \"$password\" >" + formerPassword + ")\n",
		})},
		{Title: title, Tasks: each(r.Databases, plan.Task{Title: "log in with it", Check: true, Retry: settleTime})},
		{Title: title, Tasks: each(r.FileServers, plan.Task{
			Title:  "write it into the app's settings",
			Skip:   isNotOrigin(a.Name), // a tree that is not shared takes changes only there
			Guard:  files + "check\n",
			Script: files + "replace\n",
		})},
		r.syncFiles(title, "wait for the settings"),
	}

	for i, m := range r.Databases {
		phases[1].Tasks[i].Script = fmt.Sprintf("%slog_in %v\n", account, m.Address)
	}

	for i := range r.FileServers {
		phases[3].Tasks[i].Script += v.assign() + `[ "$(` + read + `)" = $next ]` + "\n"
	}

	// PHP may have cached the settings, and a request that has read the old password may not have connected yet.
	phases = append(phases, r.inTurn(title, func(site.Machine) []plan.Task {
		return []plan.Task{{Title: "reload PHP", Done: "false", Script: r.reloadPHP()}}
	})...)

	// The app may have a copy that deploy has not found. The old password then comes back.
	const stillInUse = "echo $next | grep -qFf - $settings || exit 0\n" // a later rotation may have replaced both
	drop := plan.Task{
		Title: "drop the old password",
		Done:  "false",
		Script: account + "printf '%s\\n' " + quote(account+stillInUse) + " \"password=$(cat " + formerPassword + ")\" accept_both >>\"$undo\"\n" +
			"rm " + formerPassword + "\naccept_next\n",
	}

	prove := plan.Phase{Title: title}
	for _, m := range r.Web {
		script := PagesScript(r.Site, m) + "each_app page \"$self\"\n"
		prove.Tasks = append(prove.Tasks, on(m, plan.Task{
			Title:  "serve the site without it",
			Check:  true,
			Retry:  trialTime,
			Script: script,
		})...)
	}

	return append(phases, plan.Phase{Title: title, Undoable: true, Tasks: on(r.primary, drop)}, prove)
}

// isNotOrigin returns the Skip of a task for the origin of a tree.
func isNotOrigin(tree string) func(context.Context, plan.Remote) (bool, error) {
	return func(ctx context.Context, m plan.Remote) (bool, error) {
		origin, err := originOf(ctx, m, tree)
		return origin != m.Name, err
	}
}
