package director

import (
	"slices"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director/hookwatch"
)

// forHooks returns the options that connect hookwatch to the data path and the virtual routers.
func (p *dataPath) forHooks(vrrpOnly bool, setUnable func(map[string]bool)) hookwatch.Options {
	if vrrpOnly {
		return hookwatch.Options{}
	}
	return hookwatch.Options{SetUnable: setUnable, Reconcile: p.reconcile, GatePassed: func() { p.routing.Store(true) }}
}

func (p *dataPath) reconcile(also ...string) (*datapath.Health, error) {
	reconcile := active.Reconcile
	if p.loaded.Load() && !p.routing.Load() {
		reconcile = active.CompleteLoad
	}

	h, err := reconcile(also...)
	if err == nil {
		p.logRepairs(h)
	}
	return h, err
}

// logRepairs logs the hooks and sysctls that datapath.Reconcile has restored. It also logs each
// problem that Reconcile could not repair, once, when the problem begins.
func (p *dataPath) logRepairs(h *datapath.Health) {
	for _, i := range h.Attached {
		p.log.Info("attached the data path to an interface that had no hook",
			"interface", i.Name, "hook", i.Hook, "why", i.Why)
	}

	if h.SetSysctls {
		p.log.Warn("a sysctl of lo that the data path needs was changed: set it to 1 again")
	}

	problems := h.Problems()
	logged := p.problems.Swap(&problems)
	for _, problem := range problems {
		if logged == nil || !slices.Contains(*logged, problem) {
			p.log.Warn("the data path can't follow a change of the host", "problem", problem)
		}
	}
}
