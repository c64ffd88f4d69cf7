package recipe

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

const (
	// drained exists while deploy has the server drained, so that the run after a killed one ends the drain.
	drained   = plan.State + "/drained"
	isServing = "[ ! -e " + drained + " ]"

	undrain = "drover agent drain --cancel\nrm -f " + drained + "\n"

	// trialTime is how long a server may take to serve after a change. More failed requests would
	// raise the proxy's alarm.
	trialTime = 3 * time.Second
)

// changeWebServers changes one running server at a time. It comes after the directors serve port
// 443 with a certificate, since it redirects visitors there.
func (r *recipe) changeWebServers() plan.Plan {
	return r.inTurn("Change the web servers", func(m site.Machine) []plan.Task {
		reload := r.reloadPHP() // not every package does that
		tasks := []plan.Task{aptTask("install the web server's packages", installMissing+reload, r.webPackages(m))}
		if len(r.Install) > 0 {
			tasks = append(tasks, aptTask("install "+strings.Join(r.Install, ", "), "reload="+quote(reload)+"\n"+tryMissing, r.Install))
		}

		tasks = append(tasks, r.webTasks(m)...)
		if r.hasProxy() {
			tasks = append(tasks, r.proxyConfig(m, false), unit("start the proxy", "drover-proxy"))
		}

		return tasks
	})
}

// inTurn returns a phase that drains each web server that needs one of the tasks. The server gets
// visitors again once it has served every app.
func (r *recipe) inTurn(title string, tasks func(site.Machine) []plan.Task) plan.Plan {
	phase := plan.Phase{Title: title, Rolling: true, Undoable: r.undoable}
	running := r.Site // the name of a new site still leads to the main app
	running.Extras = slices.DeleteFunc(slices.Clone(r.Extras), func(e site.Extra) bool {
		return !slices.Contains(r.former.Names(), e.Domain)
	})

	for _, m := range slices.Backward(only(only(r.Web, r.serves), r.isOld)) {
		pages := PagesScript(r.Site, m)
		drain := "touch " + drained + "\n" + r.render("drain.sh", m)
		leave := plan.Task{
			Title:    "leave the pools",
			Prepares: true,
			Done:     "false",
			Manual:   "drover agent drain --keep-roles",
			Script:   PagesScript(running, m) + "each_app list_if_good >>" + drained + "\n" + drain,
			// The directors poll each second. They must have this server back before the next one leaves.
			Undo: undrain + "sleep 2\n",
		}

		prove := plan.Task{
			Title:  "serve the site after the change",
			Check:  true,
			Done:   isServing,
			Retry:  trialTime,
			Script: pages + "good=$(cat " + drained + ")\neach_app page \"$self\"\n",
		}

		enter := r.awaitPools(m)
		enter.Title = "enter the pools"
		enter.Check = false
		enter.Done = isServing
		enter.Undo = drain
		enter.Concludes = true
		enter.Manual = "drover agent drain --cancel"
		enter.Script = "drover agent drain --cancel >/dev/null\n" + enter.Script + "rm " + drained + "\n"
		phase.Tasks = slices.Concat(phase.Tasks, on(m, leave), on(m, tasks(m)...), on(m, prove, enter))
	}

	return plan.Plan{phase}
}

// awaitPools returns a check that no director has the web server as down or draining. The owner may have disabled it.
func (r *recipe) awaitPools(m site.Machine) plan.Task {
	task := plan.Task{Title: "wait for visitors", Check: true, Retry: settleTime / 2}
	lines := fmt.Sprintf(`drover status --wide | grep -E '^ *\[%v\]:tcp:[0-9]+ +(down|draining)' | grep -v ':3306 ' || true`, m.Address)
	for i, d := range only(r.Directors, r.isOld) {
		name := fmt.Sprint("out", i+1)
		task.Inputs = append(task.Inputs, plan.Input{Name: name, Machine: d.Name, Script: lines})
		task.Script += fmt.Sprintf("[ -z \"$%s\" ] || { echo \"See drover status on %s:\"; echo \"$%[1]s\"; exit 1; }\n", name, d.Name)
	}

	return task
}
