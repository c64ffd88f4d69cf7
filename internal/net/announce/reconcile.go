package announce

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// reconcile brings the kernel's addresses, VMACs and routes to the desired state, and returns when
// to run again. Each step is one batch for all virtual routers. Addresses are added and removed
// before routes, which take longer.
//
// The OnOwnership callback, which tells the data path what this host holds, runs once for all
// changes: after removals, and before new addresses are added. New VMACs exist by then, because the
// data path needs them to recognize their frames.
func (k *Manager) reconcile(now time.Time) (next time.Time) {
	desired, needsPlan, ownershipChanged := k.snapshot()
	if !needsPlan && k.filter == nil {
		return now.Add(retryInterval) // without a configuration, we can't tell a leftover from what is wanted
	}

	// Routes take long to apply, so reconcileRoutes skips them unless a step sets routesDue, or a retry is due.
	hostChanged := k.options.Kernel.TakeChanges()
	if hostChanged || needsPlan {
		k.routesDue = true
	}

	// While addresses change, the no_accept filter covers both the addresses that are about to come and the
	// addresses that have yet to go. The end of the pass narrows it to k.filter.
	interimFilter := k.filter
	if needsPlan {
		before := k.owned()
		if k.plan(desired, now) {
			ownershipChanged = true
		}

		k.filter = filterFor(k.owned())
		interimFilter = filterFor(slices.Concat(before, k.owned()))
	}

	for _, r := range k.routers {
		alive := r.owned && k.isAlive(r, now)
		if alive && !r.alive {
			k.routesDue = true // lost routes are restored only while their router is alive
		}
		r.alive = alive
	}

	k.setFilter(interimFilter, now)
	k.sweep(now)

	if len(k.addresses.stale) > 0 {
		results := k.deleteAddresses(k.addresses.stale)
		k.addresses.recordRemoved(k, results, now)
	}

	if k.reconcileVMACs(now) {
		ownershipChanged = true
	}

	k.notifyOwnership(ownershipChanged, now)
	k.reconcileAddresses(now)
	k.reconcileRoutes(now)

	if interimFilter != k.filter {
		k.setFilter(k.filter, now)
	}

	k.publishProblems()
	return k.nextPass()
}

// nextPass returns when the next pass is due if nothing changes.
func (k *Manager) nextPass() time.Time {
	failing := k.addresses.failing() || k.vmacs.failing() || k.routes.failing() ||
		k.filterFailure.Error != "" || !k.swept || k.notifyFailed
	guarding := len(k.filter.Addresses) > 0 // flushing nftables removes the rules of no_accept

	return sleep.Next(k.lastNotified, sleep.SlowUnless(failing || guarding, retryInterval))
}

// owned returns the addresses, VMACs and routes that this host should hold, grouped by virtual router.
func (k *Manager) owned() (all []*Resources) {
	for _, r := range k.routers {
		if r.owned {
			all = append(all, r.Resources)
		}
	}
	return all
}

// sweep removes the resources that a dead director has left behind, even if it had a different configuration. After one
// success, further calls do nothing.
func (k *Manager) sweep(now time.Time) {
	if k.swept {
		return
	}

	expiring, err := k.options.Kernel.Sweep(valuesOf(k.addresses.wanted), valuesOf(k.vmacs.wanted))
	k.record(&k.sweepFailure, "", err, now)
	k.swept = err == nil

	// Sweep removes all of Drover's routes and rules, even if they are wanted, so they must be added again.
	k.routesDue = true
	for _, it := range k.routes.wanted {
		it.placed = false
	}

	for _, r := range k.routers {
		if r.wasHeldUnmarked(expiring) {
			for _, route := range r.Routes {
				route = route.unmarked()
				k.routes.discard(route.key(), route, r)
			}
		}
	}
}

