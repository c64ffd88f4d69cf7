package vrrp

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/text/charset"
)

// Inputs is what a Runner learns from its host. Interfaces and virtual routers that are left out
// keep their last values.
type Inputs struct {
	Links   map[string]Link    // by interface; "" stands for the whole host
	Tracked map[string]Tracked // by virtual router
}

// A Link is the state of a network interface.
type Link struct {
	Index  int
	Up     bool
	Reason string     // why it is not up
	IPv4   netip.Addr // default source addresses of adverts; invalid if the interface has none
	IPv6   netip.Addr
	All    []netip.Addr // all of its addresses except VIPs
}

// LinkGone is the Reason of a Link whose interface does not exist.
const LinkGone = "does not exist"

// Tracked is the result of a virtual router's trackers.
type Tracked struct {
	Priority int      // effective priority, including the trackers' weights
	Faults   []string // the reason for each failure that means FAULT
	// Waiting means that a tracker which may cause a fault has no result yet. The router and its
	// sync group then neither start nor leave FAULT.
	Waiting bool
	Deaf    bool // adverts can't reach it, so their absence raises no alarm
}

// Update applies new interface states and tracker results in one step, so that a virtual router
// which trades one fault for another stays in FAULT.
func (r *Runner) Update(in Inputs) { r.loop.Do(func() { r.apply(in, false) }) }

// apply passes new interface states and tracker results to the virtual routers. After a reload it
// also checks every router's interface, and brings the members of each sync group into the same
// state.
func (r *Runner) apply(in Inputs, reloaded bool) {
	maps.Copy(r.links, in.Links)

	for _, vr := range r.routers {
		if _, changed := in.Links[vr.Interface]; changed || reloaded {
			r.checkLink(vr)
		}

		if t, changed := in.Tracked[vr.Name]; changed {
			vr.tracked = t
			r.setPriority(vr, t.Priority)
		}

		vr.collectFaults()
	}

	// A member's fault affects its whole sync group, so no state changes until all faults are collected.
	now := time.Now()
	r.applyFaults(now)

	if reloaded {
		for _, g := range r.groups {
			g.align(now)
		}
	}

	r.startPending(now)
	r.runActions()
	r.closeUnused()
}

// setPriority sets a router's effective priority, and reports it if it has changed.
func (r *Runner) setPriority(vr *router, priority int) {
	previous := vr.machine.Priority()
	vr.machine.SetPriority(priority)

	current := vr.machine.Priority()
	if current == previous {
		return
	}

	state := vr.machine.State()
	r.options.OnChange(Change{
		At:       time.Now(),
		Name:     vr.Name,
		From:     state,
		To:       state,
		Priority: current,
		Notice:   NewPriority,
		Why:      fmt.Sprintf("from %d to %d", previous, current),
	})
}

// collectFaults combines the faults of the router's interface and trackers. It causes no state transition.
func (vr *router) collectFaults() {
	vr.faults = nil
	if vr.linkFault != "" {
		vr.faults = append(vr.faults, charset.Readable(vr.linkFault))
	}
	for _, reason := range vr.tracked.Faults {
		vr.faults = append(vr.faults, charset.Readable(reason))
	}
	slices.Sort(vr.faults)

	vr.machine.failed = len(vr.faults) > 0
	vr.machine.waiting = vr.tracked.Waiting
}

// groupFaults returns one fault of each sync group that has any.
func (r *Runner) groupFaults() map[string]string {
	ofGroup := map[string]string{}
	for _, vr := range r.routers {
		if vr.SyncGroup != "" && len(vr.faults) > 0 {
			ofGroup[vr.SyncGroup] = vr.faults[0]
		}
	}

	return ofGroup
}

// applyFaults moves routers into and out of FAULT. A router without a fault of its own reports the fault of its sync
// group.
func (r *Runner) applyFaults(now time.Time) {
	ofGroup := r.groupFaults()
	for _, vr := range r.routers {
		why := ofGroup[vr.SyncGroup]
		if len(vr.faults) > 0 {
			why = vr.faults[0]
		}

		// Start would enter FAULT too, but it doesn't know the reason.
		if why != "" && vr.machine.canStart() && !now.Before(r.startAt) {
			vr.machine.become(Failed, why)
		}

		vr.machine.applyFault(now, cmp.Or(why, "the fault is over"))
	}
}
