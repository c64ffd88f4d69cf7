package nameserver

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// readPools reads the states of the virtual servers that stand in for checks of this director's own
// site. A suspended one has none: its VIP is elsewhere, so the checks work.
func (r *run) readPools(ctx context.Context) {
	wanted := map[string]bool{}
	for _, e := range r.editions() {
		for _, name := range e.OwnPools {
			wanted[name] = true
		}
	}

	if len(wanted) == 0 {
		r.pools = nil
		return
	}

	s, err := r.part.host.Snapshot(ctx)
	if err != nil { // the director is stopping
		return
	}

	pools := map[string]checker.State{}
	for i := range s.VirtualServers {
		if v := &s.VirtualServers[i]; wanted[v.Name] && !v.Suspended {
			pools[v.Name] = poolState(v)
			if !pools[v.Name].HasRun { // after a reload, the last known state counts
				pools[v.Name] = r.pools[v.Name]
			}
		}
	}

	r.pools = pools
}

// poolState returns a pool's health as the state of a check. It is up if it has its quorum, and a
// server gets connections that has passed its checks. It has not run while such a server may yet
// turn up.
func poolState(v *status.VirtualStatus) checker.State {
	waits := false
	for i := range v.Servers {
		unchecked := slices.ContainsFunc(v.Servers[i].Checks, func(c status.CheckStatus) bool { return !c.HasRun })
		if v.Quorum && v.Servers[i].Weight > 0 && !unchecked {
			return checker.State{Up: true, HasRun: true}
		}
		waits = waits || unchecked
	}

	return checker.State{HasRun: !waits, Last: checker.Result{Reason: "too few of its servers are up"}}
}
