package anycast

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// localUsage collects the evidence that no router uses the route to a local address, so that its connections get no
// replies.
//
// Failed traces are not enough, because the servers may have another way to the director. They count if a service's
// new connections go unanswered too, or if the traces of its other local addresses arrive.
type localUsage struct {
	trails  map[offer]*trail // an offer's vip is the local address
	replies map[lvs.ServiceKey]replies
}

// replies is what a service's counters have shown.
type replies struct {
	connections, packets uint64
	missingSince         time.Time // the first poll with a new connection after the last reply; zero if there is none
}

// count notes the current offers and the services' counters. It forgets the offers that have ended.
func (u *localUsage) count(now time.Time, offers []offer, services []lvs.ServiceState) {
	trails := map[offer]*trail{}
	for _, o := range offers {
		trails[o] = cmp.Or(u.trails[o], &trail{at: now})
	}

	all := map[lvs.ServiceKey]replies{}
	for i := range services {
		s := &services[i]
		if s.Local.Len() == 0 {
			continue
		}

		is := replies{connections: s.Stats.Conns, packets: s.Stats.OutPkts}
		was, known := u.replies[s.ServiceKey]
		if known && is.packets == was.packets {
			is.missingSince = was.missingSince
			if is.connections != was.connections {
				is.missingSince = cmp.Or(was.missingSince, now)
			}
		}
		all[s.ServiceKey] = is
	}

	u.trails = trails
	u.replies = all
}

// due returns the offers to trace: when replies are missing, after a failure, and as a routine. The longest due come
// first.
func (u *localUsage) due(now time.Time) (due []offer) {
	var missingSince time.Time // the latest
	for _, r := range u.replies {
		if r.missingSince.After(missingSince) {
			missingSince = r.missingSince
		}
	}

	for o, t := range u.trails {
		if t.failures > 0 || t.at.Before(missingSince) || now.Sub(t.at) >= routineInterval {
			due = append(due, o)
		}
	}

	slices.SortFunc(due, func(a, b offer) int { return u.trails[a].at.Compare(u.trails[b].at) })
	return due[:min(len(due), mostTraces)]
}

// unrouted returns the VIPs that lose connections, each with a local address that is to blame.
func (u *localUsage) unrouted(now time.Time, services []lvs.ServiceState) map[netip.Addr]netip.Addr {
	arrives := map[netip.Addr]bool{}
	failsEverywhere := map[netip.Addr]bool{}
	for o, t := range u.trails {
		arrives[o.vip] = arrives[o.vip] || t.arrived

		fails, seen := failsEverywhere[o.vip]
		failsEverywhere[o.vip] = (fails || !seen) && t.failures >= confirmed
	}

	found := map[netip.Addr]netip.Addr{}
	for i := range services {
		s := &services[i]
		missingSince := u.replies[s.ServiceKey].missingSince
		unanswered := !missingSince.IsZero() && now.Sub(missingSince) >= quietTime

		for _, family := range fullNATFamilies(s) {
			addrs := s.Local.Of(family)
			failing := slices.IndexFunc(addrs, func(a netip.Addr) bool { return failsEverywhere[a] })
			anotherArrives := slices.ContainsFunc(addrs, func(a netip.Addr) bool { return arrives[a] })
			if failing >= 0 && (unanswered || anotherArrives) {
				found[s.Addr.Addr()] = addrs[failing]
			}
		}
	}
	return found
}

// fullNATFamilies returns the families of a service's FULLNAT servers. It uses only the local addresses of those.
func fullNATFamilies(s *lvs.ServiceState) []lvs.Family {
	families := map[lvs.Family]bool{}
	for i := range s.Destinations {
		if d := &s.Destinations[i]; d.Forwarding == lvs.FullNAT {
			families[lvs.FamilyOf(d.Addr.Addr())] = true
		}
	}

	return slices.Sorted(maps.Keys(families))
}

// localOffers returns the routes to the file's local addresses that routers were sent, unless a peer announces them
// too.
func (p *Part) localOffers() (all []offer) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for a, r := range p.local.routes {
		if !r.offered || !p.local.listed[a] || r.sharedWith.IsValid() {
			continue
		}

		for _, n := range p.neighbors {
			if n.takes(a) {
				all = append(all, offer{n.Address, a})
			}
		}
	}
	return all
}

// setUnrouted takes the result of localUsage.unrouted. The next reconcile has those VIPs give way.
func (p *Part) setUnrouted(byVIP map[netip.Addr]netip.Addr) { p.unrouted.Store(&byVIP) }
