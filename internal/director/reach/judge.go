package reach

import (
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A finding is what health checks say about a server or a pool.
type finding int

const (
	unchecked finding = iota
	pending           // with alpha, before the first result
	passes
	fails
)

// checksOf returns what a server's own checks say, whatever the mass failure guard makes of that.
func checksOf(rs *status.ServerStatus) finding {
	down := func(c status.CheckStatus) bool { return !c.Up }
	switch {
	case len(rs.Checks) == 0:
		return unchecked
	case rs.Standby, !slices.ContainsFunc(rs.Checks, down): // a database with another role has answered
		return passes
	case rs.Reason == "":
		return pending
	}

	return fails
}

// poolChecks returns what the checks say about a pool. It fails if failed checks have cost it the
// quorum, or if at least half of its servers are in it only because of the mass failure guard.
func poolChecks(v *status.VirtualStatus) finding {
	count := map[finding]int{}
	kept := 0
	for i := range v.Servers {
		found := checksOf(&v.Servers[i])
		count[found]++
		if found == fails && v.Servers[i].Alive {
			kept++
		}
	}

	switch {
	case count[pending] > 0:
		return pending
	case count[fails] > 0 && (!v.Quorum || kept >= count[passes]):
		return fails
	case count[passes] > 0:
		return passes
	}

	return unchecked
}

// deadLinkOf returns a dead link if each of a pool's servers is behind one. It asks about all of them, so that paths
// remembers their links.
func deadLinkOf(v *status.VirtualStatus, s service, paths *paths) (link status.DeadLink) {
	reached := false
	for i := range v.Servers {
		rs := &v.Servers[i]
		link = paths.deadLink(rs.Address.Addr(), !s.suspends && checksOf(rs) == passes)
		reached = reached || link.Interface == ""
	}

	if reached {
		return status.DeadLink{}
	}

	return link
}

// judge returns a unit's outage, or nil. It has one if a dead link cuts off one of its pools, or if
// all pools with checks fail. One pool that fails by its checks is not enough: it likely fails on
// all directors, and would hide a later outage.
func (u *unit) judge(pools map[string]*status.VirtualStatus, paths *paths) *status.Outage {
	o := &status.Outage{Instances: u.instances, VIP: u.vip}
	works := false
	for _, s := range u.services {
		v := pools[s.name]
		if v == nil { // a reload is under way
			continue
		}

		found := poolChecks(v)
		if link := deadLinkOf(v, s, paths); link.Interface != "" {
			o.Link = link
			found = fails
		} else if s.suspends {
			found = unchecked
		}

		works = works || found == passes || found == pending
		if found == fails {
			o.Services = append(o.Services, s.name)
		}
	}

	if len(o.Services) == 0 || works && o.Link.Interface == "" {
		return nil
	}

	return o
}
