package pools

import (
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// guardWindow is the period within which real servers must fail to count as failing at once. The
// mass failure guard keeps servers in their pools when most of them do.
const guardWindow = 30 * time.Second

// reconcile recomputes the dirty pools from check results and overrides, updates the data path, and
// emits events for what changed. It emits the given events of a reload first.
func (d *Director) reconcile(first ...status.Event) {
	var dirty []*poolState
	for _, p := range d.pools {
		if p.dirty {
			dirty = append(dirty, p)
		}
	}

	if len(dirty) == 0 && d.dataPathErr == nil {
		return
	}

	now := d.options.Now()
	for _, p := range dirty {
		p.updateVerdicts(now, d.checkStates, d.overrides)
	}

	if d.guard(now) {
		dirty = d.pools
	}

	changes := make([][]pool.Change, len(dirty))
	for i, p := range dirty {
		d.applyQuickProbes(p, now)
		pool.MarkLeaving(p.vs, p.verdicts, d.leaving)
		was := p.state
		p.state, changes[i] = pool.Next(p.vs, was, p.verdicts)
		p.drainSorry(was, now)
		p.updateWait(now)
		p.dirty = false
	}

	// Update the data path first, so that notify scripts find the change already made, as with keepalived.
	d.apply(dirty)
	d.shareUnserved()

	for _, e := range first {
		d.host.Emit(e)
	}

	for i, p := range dirty {
		for _, key := range d.appliedHolds(p) {
			d.checks.ConfirmHold(key)
		}

		d.checks.SetDisabled(p.vs.Name, p.disabledDatabases())
		d.emitStarted(p, changes[i])

		for _, change := range changes[i] {
			d.resetClients(p, change)
			d.emitChange(p, change)
		}
	}

	d.unsaved = true
}

// guard runs the mass failure guard, which keeps servers in their pools when most of them fail at
// once. It returns true if the guard is active or has just ended; all pools must then be
// recomputed.
func (d *Director) guard(now time.Time) (toggled bool) {
	guard := pool.Guard{Percent: d.config.Drover.MassFailureGuard, Window: guardWindow}
	if guard.Percent == 0 {
		return false
	}

	var seen []pool.Observation
	for _, p := range d.pools {
		for i := range p.verdicts {
			if !p.vs.RealServers[i].HasRole() { // the guard must never keep a former database primary in a pool
				seen = append(seen, pool.Observation{Alive: d.alive(p, i), Since: p.since[i]})
			}
		}
	}

	was := d.holding
	d.holding = guard.Evaluate(now, was, seen)

	n := 0
	for _, p := range d.pools {
		for i := range p.verdicts {
			if !p.vs.RealServers[i].HasRole() {
				p.verdicts[i].Alive = seen[n].Alive
				n++
			}
		}
	}

	toggled = was.Active() != d.holding.Active()
	if toggled {
		d.emitGuard(d.holding.Active())
	}

	return toggled || d.holding.Active()
}

// alive reports whether all health checks of a real server are up. It ignores the mass failure guard, which may keep a
// failed server in its pool.
func (d *Director) alive(p *poolState, server int) bool {
	for _, key := range p.checks[server] {
		if !d.checkStates[key].Up {
			return false
		}
	}
	return true
}
