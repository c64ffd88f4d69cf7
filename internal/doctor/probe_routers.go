package doctor

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// quietTime is how long a VIP must have got no packet before its router is probed.
const quietTime = 3 * time.Second

// A delivery is what probes have shown of the default gateway: whether it sends a VIP's packets here.
type delivery struct {
	mac        probe.MAC
	probedAt   time.Time
	packetAt   time.Time // the last packet for one of the VIP's services
	failing    time.Time // the first of the failures
	failures   int       // consecutive
	silent     bool      // it answers no ARP or NDP
	divertsTo  probe.MAC // the machine that has answered the last echo request for the VIP; zero if none has
	everPassed bool
	acquitted  bool // packets have come while the probes failed, so it treats those differently
	stopped    bool // a service's traffic has stopped
}

func routerKey(vip netip.Addr) string { return "router " + vip.String() }

// deliveries returns an entry for each VIP that this director announces by ARP or NDP. It reuses and updates the
// entries of the last poll.
func (f *Facts) deliveries(before map[netip.Addr]*delivery) map[netip.Addr]*delivery {
	all := map[netip.Addr]*delivery{}
	for _, s := range f.servers {
		vip := s.vip.Addr()
		if s.service == nil || f.vips[vip].standby || !f.Host.defaultRoute(vip).gateway.IsValid() {
			continue
		}

		d := all[vip]
		if d == nil {
			if f.Host.announces(vip) != f.Host.defaultRoute(vip).device || f.bgp() != nil {
				continue
			}

			d = before[vip]
			if d == nil {
				d = &delivery{acquitted: slices.Contains(f.Acquitted, routerKey(vip))}
			}

			all[vip] = d
			d.stopped = false
		}

		if a := f.arrivals[s.service.ServiceKey.String()]; a != nil && !a.steady.IsZero() {
			d.packetAt = later(d.packetAt, f.lastArrival(s, a, d))
			d.stopped = d.stopped || a.stopped(f.At)
		} else if !f.watched {
			handshakesArrive := s.service.Stats.Rate.InPPS > 0 && s.halfOpen() > 0
			if handshakesArrive || f.At.Sub(s.history.servedAt) < quietTime {
				d.packetAt = f.At
			}
		}

		packetsDespiteFailure := d.failures > 0 && d.packetAt.Sub(d.failing) > quietTime
		d.acquitted = d.acquitted || packetsDespiteFailure && !d.everPassed
	}

	return all
}

// lastArrival returns when a service last got a client's packet. A NAT server's own packet refreshes a client's entry, and the
// packets of client_check then look like the client's. So only a sampled handshake clears a router that has begun to fail.
func (f *Facts) lastArrival(s *server, a *arrivals, d *delivery) time.Time {
	mayBeChecks := len(f.Senders) > 0 && s.dest.Forwarding.Translates()
	beganToFail := d.everPassed && d.failures > 0
	if mayBeChecks && beganToFail && !a.openedAt.IsZero() {
		return a.openedAt
	}

	return a.last
}

// quietVIPs returns the VIPs in f.routers that have got no packet lately.
func (f *Facts) quietVIPs() []netip.Addr {
	return slices.DeleteFunc(slices.SortedFunc(maps.Keys(f.routers), netip.Addr.Compare), func(vip netip.Addr) bool {
		return f.At.Sub(f.routers[vip].packetAt) < quietTime
	})
}

// dueRouters returns the VIPs whose router a Watch should probe: at first, when their packets pause, and after a
// failure. A routine probe waits for the probes of the servers, which open the same sockets.
func dueRouters(f *Facts, withServers bool) (due []netip.Addr) {
	for vip, d := range f.routers {
		quiet := f.At.Sub(d.packetAt) >= quietTime
		switch {
		case d.probedAt.IsZero(), d.failures == 1:
		case d.failures > 0 && !d.acquitted && sleep.Elapsed(d.probedAt, f.At, suspectInterval):
		case quiet && d.packetAt.Add(quietTime).After(d.probedAt):
		case quiet && withServers && sleep.Elapsed(d.probedAt, f.At, routineInterval):
		default:
			continue
		}

		due = append(due, vip)
	}

	return due[:min(len(due), probesPerPoll)]
}

