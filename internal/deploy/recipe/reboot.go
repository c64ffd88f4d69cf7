package recipe

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

const (
	rebootTime = 15 * time.Minute
	// rebooting is in /run, so it is gone after the boot.
	rebooting = "/run/drover-deploy.rebooting"
)

// Reboot returns the plan that updates and reboots the machines in turn. Each waits until the site can spare it. A boot
// ends the run's lock, and lock takes it again.
func Reboot(s site.Site, facts survey.Machines, machines []site.Machine, lock plan.Func) plan.Plan {
	r := newRecipe(s, facts)
	upgrade := vars{"strict": "yes"}.script("apt.sh") + "apt_get upgrade --with-new-pkgs"
	phases := plan.Plan{
		{Title: "Download the updates", Tasks: each(machines, plan.Task{
			Title:  "download updates",
			Done:   "false",
			Script: upgrade + " --download-only\n",
		})},
		{Title: "End an interrupted run's drain", Tasks: each(s.Machines, plan.Task{
			Title:  "enter the pools",
			Done:   isServing,
			Script: undrain,
		})},
		r.awaitWhole("Check that the site can spare a machine"),
	}

	for _, m := range r.mastersLast() {
		if !slices.ContainsFunc(machines, func(chosen site.Machine) bool { return chosen.Name == m.Name }) {
			continue
		}

		var alone string // an update of the database restarts it too
		if m.Has(site.Database) && len(r.Databases) == 2 && !r.AutoFailover() {
			alone = "drover " + r.Engine() + " alone\n"
		}

		tasks := append(r.handOver(m),
			plan.Task{Title: "install updates", Done: "false", Script: alone + upgrade + "\n" + scripts("tidy.sh")},
			plan.Task{Title: "reboot", Done: "false", Retry: settleTime, Script: alone + "touch " + rebooting + "\nrm -f " + drained + "\n" +
				"systemd-run --on-active=2 --timer-property=AccuracySec=100ms systemctl reboot\n"},
			plan.Task{
				Title:      "come back",
				Check:      true,
				Retry:      rebootTime,
				Reconnects: true,
				Script:     "[ ! -e " + rebooting + " ] || { echo 'It has not shut down.'; exit 1; }\ntimeout 60 systemctl is-system-running --wait || true\n",
				Func:       lock,
				Manual:     "systemctl is-system-running --wait",
			})

		phases = append(phases, plan.Phase{Title: "Reboot " + m.Name, Undoable: true, Tasks: on(m, tasks...)}, r.awaitWhole("Check the site after "+m.Name))
	}

	return phases
}

// handOver returns the tasks that move a machine's work to the others.
func (r *recipe) handOver(m site.Machine) (tasks []plan.Task) {
	if m.Has(site.Database) {
		tasks = append(tasks, plan.Task{
			Title:  "hand the database over",
			Done:   "! " + r.takesWrites(),
			Retry:  settleTime,
			Script: "drover " + r.Engine() + " switchover\n",
		})
	}

	if m.Has(site.Web) {
		tasks = append(tasks, plan.Task{
			Title:  "let its connections end",
			Show:   true,
			Undo:   undrain,
			Script: "touch " + drained + "\n",
			// A WebSocket or a download may never end, and a pool may have only this server.
			Func:   r.drain(handOverAndDrain, openConnections, indispensable),
			Manual: handOverAndDrain,
		})
	}

	if m.Has(site.Director) && len(r.Directors) > 1 {
		task := handOverVIPs()
		task.Undo = "drover failover site --back || true\n"
		tasks = append(tasks, task)
	}

	return tasks
}

// awaitWhole returns a phase that waits until each machine does all its work.
func (r *recipe) awaitWhole(title string) plan.Phase {
	phase := plan.Phase{Title: title}
	for _, m := range r.Machines {
		steps := []plan.Func{allUp}
		if m.Has(site.Web) {
			steps = append(steps, r.awaitPools(m))
		}
		if m.Has(site.Director) {
			steps = append(steps, runsVRRP)
		}
		if m.Has(site.Database) {
			steps = append(steps, check("drover "+r.Engine()+" status --check\n"))
		}
		if r.serves(m) {
			steps = append(steps, check("drover files sync\n"+PagesScript(r.Site, m)+"each_app page \"$self\"\n"))
		}

		phase.Tasks = append(phase.Tasks, on(m, plan.Task{
			Title:  "be in service",
			Check:  true,
			Retry:  settleTime,
			Func:   inOrder(steps...),
			Manual: "drover doctor",
		})...)
	}

	return phase
}
