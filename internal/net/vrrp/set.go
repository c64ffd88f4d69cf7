package vrrp

import (
	"maps"
	"slices"
	"time"
)

// Set replaces the virtual routers and applies their inputs, in one step: no router starts, or
// stays MASTER, without regard to its trackers. A router keeps its state and timers if its name,
// interface, VRID, family and version are unchanged.
func (r *Runner) Set(instances []Instance, in Inputs) {
	r.loop.Do(func() {
		removed := r.replaceRouters(instances)
		for _, vr := range removed {
			vr.deleted = true
		}

		// The removed routers resign first, because apply closes their sockets.
		r.stop(removed)
		r.regroup()
		r.apply(in, true)
	})
}

// replaceRouters gives each instance a router, and returns the routers that are left over. It reuses a running router
// that has the instance's identity.
func (r *Runner) replaceRouters(instances []Instance) (removed []*router) {
	previous := r.routers
	byIdentity := make(map[identity]*router, len(previous))
	for _, vr := range previous {
		byIdentity[vr.identity()] = vr
	}

	r.routers = nil
	reused := map[*router]bool{}
	for _, i := range instances {
		i.Expected.Version = i.Settings.Version
		i.Expected.Interval = i.Settings.Interval

		vr := byIdentity[i.identity()]
		if vr == nil || reused[vr] {
			vr = newRouter(&i)
		} else {
			vr.Instance = i
			vr.machine.reconfigure(i.Settings)
			reused[vr] = true
		}

		r.routers = append(r.routers, vr)
	}

	return slices.DeleteFunc(previous, func(vr *router) bool { return reused[vr] })
}

// Restate reports the states that have not changed since the given time, as keepalived does with
// fifo_write_vrrp_states_on_reload. It reports the sync groups, and then the routers in BACKUP or FAULT.
func (r *Runner) Restate(since time.Time) {
	r.loop.Do(func() {
		changed := func(vr *router) bool { return !vr.since.Before(since) }

		for _, g := range r.groups {
			isChangedMember := func(vr *router) bool { return vr.SyncGroup == g.name && changed(vr) }
			if g.State() != Init && !slices.ContainsFunc(r.routers, isChangedMember) {
				r.options.OnChange(Change{
					At:     since,
					Name:   g.name,
					Group:  true,
					From:   g.state,
					To:     g.state,
					Notice: Unchanged,
				})
			}
		}

		for _, vr := range r.routers {
			state := vr.machine.State()
			if (state == Backup || state == Failed) && !changed(vr) {
				r.options.OnChange(Change{
					At:       since,
					Name:     vr.Name,
					From:     state,
					To:       state,
					Priority: vr.machine.Priority(),
					Notice:   Unchanged,
				})
			}
		}
	})
}

// An identity is what a reload must leave unchanged for a virtual router to keep running.
type identity struct {
	name, device string
	vrid         uint8
	isIPv6       bool
	version      int
}

func (i *Instance) identity() identity {
	return identity{i.Name, i.Interface, i.VRID, i.IPv6, i.Settings.Version}
}

// DelayStart keeps virtual routers from starting for the given time (vrrp_startup_delay).
func (r *Runner) DelayStart(d time.Duration) { r.loop.Do(func() { r.startAt = time.Now().Add(d) }) }

// startPending starts the routers that are still in Init, once the startup delay has passed.
func (r *Runner) startPending(now time.Time) {
	for _, vr := range r.routers {
		if !now.Before(r.startAt) && vr.machine.canStart() {
			vr.machine.Start(now)
		}
	}
}

// regroup rebuilds the sync groups. The members keep their states.
func (r *Runner) regroup() {
	states := map[string]State{}
	for _, g := range r.groups {
		states[g.name] = g.state
	}

	members := map[string][]*Machine{}
	for _, vr := range r.routers {
		vr.machine.group = nil
		if vr.SyncGroup != "" {
			members[vr.SyncGroup] = append(members[vr.SyncGroup], vr.machine)
		}
	}

	r.groups = nil
	for _, name := range slices.Sorted(maps.Keys(members)) {
		g := &syncGroup{Group: NewGroup(members[name]...), name: name, state: states[name]}

		// As in keepalived, grouping MASTERs is no transition, and runs no script.
		allMaster := !g.has(func(m *Machine) bool { return m.state != Master })
		if g.state == Init && allMaster {
			g.state = Master
		}

		r.groups = append(r.groups, g)
	}
}

// stop shuts down the given virtual routers and releases their VIPs.
func (r *Runner) stop(routers []*router) {
	for _, vr := range routers {
		vr.machine.Stop()

		for _, action := range vr.machine.TakeActions() {
			if action.Kind == Send {
				r.send(vr, action.Priority)
			} else {
				r.become(vr, action)
			}
		}
	}

	r.flushOwned()
}
