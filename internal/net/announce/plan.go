package announce

import (
	"fmt"
	"slices"
	"time"
)

// A router is the Manager's state for one virtual router.
type router struct {
	*Resources
	owned     bool
	alive     bool // it sends adverts, so no other host has taken over
	reinstall bool // its no_track items are to be added again
	replaced  bool // a reload has changed or removed it, and another router has its place

	schedule        []announcement
	announceFailure failure
}

// snapshot returns a copy of each virtual router's desired state, if any has changed since the last
// call; dirty reports whether one has. forceNotify reports that the data path must be sent the
// addresses that this host holds (OnOwnership), even if they are the same as before.
func (k *Manager) snapshot() (all []desiredState, dirty, forceNotify bool) {
	k.batch.Lock()
	defer k.batch.Unlock()

	k.mu.Lock()
	defer k.mu.Unlock()

	dirty, forceNotify = k.dirty, k.forceNotify
	k.dirty = false
	k.forceNotify = false
	k.activeLimits = k.limits

	if dirty {
		for _, w := range k.desired {
			all = append(all, *w)
			w.reannounce = false
			w.resumed = false
		}
	}

	return all, dirty, forceNotify
}

// plan takes the desired state of all virtual routers, and works out which addresses, VMACs and
// routes this host should have. It does not touch the kernel. It reports whether the data path
// needs an update: a router's addresses have changed, or this host is to start or stop holding
// them.
func (k *Manager) plan(desired []desiredState, now time.Time) (changed bool) {
	before := map[string]*router{}
	for _, r := range k.routers {
		before[r.Name] = r
	}

	k.routers = nil
	k.addresses.begin()
	k.vmacs.begin()
	k.routes.begin()

	for _, w := range desired {
		was := before[w.Name]
		delete(before, w.Name)
		changed = changed || was == nil || was.owned != w.owned || !slices.Equal(was.Addresses, w.Addresses)
		k.routers = append(k.routers, k.planRouter(was, &w, now))
	}

	for _, r := range before {
		r.replaced = true
		changed = changed || r.owned && len(r.Addresses) > 0
	}

	k.addresses.end()
	k.vmacs.end()
	k.routes.end()

	return changed
}

// planRouter records which of a virtual router's resources are wanted on this host, and schedules
// its announcements. The first argument is the router's previous state, or nil for a new router.
func (k *Manager) planRouter(was *router, w *desiredState, now time.Time) *router {
	r := was
	wasOwned := was != nil && was.owned

	if was == nil || was.Resources != w.Resources {
		r = &router{Resources: w.Resources}
		if was != nil {
			r.schedule = was.schedule
			was.replaced = true
		}
	}

	r.reinstall = !wasOwned || r != was || w.resumed
	r.owned = w.owned
	if was == nil {
		k.discardLeftovers(r)
	}

	if !r.owned {
		r.schedule = nil
		return r
	}

	if newAddresses := k.want(r); newAddresses || !wasOwned {
		r.schedule = newSchedule(&r.Timing, now)
	}

	if w.reannounce {
		r.reannounce(now)
	}

	return r
}

// want marks a virtual router's VMACs, addresses and routes as wanted on this host, and reports whether any address is
// new.
func (k *Manager) want(r *router) (newAddresses bool) {
	for _, v := range r.VMACs {
		k.vmacs.want(v, v, r, true)
	}

	for _, a := range r.Addresses {
		key, lease := r.leaseOf(a)
		newAddresses = k.addresses.want(key, lease, r, !a.NoTrack) || newAddresses
	}

	for _, route := range r.Routes {
		k.routes.want(route.key(), route, r, !route.NoTrack)
	}

	return newAddresses
}

// discardLeftovers schedules the removal of a new virtual router's resources, in case an earlier director or keepalived
// left them behind. Resources that this host should hold stay, but keepalived's routes and rules are replaced by ours.
func (k *Manager) discardLeftovers(r *router) {
	for _, v := range r.VMACs {
		k.vmacs.discard(v, v, r)
	}

	for _, a := range r.Addresses {
		key, lease := r.leaseOf(a)
		k.addresses.discard(key, lease, r)
	}

	for _, route := range r.Routes {
		if route.Protocol != "" { // Sweep finds the others
			k.routes.discard(route.key(), route, r)
		}
		route.Protocol = keepalivedProtocol
		k.routes.discard(route.key(), route, r)
	}
}

// leaseOf returns an address with the lifetime that the kernel is to give it, and the key that identifies it among the
// wanted addresses. The key records only whether the address expires, because a changed lifetime needs just a renewal.
func (r *router) leaseOf(a Address) (key, lease Lease) {
	lease = Lease{Address: a.key(), Lifetime: r.lifetime()}
	key = lease
	key.Lifetime = min(key.Lifetime, minLifetime)
	return key, lease
}

func (r Route) key() string {
	return fmt.Sprintf("%t %t %s %s %s %q", r.Rule, r.IPv6, r.Verb, r.Protocol, r.Priority, r.Args)
}