// probeRouters sends the default gateway an echo request for each VIP, which must come back. Another for the host's own
// address shows whether that router sends anything back over the same link.
func (f *Facts) probeRouters(ctx context.Context, n network, vips []netip.Addr) {
	queries := map[netip.Addr]probe.Query{}
	for _, vip := range vips {
		r := f.Host.defaultRoute(vip)
		f.routers[vip].probedAt = f.At
		if q := (probe.Query{Link: f.Host.links[r.device].Link, Sender: f.sender(r.device, r.source, vip), Target: r.gateway}); q.Sender.IsValid() {
			queries[vip] = q
		}
	}

	owners := n.Resolve(ctx, slices.Collect(maps.Values(queries)))
	echo := func(q probe.Query, from, to netip.Addr) probe.SYN {
		return probe.SYN{
			Link:    q.Link.Index,
			NextHop: owners[q][0],
			From:    from,
			To:      netip.AddrPortFrom(to, 0),
			Ping:    true,
			Returns: true,
		}
	}

	var echoes []probe.SYN
	for vip, q := range queries {
		if len(owners[q]) > 0 {
			f.routers[vip].mac = owners[q][0]
			echoes = append(echoes, echo(q, q.Sender, vip), echo(q, vip, q.Sender))
		}
	}

	got := n.Knock(ctx, echoes)
	for vip, q := range queries {
		macs, sent := owners[q]
		switch d := f.routers[vip]; {
		case !sent, ctx.Err() != nil:
		case len(macs) == 0:
			d.fail(f.At, true)
		case got[echo(q, q.Sender, vip)].Outcome == probe.Diverted:
			d.fail(f.At, false)
			d.divertsTo = got[echo(q, q.Sender, vip)].From
		case got[echo(q, q.Sender, vip)].Outcome == probe.Accepted:
			d.failures = 0
			d.everPassed = true
			d.acquitted = false
		case d.everPassed, got[echo(q, vip, q.Sender)].Outcome == probe.Accepted:
			d.fail(f.At, false)
		default:
			d.failures = 0
		}
	}
}

func (d *delivery) fail(now time.Time, silent bool) {
	d.failures++
	if d.failures == 1 {
		d.failing = now
	}
	d.silent = silent
	d.divertsTo = probe.MAC{}
}

// checkRouters finds the VIPs that get no packets while their router fails its probes.
func checkRouters(f *Facts) (problems []status.Problem) {
	for _, vip := range f.quietVIPs() {
		d := f.routers[vip]
		unconfirmed := d.failures == 0 || d.failures == 1 && f.watched
		if unconfirmed || d.acquitted || d.packetAt.Sub(d.failing) > quietTime {
			continue
		}

		values := status.Values{"vip": vip.String(), "interface": f.Host.defaultRoute(vip).device}
		f.routerValues(vip, values)

		values["machine"] = values["router"]
		if !d.stopped && (!d.everPassed || f.At.Sub(d.packetAt) >= clientsRemembered) {
			values[problem.Tentative] = "true"
		}

		code := problem.RouterWithholds
		if d.silent {
			code = problem.GatewaySilent
		} else if s := f.serverWith(vip, d.divertsTo); s != nil { // it serves the clients alone
			code = problem.RouterDiverts
			values["server"] = f.serverName(s.to.Addr())
			values["mac"] = d.divertsTo.String()
		}

		problems = append(problems, f.describe(code, values))
	}

	return problems
}

// stillArrives reports whether a VIP has had clients lately, and nothing shows that they go elsewhere.
func (f *Facts) stillArrives(vip netip.Addr) bool {
	d := f.routers[vip]
	return d != nil && d.failures == 0 && !d.stopped && f.At.Sub(d.packetAt) < clientsRemembered
}