// wasHeldUnmarked reports whether a Drover 0.2.0 director was MASTER of r moments ago. That version
// put no protocol number on its addresses and routes, so the sign is an unmarked VIP of r that is
// about to expire. Only then is it safe to delete unmarked routes that match r's: that director had
// replaced any such route of the host's with its own.
func (r *router) wasHeldUnmarked(expiring map[netip.Addr]time.Duration) bool {
	return slices.ContainsFunc(r.Addresses, func(a Address) bool {
		left, expires := expiring[a.Prefix.Addr()]
		return expires && r.Lasts > 0 && left <= r.lifetime()
	})
}

// reconcileVMACs creates the wanted VMACs and deletes the stale ones. It reports whether it created or deleted any.
func (k *Manager) reconcileVMACs(now time.Time) (changed bool) {
	due := k.vmacs.due()
	if len(due)+len(k.vmacs.stale) == 0 {
		return false
	}

	removed, added := k.options.Kernel.SetVMACs(valuesOf(k.vmacs.stale), valuesOf(due))
	changed = k.vmacs.recordRemoved(k, removed, now)
	newVMACs := k.vmacs.recordAdded(k, due, added, now)

	created := map[string]bool{}
	for _, it := range newVMACs {
		created[it.value.Name] = true
	}

	for _, it := range k.addresses.wanted { // a new VMAC lacks the no_track addresses too
		it.placed = it.placed && !created[it.value.Device]
	}

	return changed || len(created) > 0
}

// notifyOwnership tells the OnOwnership callback which virtual routers' addresses this host should
// hold. It does so at once after a change, and otherwise at each regular pass.
func (k *Manager) notifyOwnership(changed bool, now time.Time) {
	if !changed && now.Before(k.nextPass()) {
		return
	}

	k.lastNotified = now
	if k.options.OnOwnership == nil {
		return
	}

	var all []Ownership
	for _, r := range k.routers {
		all = append(all, Ownership{r.Resources, r.owned})
	}

	k.notifyFailed = k.options.OnOwnership(all, changed) != nil
}

// reconcileAddresses adds the missing addresses. It schedules an announcement for each address that
// it adds or that has a new MAC, unless one is already due.
func (k *Manager) reconcileAddresses(now time.Time) {
	// An interface that goes down loses its IPv6 addresses that expire, even with
	// keep_addr_on_down. They expire only because we give them a lifetime (Lease.Lifetime), so we restore
	// them even with no_track.
	for _, it := range k.addresses.wanted {
		if !it.tracked && it.value.Prefix.Addr().Is6() && k.options.Kernel.IsDown(it.value.Device) {
			it.placed = false
		}
	}

	due := k.addresses.due()
	if len(due) == 0 {
		return
	}

	results := k.addAddresses(due)
	toAnnounce := k.addresses.recordAdded(k, due, results, now)
	for _, it := range toAnnounce {
		k.routesDue = true // routes may depend on the address

		for _, r := range it.owners {
			pending := func(a announcement) bool { return !a.extra && a.done == 0 && !a.at.After(now) }
			if !slices.ContainsFunc(r.schedule, pending) {
				r.schedule = append(r.schedule, announcement{at: now, repeat: max(r.Timing.Repeat, 1)})
			}
		}
	}
}

// reconcileRoutes deletes the routes and routing rules that are no longer wanted, and adds the
// wanted ones whenever some may be missing. Adding one twice is harmless, because the kernel
// refuses a duplicate.
func (k *Manager) reconcileRoutes(now time.Time) {
	if !k.routesDue && !k.shouldRetryRoutes(now) {
		return
	}

	k.routesDue = false
	k.routesTried = now

	due := k.routes.due()
	if len(due)+len(k.routes.stale) == 0 {
		return
	}

	removed, added := k.options.Kernel.SetRoutes(valuesOf(k.routes.stale), valuesOf(due))
	k.routes.recordRemoved(k, removed, now)
	k.routes.recordAdded(k, due, added, now)
}

// shouldRetryRoutes reports whether adding or removing a route has failed, and the pause after that attempt is over.
func (k *Manager) shouldRetryRoutes(now time.Time) bool {
	return k.routes.failing() && now.Sub(k.routesTried) >= retryInterval/2
}
