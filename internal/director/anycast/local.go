package anycast

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/bgp"
)

const (
	reasonLastConnections = "until its last connection ends"
	reasonShared          = "%s announces it too"
	reasonUnrouted        = "no router uses the route to the local address %s: let it pass their filters"
)

// localState is the state of the routes to FULLNAT's local addresses. The servers reply to the
// director that has opened a connection, so a route must outlast its connections: through a drain,
// an outage of the pools, and a reload that removes the address.
type localState struct {
	used   bool                        // an announced virtual server uses FULLNAT
	byVIP  map[netip.Addr][]netip.Addr // the local addresses in the file
	listed map[netip.Addr]bool         // the same
	gate   syncGate                    // after a reboot, only the peers know our connections
	routes map[netip.Addr]localRoute   // the listed addresses, and removed ones with connections

	counts    map[netip.Addr]int           // of the open connections; nil: not known
	countFrom time.Time                    // an earlier count may miss a connection
	scanAt    time.Time                    // when the table may be read again
	scanning  bool                         // it is being read
	peers     map[netipx.IPRange]time.Time // the others' addresses, and when they were last announced
}

type localRoute struct {
	offered    bool
	reason     string // why not, or for how long
	sharedWith netip.Addr
}

// recount discards the counts, because new connections may come for as long as delay.
func (l *localState) recount(delay time.Duration) {
	l.counts = nil
	l.countFrom = time.Now().Add(delay)
}

// setLocal applies a configuration.
func (p *Part) setLocal(c *config.Config) {
	l := &p.local
	listed := map[netip.Addr]bool{}

	if p.config == nil {
		*l = localState{scanning: l.scanning}
		p.options.Sync.SetLocal(nil)
		p.options.KeepLocal(nil)
		return
	}

	l.used = c.AnnouncesFullNAT()
	l.byVIP = p.config.LocalByVIP(c)
	for _, addrs := range l.byVIP {
		for _, a := range addrs {
			listed[a] = true
		}
	}

	if !maps.Equal(listed, l.listed) {
		l.recount(p.config.WithdrawDelay)
	}

	l.listed = listed
}

// followLocal decides which local addresses the routers get, and tells the peers. fault is the result of Part.fault.
func (p *Part) followLocal(fault string) {
	l := &p.local
	if !l.used && len(l.routes) == 0 {
		return
	}

	if fault != "" {
		l.gate = syncGate{}
	} else {
		fault = p.awaitSync(&l.gate)
	}

	if fault != "" {
		l.recount(0)
	}

	peers := p.options.Sync.PeersLocal()
	routes := map[netip.Addr]localRoute{}
	var offered netipx.IPSetBuilder
	for _, a := range slices.AppendSeq(slices.Collect(maps.Keys(l.listed)), maps.Keys(l.routes)) {
		r := l.routeOf(a, ownerOf(a, peers), fault, p.drain != nil)
		if r.offered {
			offered.Add(a)
		}
		if r.offered || l.listed[a] {
			routes[a] = r
		}
	}

	l.routes = routes
	set, _ := offered.IPSet() // the addresses are valid
	p.options.Sync.SetLocal(set.Ranges())
	p.options.KeepLocal(l.removed())
	p.scan(peers)
}

// removed returns the addresses that are no longer in the file, but still have a route.
func (l *localState) removed() (addrs []netip.Addr) {
	for a := range l.routes {
		if !l.listed[a] {
			addrs = append(addrs, a)
		}
	}
	return addrs
}

// routeOf decides about one address, which the director at peer announces if that is valid. The one
// who came first keeps it.
func (l *localState) routeOf(a, peer netip.Addr, fault string, drained bool) localRoute {
	switch {
	case fault != "":
		return localRoute{reason: fault}
	case peer.IsValid():
		return localRoute{l.routes[a].offered && l.listed[a] && !drained, fmt.Sprintf(reasonShared, peer), peer}
	case l.listed[a] && !drained:
		return localRoute{offered: true}
	case l.counts == nil || l.counts[a] > 0:
		return localRoute{offered: true, reason: reasonLastConnections}
	}

	return localRoute{reason: reasonDrained}
}

// ownerOf returns the lowest address of a director that announces a, or the zero value.
func ownerOf(a netip.Addr, peers map[netipx.IPRange]netip.Addr) (owner netip.Addr) {
	for r, peer := range peers {
		if r.Contains(a) && (!owner.IsValid() || peer.Less(owner)) {
			owner = peer
		}
	}
	return owner
}

// requireLocal withdraws the VIPs whose new connections would get no replies. An address of a family that no neighbor
// carries has another route.
func (p *Part) requireLocal(obstacles, lastResorts map[netip.Addr]string) {
	for vip, addrs := range p.local.byVIP {
		if obstacles[vip] != "" || !p.reachesRouter(vip) {
			continue
		}

		for _, a := range addrs {
			if r := p.local.routes[a]; !r.offered || p.config.Carries(a) && !p.reachesRouter(a) {
				obstacles[vip] = fmt.Sprintf("local address %s: %s", a, cmp.Or(r.reason, reasonNoFamily))
				delete(lastResorts, vip)
				break
			}
		}
	}
}

func (p *Part) reachesRouter(a netip.Addr) bool {
	for _, n := range p.neighbors {
		if n.takes(a) {
			return true
		}
	}
	return false
}

// localRoutes returns the routes to local addresses that a neighbor gets.
func (p *Part) localRoutes(n *neighbor) map[netip.Addr]bgp.Attributes {
	routes := map[netip.Addr]bgp.Attributes{}
	for a, r := range p.local.routes {
		if r.offered && n.config.Carries(a) {
			routes[a] = p.attributes(n, a, false)
		}
	}

	return routes
}

// describeLocal adds the local addresses and the progress of a drain to s. unsent says why no
// router has an offered route.
func (p *Part) describeLocal(s *status.BGP, unsent string) {
	l := &p.local
	for _, a := range slices.SortedFunc(maps.Keys(l.routes), netip.Addr.Compare) {
		r := l.routes[a]
		if r.offered && !p.reachesRouter(a) {
			r.offered = false
			r.reason = unsent
		}

		s.Local = append(s.Local, status.BGPLocal{
			Address:    a,
			Announced:  r.offered,
			Reason:     r.reason,
			SharedWith: r.sharedWith,
		})
	}

	s.Draining = p.drain != nil && (l.used || len(l.routes) > 0)
	if !s.Draining || l.counts == nil {
		return
	}

	left := 0
	for a, n := range l.counts {
		if !l.routes[a].sharedWith.IsValid() { // else the replies go to the peer
			left += n
		}
	}

	s.Draining = left > 0
	s.Left = &left
}
