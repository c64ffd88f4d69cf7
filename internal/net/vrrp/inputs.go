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

	for _, x := range r.routers {
		if _, changed := in.Links[x.Interface]; changed || reloaded {
			r.checkLink(x)
		}

		if t, changed := in.Tracked[x.Name]; changed {
			x.tracked = t
			r.setPriority(x, t.Priority)
		}

		x.collectFaults()
	}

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

func (r *Runner) setPriority(x *router, priority int) {
	was := x.machine.Priority()
	state := x.machine.State()
	x.machine.SetPriority(priority)

	if now := x.machine.Priority(); now != was {
		r.options.OnChange(Change{
			At:       time.Now(),
			Name:     x.Name,
			From:     state,
			To:       state,
			Priority: now,
			Notice:   NewPriority,
			Why:      fmt.Sprintf("from %d to %d", was, now),
		})
	}
}

func (x *router) collectFaults() {
	x.faults = nil
	if x.linkFault != "" {
		x.faults = append(x.faults, charset.Readable(x.linkFault))
	}

	for _, reason := range x.tracked.Faults {
		x.faults = append(x.faults, charset.Readable(reason))
	}

	slices.Sort(x.faults)
	x.machine.failed = len(x.faults) > 0
	x.machine.waiting = x.tracked.Waiting
}

// groupFaults returns one fault of each sync group that has any.
func (r *Runner) groupFaults() map[string]string {
	ofGroup := map[string]string{}
	for _, x := range r.routers {
		if x.SyncGroup != "" && len(x.faults) > 0 {
			ofGroup[x.SyncGroup] = x.faults[0]
		}
	}

	return ofGroup
}

// applyFaults moves routers into and out of FAULT. A router without a fault of its own reports the fault of its sync
// group.
func (r *Runner) applyFaults(now time.Time) {
	ofGroup := r.groupFaults()
	for _, x := range r.routers {
		why := ofGroup[x.SyncGroup]
		if len(x.faults) > 0 {
			why = x.faults[0]
		}
		if why != "" && x.machine.canStart() && !now.Before(r.startAt) {
			x.machine.become(Failed, why)
		}

		x.machine.applyFault(now, cmp.Or(why, "the fault is over"))
	}
}
