package recipe

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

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
		Done:   "! systemctl --quiet is-active drover",
		Retry:  settleTime,
		Script: "drover failover site --for 15m --reason 'drover deploy'\n",
		Skip: func(ctx context.Context, m plan.Remote) (bool, error) {
			state, err := vrrpState(ctx, m)
			return state != status.StateMaster, err
		},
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

		wait := plan.Task{
			Title:  "wait until all machines are up",
			Check:  true,
			Retry:  settleTime,
			Func:   allUp,
			Manual: "drover cluster status --check",
		}

		tasks := []plan.Task{wait}
		if m.Has(site.Director) && len(r.Directors) > 1 {
			tasks = append(tasks, handOverVIPs())
		}

		wait.Title = "wait until it is back"
		if m.Has(site.Director) {
			wait.Func = inOrder(allUp, runsVRRP)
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
			install.Guard += arguments(r.Layout().paths()...) + scripts("setuid-guard.sh")
		}

		phase.Tasks = append(phase.Tasks, on(m, append(tasks, install, wait)...)...)
	}

	return plan.Plan{checks, phase}
}
