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
		before := r.routers
		old := make(map[identity]*router, len(before))
		for _, x := range before {
			old[x.identity()] = x
		}

		r.routers = nil
		kept := map[*router]bool{}
		for _, i := range instances {
			i.Expected.Version = i.Settings.Version
			i.Expected.Interval = i.Settings.Interval

			x := old[i.identity()]
			if x == nil || kept[x] {
				x = newRouter(&i)
			} else {
				x.Instance = i
				kept[x] = true
				x.machine.reconfigure(i.Settings)
			}

			r.routers = append(r.routers, x)
		}

		gone := slices.DeleteFunc(before, func(x *router) bool { return kept[x] })
		for _, x := range gone {
			x.deleted = true
		}

		r.stop(gone)
		r.regroup()
		r.apply(in, true)
	})
}

// Restate reports the states that have not changed since the given time, as keepalived does with
// fifo_write_vrrp_states_on_reload: those of the sync groups, and then those of the routers in BACKUP or FAULT.
func (r *Runner) Restate(since time.Time) {
	r.loop.Do(func() {
		changed := func(x *router) bool { return !x.since.Before(since) }
		for _, g := range r.groups {
			if g.state != Init &&
				!slices.ContainsFunc(r.routers, func(x *router) bool { return x.SyncGroup == g.name && changed(x) }) {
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

		for _, x := range r.routers {
			if state := x.machine.State(); (state == Backup || state == Failed) && !changed(x) {
				r.options.OnChange(Change{
					At:       since,
					Name:     x.Name,
					From:     state,
					To:       state,
					Priority: x.machine.Priority(),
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
	for _, x := range r.routers {
		if !now.Before(r.startAt) && x.machine.canStart() {
			x.machine.Start(now)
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
	for _, x := range r.routers {
		x.machine.group = nil
		if x.SyncGroup != "" {
			members[x.SyncGroup] = append(members[x.SyncGroup], x.machine)
		}
	}

	r.groups = nil
	for _, name := range slices.Sorted(maps.Keys(members)) {
		g := &syncGroup{NewGroup(members[name]...), name, states[name]}
		if g.state == Init && !g.has(func(m *Machine) bool { return m.state != Master }) {
			g.state = Master // as in keepalived, grouping MASTERs runs no script
		}
		r.groups = append(r.groups, g)
	}
}

// stop shuts down the given virtual routers and releases their VIPs.
func (r *Runner) stop(gone []*router) {
	for _, x := range gone {
		x.machine.Stop()

		for _, action := range x.machine.TakeActions() {
			if action.Kind == Send {
				r.send(x, action.Priority)
			} else {
				r.become(x, action)
			}
		}
	}

	r.flushOwned()
}
