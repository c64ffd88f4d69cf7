package recipe

import (
	"fmt"
	"path"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// unit returns a task that keeps a unit running and enabled. The shell expands name.
func unit(title, name string) plan.Task {
	set := "unit=" + name + "\n"
	return plan.Task{
		Title:  title,
		Done:   set + `[ "$(systemctl show --property UnitFileState,ActiveState --value $unit | grep -cxE 'active|enabled|static|generated')" = 2 ]`,
		Guard:  set + `[ "$(systemctl is-enabled $unit)" != masked ] || { echo "$unit is masked. Run: systemctl unmask $unit"; exit 1; }`,
		Script: set + "systemctl reset-failed $unit 2>/dev/null || true\nsystemctl enable --now $unit\n",
	}
}

// isMasked ends the Done test of a unit that the owner may do without.
const isMasked = ` || [ "$(systemctl is-enabled $unit)" = masked ]`

// ownUnit returns the task for the file of a unit that runs and is enabled.
func ownUnit(name, content string) plan.Task {
	const reload = "systemctl daemon-reload\n"
	return plan.Task{Holds: unit("", name).Done, File: &plan.File{
		Path:    "/etc/systemd/system/" + name,
		Content: content,
		Then:    reload + "systemctl enable " + name + "\nsystemctl restart " + name + "\n",
		Gone:    fmt.Sprintf("systemctl stop %s || true\nrm -f /etc/systemd/system/*.wants/%[1]s\n%ssystemctl reset-failed %[1]s || true\n", name, reload),
	}}
}

// repair brings the agents and directors of a running site back, because all further steps need them.
func (r *recipe) repair() plan.Plan {
	phase := plan.Phase{Title: "Repair"}
	for _, m := range r.Machines {
		if r.hasMoved(m) {
			continue
		}

		tasks := []plan.Task{restoreFile(AgentFile, "echo 'cluster { }' >"+AgentFile), unit("start the agent", "drover-agent")}
		if m.Has(site.Director) {
			hooks := restoreFile(webhooksFile, "false")
			hooks.Done += " || [ ! -e " + plan.State + "/files" + webhooksFile + " ]"
			tasks = append(tasks, hooks, restoreFile(directorFile, "false"), unit("start the director", "drover"))
		}

		phase.Tasks = append(phase.Tasks, on(m, tasks...)...)
	}

	return plan.Plan{phase}
}

// restoreFile returns a task that brings a deleted file back as deploy has last written it. The file's own task then
// reloads it, since it counts as pending.
func restoreFile(file, otherwise string) plan.Task {
	written := plan.State + "/files" + file
	pending := plan.State + "/pending" + file

	return plan.Task{
		Title: "restore " + path.Base(file),
		Done:  "[ -e " + file + " ]",
		Script: fmt.Sprintf("mkdir -p %s\ncp -p %s %s && cp -p %[2]s %[4]s || %s\n",
			path.Dir(file), written, pending, file, otherwise),
	}
}

func (r *recipe) startDatabases() plan.Plan {
	return plan.Plan{{Title: "Start the database", Tasks: each(only(r.Databases, r.isOld), unit("start the database", r.Engine()))}}
}

func (r *recipe) consoles() plan.Plan {
	start := unit("start the console", "drover-console")
	start.Done += isMasked

	wanted := only(r.Directors, func(m site.Machine) bool { return !r.hasStoppedConsole(m) })
	return plan.Plan{{Title: "Start the consoles", Tasks: each(wanted, start)}}
}

// hasStoppedConsole reports whether the owner has stopped a director's console. One that has failed is started again.
func (r *recipe) hasStoppedConsole(m site.Machine) bool {
	return r.isOld(m) && r.facts[m.Name].ConsoleStopped
}

// clocks starts a time service on each machine, unless something else sets its clock, such as a container's host.
// The survey has accepted a wrong clock without such a service, so the run waits for it.
func (r *recipe) clocks() plan.Plan {
	start := plan.Phase{Title: "Synchronize the clocks"}
	wait := plan.Phase{Title: "Compare the clocks"}

	for _, m := range r.Machines {
		f := r.facts[m.Name]
		if !f.LacksTimeService() {
			continue
		}
		start.Tasks = append(start.Tasks, on(m,
			aptTask("install a time service", installMissing(), []string{f.TimeService()}), unit("start the time service", f.TimeService()))...)
	}

	if len(start.Tasks) > 0 {
		first := r.Machines[0]
		wait.Tasks = each(r.Machines[1:], plan.Task{
			Title:  "have the time of " + first.Name,
			Check:  true,
			Retry:  settleTime,
			Script: vars{"model": first.Name}.script("clock.sh"),
			Inputs: []plan.Input{{Name: "theirs", Machine: first.Name, Script: "date +%s"}},
		})
	}

	return plan.Plan{start, wait}
}
