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
func (d *Director) reconcile(reloadEvents ...status.Event) {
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

	// The guard overrules the health checks, so it runs after the verdicts and before the pools follow them.
	if d.applyGuard(now) {
		dirty = d.pools
	}

	changes := make([][]pool.Change, len(dirty))
	for i, p := range dirty {
		d.applyQuickProbes(p, now)
		pool.MarkLeaving(p.vs, p.verdicts, d.leaving)

		previous := p.state
		p.state, changes[i] = pool.Next(p.vs, previous, p.verdicts)
		p.drainSorry(previous, now)
		p.updateWait(now)
		p.dirty = false
	}

	// Update the data path first, so that notify scripts find the change already made, as with keepalived.
	d.apply(dirty)
	d.shareUnserved()

	for _, e := range reloadEvents {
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

// applyGuard runs the mass failure guard, which keeps servers in their pools when most of them fail at
// once. It returns true if the guard is active or has just ended; all pools must then be
// recomputed.
func (d *Director) applyGuard(now time.Time) (affectsAll bool) {
	guard := pool.Guard{Percent: d.config.Drover.MassFailureGuard, Window: guardWindow}
	if guard.Percent == 0 && !d.guardState.Active() { // a reload may remove the guard while it holds
		return false
	}

	// Servers with a role are left out: the guard must never keep a former database primary in a pool.
	var observations []pool.Observation
	for _, p := range d.pools {
		for i := range p.verdicts {
			if !p.vs.RealServers[i].HasRole() {
				observations = append(observations, pool.Observation{Alive: d.alive(p, i), Since: p.since[i]})
			}
		}
	}

	previous := d.guardState
	d.guardState = guard.Evaluate(now, previous, observations)

	// Evaluate has edited the observations. Copy them back in the order in which they were collected.
	n := 0
	for _, p := range d.pools {
		for i := range p.verdicts {
			if !p.vs.RealServers[i].HasRole() {
				p.verdicts[i].Alive = observations[n].Alive
				n++
			}
		}
	}

	toggled := previous.Active() != d.guardState.Active()
	if toggled {
		d.emitGuard(d.guardState.Active())
	}

	return toggled || d.guardState.Active()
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
