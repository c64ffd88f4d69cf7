package anycast

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/bgp"
)

// maxSyncWait is how long a director waits for the others' connections. Then it serves without
// them: if sync is broken on all directors, none would ever announce.
const maxSyncWait = time.Minute

const (
	reasonDrained   = "this director is drained"
	reasonNoSession = "no BGP session is up"
	reasonNoFamily  = "no session that is up carries its address family"
	reasonNoQuorum  = "none of its virtual servers has a quorum here"
)

// reconcile gives each session the routes that this director can serve, and publishes the result.
// The caller holds p.mu.
func (p *Part) reconcile() {
	if p.config == nil {
		p.routes = nil
		p.vips = syncGate{}
		p.published.Store(nil)
		return
	}

	path := p.readDataPath()
	obstacles := p.obstacles(path)

	// A router ends a graceful restart with the first routes that it gets, so those must be complete before we connect.
	graceful := p.config.GracefulRestart > 0
	p.followNeighbors(!graceful || p.vips.joined || p.drain != nil)

	serves := len(obstacles) < len(p.config.VIPs)
	unjoined := reasonNoSession
	if serves && (graceful || p.anyNeighbor(func(n *neighbor) bool { return n.Up })) {
		unjoined = p.awaitSync(&p.vips)
	} else {
		p.vips = syncGate{}
	}

	if !p.vips.joined {
		for _, vip := range p.config.VIPs {
			obstacles[vip.Addr] = cmp.Or(obstacles[vip.Addr], unjoined)
		}
	}

	lastResorts := p.giveWay(obstacles, path.Outages, unjoined)
	sent := map[netip.Addr]bool{}
	p.followLocal(p.fault(path))
	p.requireLocal(obstacles, lastResorts)

	for _, n := range p.neighbors {
		p.announce(n, obstacles, lastResorts, sent)
	}

	p.publish(obstacles, lastResorts, sent)
}

// A syncGate holds routes back until this director has the others' connections. Once it has joined,
// sync is no reason to leave: a peer that starts is ahead of us for a moment.
type syncGate struct {
	joined  bool
	waiting time.Time // since when
}

// awaitSync opens a gate, or returns why not.
func (p *Part) awaitSync(g *syncGate) (reason string) {
	if g.joined {
		return ""
	}

	g.waiting = cmp.Or(g.waiting, time.Now())
	if err := p.options.Sync.Synced(); err != nil && time.Since(g.waiting) < maxSyncWait {
		return err.Error()
	} else if err != nil {
		p.host.Log.Warn("announcing without the other directors' connections: some may break", "error", err)
	}

	g.joined = true
	return ""
}

// attractsClients reports whether a router has one of our VIPs.
func (p *Part) attractsClients() bool {
	return slices.ContainsFunc(p.config.VIPs, func(vip bgpconf.AnnouncedVIP) bool {
		return p.routes[vip.Addr].Announced
	})
}

// attributes returns the BGP attributes of a route that a neighbor gets.
func (p *Part) attributes(n *neighbor, to netip.Addr, lastResort bool) bgp.Attributes {
	a := bgp.Attributes{
		NextHop:     n.config.NextHop6,
		Communities: p.config.Communities,
		MED:         p.config.MED,
		LastResort:  lastResort,
	}

	if to.Is4() {
		a.NextHop = n.config.NextHop4
	}

	return a
}

// announce sends a session the routes without an obstacle, and adds the VIPs that reach the router to sent.
func (p *Part) announce(n *neighbor, obstacles, lastResorts map[netip.Addr]string, sent map[netip.Addr]bool) {
	n.Routes = 0
	if n.session == nil {
		return
	}

	routes := p.localRoutes(n)
	for _, vip := range p.config.VIPs {
		if obstacles[vip.Addr] == "" && n.config.Carries(vip.Addr) {
			routes[vip.Addr] = p.attributes(n, vip.Addr, lastResorts[vip.Addr] != "")
		}
	}

	if err := n.session.Announce(routes); err != nil { // the router must not keep a route that we can't withdraw
		p.reset(n, err.Error())
		n.openAt = time.Now().Add(reopenDelay)
	}

	for to := range routes {
		if n.takes(to) {
			n.Routes++
		}
	}

	for _, vip := range p.config.VIPs {
		if obstacles[vip.Addr] == "" && n.takes(vip.Addr) {
			sent[vip.Addr] = true
		}
	}
}

// publish builds the status, and emits an event for each route that has come or gone.
func (p *Part) publish(obstacles, lastResorts map[netip.Addr]string, sent map[netip.Addr]bool) {
	s := &status.BGP{AS: p.config.AS, GracefulRestart: p.config.GracefulRestart > 0, Drain: p.drain}
	s.Neighbors = []status.BGPNeighbor{}
	s.Routes = []status.BGPRoute{}

	for i := range p.config.Neighbors {
		s.Neighbors = append(s.Neighbors, p.neighbors[p.config.Neighbors[i].Addr.Addr()].BGPNeighbor)
	}

	unsent := reasonNoSession
	if p.anyNeighbor(func(n *neighbor) bool { return n.Up }) {
		unsent = reasonNoFamily
	}

	routes := make(map[netip.Addr]status.BGPRoute, len(p.config.VIPs))
	for _, vip := range p.config.VIPs {
		was := p.routes[vip.Addr]
		r := status.BGPRoute{
			VIP:       vip.Addr,
			Announced: sent[vip.Addr],
			Since:     cmp.Or(was.Since, time.Now()),
			Falls:     was.Falls,
		}

		r.Reason = lastResorts[vip.Addr]
		if r.Announced {
			r.LastResort = r.Reason != ""
		} else {
			r.Reason = cmp.Or(obstacles[vip.Addr], r.Reason, unsent)
		}

		if was.Announced && !r.Announced {
			r.Falls++
		}

		if r.Announced != was.Announced || r.LastResort != was.LastResort {
			r.Since = time.Now()
			p.host.Emit(routeEvent(&r))
		}

		routes[vip.Addr] = r
		s.Routes = append(s.Routes, r)
	}

	p.routes = routes
	p.describeLocal(s, unsent)
	p.options.Sync.SetWithdrawn(len(sent) < len(routes) || len(lastResorts) > 0)
	p.published.Store(s)
}

func routeEvent(r *status.BGPRoute) status.Event {
	e := status.Event{
		Kind:     status.KindRoute,
		State:    "UP",
		Instance: r.VIP.String(),
		Message:  fmt.Sprintf("VIP %s is announced", r.VIP),
	}

	if !r.Announced {
		e.State = "DOWN"
		e.Message = fmt.Sprintf("VIP %s is withdrawn", r.VIP)
		e.Reason = r.Reason
		e.Level = slog.LevelWarn
	}

	if r.LastResort {
		e.State = "DOWN"
		e.Message = fmt.Sprintf("VIP %s is announced only as a last resort", r.VIP)
		e.Reason = r.Reason
		e.Level = slog.LevelWarn
	}

	if r.Reason == reasonDrained {
		e.State = "STOP"
		e.Level = slog.LevelInfo
	}

	return e
}
