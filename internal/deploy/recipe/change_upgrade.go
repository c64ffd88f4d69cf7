package recipe

import (
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// allUp succeeds if the cluster has a quorum, and each of its machines is up. Other warnings don't hold an upgrade up.
const allUp = `machines=$(drover cluster status --json)
case $machines in
    *'"present": false'* | *'"quorum": false'* | *'"vote": "silent"'*) drover cluster status; exit 1 ;;
esac
`

const hasVRRP = "drover vrrp | grep -E '^ *site .*(MASTER|BACKUP)'\n"

// mastersLast returns the machines in the order that moves the VIPs least often.
func (r *recipe) mastersLast() []site.Machine {
	order := only(r.Machines, func(m site.Machine) bool { return !m.Has(site.Director) })
	for _, m := range slices.Backward(r.Directors) {
		order = append(order, m)
	}
	return order
}

// handOverVIPs returns a task for a director that has a peer. The command refuses while the peer could not serve.
func handOverVIPs() plan.Task {
	return plan.Task{
		Title:  "hand the VIPs over",
		Done:   "! drover vrrp | grep -q '^ *site .*MASTER'",
		Retry:  settleTime,
		Script: "drover failover site --for 15m --reason 'drover deploy'\n",
	}
}

// upgrade installs Drover on one machine at a time. The package's scripts restart what runs, while
// the data path and the web server go on. The director that holds the VIPs comes last. It takes
// them back when it has restarted. First, while nothing has changed, the new version checks the
// file on each director.
func (r *recipe) upgrade(installs []plan.Task) plan.Plan {
	checks := plan.Phase{Title: "Check the new Drover"}
	phase := plan.Phase{Title: "Upgrade Drover", Rolling: true}
	for _, m := range r.mastersLast() {
		i := slices.IndexFunc(installs, func(t plan.Task) bool { return t.Machine == m.Name })
		if i < 0 {
			continue
		}

		wait := plan.Task{Title: "wait until all machines are up", Check: true, Retry: settleTime, Script: allUp}
		tasks := []plan.Task{wait}
		if m.Has(site.Director) && len(r.Directors) > 1 {
			tasks = append(tasks, handOverVIPs())
		}

		wait.Title = "wait until it is back"
		if m.Has(site.Director) {
			wait.Script += hasVRRP
		}

		install := installs[i]
		if m.Has(site.Director) {
			checks.Tasks = append(checks.Tasks, on(m, plan.Task{
				Title:  "check that the director would keep its VIPs",
				Check:  true,
				Script: "only=check\n" + install.Script,
				Stdin:  install.Stdin,
			})...)
		}

		if len(r.FileServers) > 0 && m.Has(site.Web) {
			install.Guard += r.render("setuid-guard.sh", m)
		}

		phase.Tasks = append(phase.Tasks, on(m, append(tasks, install, wait)...)...)
	}

	return plan.Plan{checks, phase}
}
