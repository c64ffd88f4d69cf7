package anycast

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	quietTime       = 4 * time.Second  // without a packet, before a VIP's routers are traced
	routineInterval = 30 * time.Second // between traces otherwise
	doubtTime       = 8 * time.Second  // for which a pause is traced again, until a trace arrives
	mostTraces      = 32               // in one round
	confirmed       = 2                // failed traces in a row; a router may take a moment to install a route
	// closedTime is how long a closed connection stays in the table, by default.
	closedTime = 2 * time.Minute
	// shareOfEach is how many connections for each director must all pass this one by. Chance does
	// that once in nine million.
	shareOfEach = 16
)

// A site is what the evidence about routes depends on.
type site struct {
	peers   int  // the other directors that sync knows
	alone   bool // this director is known to be the only one
	standby bool // it has a MED, so routers may rightly prefer others
}

// arrivals is what the counters have shown of a VIP since it was announced.
type arrivals struct {
	packets      uint64
	last         time.Time // the last poll at which packets had come, or the first poll
	entries      int       // in the connection table, at that poll
	openedOthers int       // at least so many connections have gone through other directors since then
}

// A trail is what traces have shown of an offer.
type trail struct {
	at       time.Time // the last trace
	arrived  bool
	sign     status.RouteSign
	failures int // consecutive
	since    time.Time
	missed   bool // the last trace, which followed a failure, showed nothing
	// acquitted means that packets have kept coming while the traces failed, so the router may
	// treat clients differently.
	acquitted bool
}

// usage collects the evidence that routers don't use our routes. BGP itself does not report that.
type usage struct {
	vips   map[netip.Addr]*arrivals
	trails map[offer]*trail
}

// count notes the current offers and the services' counters. It forgets the offers that have ended.
func (u *usage) count(now time.Time, offers []offer, services []lvs.ServiceState) {
	type sum struct {
		packets      uint64
		open, closed int
	}

	sums := map[netip.Addr]sum{} // a firewall mark may stand for any VIP, and counts under the zero address
	for i := range services {
		var vip netip.Addr
		if services[i].Mark == 0 {
			vip = services[i].Addr.Addr()
		}

		s := sums[vip]
		s.packets += services[i].Stats.InPkts

		for _, d := range services[i].Destinations {
			s.open += int(d.ActiveConns)
			s.closed += int(d.InactConns)
		}

		sums[vip] = s
	}

	vips := map[netip.Addr]*arrivals{}
	trails := map[offer]*trail{}
	for _, o := range offers {
		s := sums[o.vip]
		a := cmp.Or(vips[o.vip], u.vips[o.vip])
		if packets := s.packets + sums[netip.Addr{}].packets; a == nil || a.packets != packets {
			a = &arrivals{packets: packets, last: now, entries: s.open + s.closed}
		}

		a.openedOthers = s.open + s.closed - a.entries
		if now.Sub(a.last) > closedTime {
			a.openedOthers = max(a.openedOthers, s.closed)
		}

		vips[o.vip] = a
		trails[o] = cmp.Or(u.trails[o], &trail{at: now})
	}

	u.vips = vips
	u.trails = trails
}

func (u *usage) quiet(now time.Time, vip netip.Addr) bool {
	return now.Sub(u.vips[vip].last) >= quietTime
}

// due returns the offers to trace: when a VIP's packets pause, after a failure, and as a routine.
// The longest due come first.
func (u *usage) due(now time.Time) []offer {
	due := slices.DeleteFunc(slices.Collect(maps.Keys(u.trails)), func(o offer) bool {
		t := u.trails[o]
		until := u.vips[o.vip].last.Add(quietTime)
		if !t.arrived { // the router may have withheld its error
			until = until.Add(doubtTime)
		}

		paused := u.quiet(now, o.vip) && t.at.Before(until)
		suspect := t.failures != 0 && !t.acquitted
		return !paused && !suspect && now.Sub(t.at) < routineInterval
	})

	slices.SortFunc(due, func(a, b offer) int { return u.trails[a].at.Compare(u.trails[b].at) })
	return due[:min(len(due), mostTraces)]
}

// note records the trace of a VIP's offer.
func (u *usage) note(now time.Time, o offer, r traced, s site) {
	t := u.trails[o]
	t.note(now, r, s)

	if t.failures > 0 && !t.missed {
		t.acquitted = u.vips[o.vip].last.Sub(t.since) >= quietTime
	}
}

// note records a trace. One that vanishes proves nothing beside other directors: the router may have sent it to one of
// them.
func (t *trail) note(now time.Time, r traced, s site) {
	var sign status.RouteSign
	switch {
	case r.Unreachable:
		sign = status.SignUnreachable
	case r.ExpiredAt.IsValid() && !s.standby:
		sign = status.SignElsewhere
	case !r.Arrived && r.hairpins && s.alone:
		sign = status.SignVanished
	}

	if sign == "" && !r.Arrived && t.failures > 0 && !t.missed { // routers limit the rate of their errors
		t.at = now
		t.missed = true
		return
	}

	if sign == "" {
		*t = trail{at: now, arrived: r.Arrived}
		return
	}

	*t = trail{at: now, sign: sign, failures: t.failures + 1, since: cmp.Or(t.since, now)}
}

// unused returns the routes that the evidence speaks against. While packets come, or after an
// acquittal, a router's failed traces count only if another router's arrive.
func (u *usage) unused(now time.Time, s site) (found []status.UnusedRoute) {
	arrives := map[netip.Addr]bool{}
	mayHaveRoute := map[netip.Addr]bool{}
	blamed := map[netip.Addr]bool{}

	for o, t := range u.trails {
		arrives[o.vip] = arrives[o.vip] || t.arrived
		mayHaveRoute[o.vip] = mayHaveRoute[o.vip] || t.failures < confirmed || t.sign != status.SignUnreachable
	}

	for o, t := range u.trails {
		if t.failures < confirmed {
			continue
		}

		if arrives[o.vip] || u.quiet(now, o.vip) && !t.acquitted {
			blamed[o.vip] = true
			found = append(found, status.UnusedRoute{
				VIP:     o.vip,
				Router:  o.router,
				Sign:    t.sign,
				Since:   t.since,
				Nowhere: !mayHaveRoute[o.vip],
			})
		}
	}

	for vip, a := range u.vips {
		if !blamed[vip] &&
			!s.standby &&
			s.peers > 0 &&
			a.openedOthers >= shareOfEach*(s.peers+1) &&
			now.Sub(a.last) >= 2*quietTime {
			found = append(found, status.UnusedRoute{VIP: vip, Sign: status.SignBypassed, Since: a.last})
		}
	}

	slices.SortFunc(found, func(a, b status.UnusedRoute) int {
		return cmp.Or(a.VIP.Compare(b.VIP), a.Router.Compare(b.Router))
	})
	return found
}
