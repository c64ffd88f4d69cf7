package recipe

import (
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// trialTime is how long a server may take to serve after a change. More failed requests would raise the proxy's alarm.
const trialTime = 3 * time.Second

// changeWebServers changes one running server at a time. It comes after the directors serve port
// 443 with a certificate, since it redirects visitors there.
func (r *recipe) changeWebServers() plan.Plan {
	return r.inTurn("Change the web servers", func(m site.Machine) []plan.Task {
		reload := r.reloadPHP() // not every package does that
		tasks := []plan.Task{aptTask("install the web server's packages", installMissing()+reload, r.webPackages(m))}
		if len(r.Install) > 0 {
			tasks = append(tasks, aptTask("install "+strings.Join(r.Install, ", "), vars{"reload": reload}.script("apt.sh", "apt-try.sh"), r.Install))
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
		leave := plan.Task{
			Title:    "leave the pools",
			Prepares: true,
			Manual:   drainInPlace,
			Script:   PagesScript(running, m) + "each_app list_if_good >>" + drained + "\n",
			// A drain that fails holds no repair up: its cause is a long download or a director that is down, and reloads
			// are graceful.
			Func: r.drain(drainInPlace, notBegun, noDirector, unconfirmed, indispensable, openConnections),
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

		enter := plan.Task{
			Title:     "enter the pools",
			Concludes: true,
			Done:      isServing,
			Retry:     settleTime / 2,
			Script:    cancelDrain,
			Func:      inOrder(r.awaitPools(m), change("rm "+drained)),
			Manual:    cancelDrain,
			Undo:      "touch " + drained + "\n" + drainInPlace + " || true\n",
		}

		if r.facts[m.Name].Drained { // by the owner, who also ends that
			prove.Done = ""
			prove.Script = PagesScript(running, m) + "each_app page \"$self\"\n"
			phase.Tasks = slices.Concat(phase.Tasks, on(m, tasks(m)...), on(m, prove))
			continue
		}

		phase.Tasks = slices.Concat(phase.Tasks, on(m, leave), on(m, tasks(m)...), on(m, prove, enter))
	}

	return plan.Plan{phase}
}
