package doctor

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// A network sends probes. A probe.Session is one.
type network interface {
	Resolve(context.Context, []probe.Query) map[probe.Query][]probe.MAC
	Knock(context.Context, []probe.SYN) map[probe.SYN]probe.Answer
	Port() uint16
	Close() error
}

// A result holds the answers to one server's probes.
type result struct {
	at time.Time // zero if it was never probed
	answers
}

type answers struct {
	absent bool // it does not answer our ARP or NDP
	// cutOff means that it is up, and sends us no IP packet. With rp_filter it then answers only a stranger's ARP.
	cutOff bool
	direct probe.Outcome // of a SYN to its own address
	// forwarded is the outcome of a SYN like a client's. For DR and TUN it goes to the VIP. For NAT it comes from the
	// VIP, if that is on another network, so that the reply takes the server's default route.
	forwarded probe.Outcome
	// viaDirector means that with DR its reply to another network has come to this host.
	viaDirector bool
}

func answered(o probe.Outcome) bool { return o == probe.Accepted || o == probe.Refused }

// passed reports whether a server has answered its probes as a working one does.
func (s *server) passed() bool {
	o := cmp.Or(s.probed.forwarded, s.probed.direct)
	return o == probe.Accepted || o == probe.Refused && !s.hasTCPPort()
}

// hasTCPPort reports whether a program must accept the probe. For other services a reset shows that the address works.
func (s *server) hasTCPPort() bool { return s.protocol == lvs.TCP && s.vip.Port() != 0 }

// rejectionMemory is how long a server's silence counts as another rejection of its tunnel. Linux sends a host
// about one ICMP error a second (icmp_ratelimit), and clients' packets leave few of them for the probes.
const rejectionMemory = time.Minute

// withoutRejection returns the answers as they are when the server has no ICMP error left to send.
func (a answers) withoutRejection() answers {
	if a.forwarded == probe.NoTunnel {
		a.forwarded = probe.Silent
	}
	return a
}

// record adds the result of a server's probes to its history.
func (s *server) record(r result) {
	same := s.probed.withoutRejection() == r.withoutRejection() && s.failures > 0

	if r.forwarded == probe.NoTunnel {
		s.rejectedAt = r.at
	} else if same && r.at.Sub(s.rejectedAt) < rejectionMemory {
		r.answers = s.probed.answers
	}

	s.probed = r

	switch {
	case s.passed():
		if s.failures > 0 {
			s.since = r.at
			s.joined = r.at
		}

		s.failures = 0
		s.everPassed = true
		s.clientsFail = false

	case same:
		s.failures++
		s.since = r.at

	default:
		s.failures = 1
		s.failing = r.at
		s.since = r.at
	}
}

// sender returns an address of the host from which to probe on a device, or the zero value. It avoids VIPs, which the
// servers have too.
func (f *Facts) sender(device string, preferred, like netip.Addr) netip.Addr {
	usable := func(a netip.Addr) bool {
		_, isVIP := f.vips[a]
		return a.IsValid() && a.Is4() == like.Is4() && !isVIP && !a.IsLinkLocalUnicast()
	}
	if usable(preferred) {
		return preferred
	}

	for _, a := range f.Host.Addresses {
		if a.Interface == device && usable(a.Prefix.Addr()) {
			return a.Prefix.Addr()
		}
	}

	return netip.Addr{}
}

// nextHopQuery returns the query for the MAC to which a server's packets go. It reports false if we can't probe it.
func (f *Facts) nextHopQuery(s *server) (probe.Query, bool) {
	r, found := f.Host.routes[s.to.Addr()]
	q := probe.Query{Link: f.Host.links[r.device].Link, Target: cmp.Or(r.gateway, s.to.Addr())}
	q.Sender = f.sender(r.device, r.source, q.Target)
	canResolve := f.Host.links[r.device].arp || q.Link.MAC == probe.MAC{}
	return q, found && q.Sender.IsValid() && f.remote(s) && !f.behindRouter(s) && canResolve
}

// resolveServers returns the next hop of each server that has one, and starts each result.
func (f *Facts) resolveServers(ctx context.Context, n network, results map[*server]*result) map[*server]probe.MAC {
	hops := map[*server]probe.MAC{}
	queryOf := map[*server]probe.Query{}
	var queries, again []probe.Query
	for s := range results {
		if q, ok := f.nextHopQuery(s); ok && q.Link.MAC == (probe.MAC{}) {
			hops[s] = probe.MAC{}
		} else if ok {
			queryOf[s] = q
			queries = append(queries, q)
		}
	}

	owners := n.Resolve(ctx, queries)
	asStranger := func(q probe.Query) probe.Query {
		return probe.Query{Link: q.Link, Sender: probe.Stranger, Target: q.Target}
	}
	for s, q := range queryOf {
		if len(owners[q]) == 0 && !s.forwarding.Translates() && q.Target == s.to.Addr() && q.Target.Is4() {
			again = append(again, q, asStranger(q)) // both, because the server may be starting up
		}
	}

	second := n.Resolve(ctx, again)
	for s, q := range queryOf {
		_, sent := owners[q]
		macs := slices.Concat(owners[q], second[q])
		if len(macs) == 0 {
			results[s].absent = sent
			results[s].cutOff = len(second[asStranger(q)]) > 0
			continue
		}

		hops[s] = macs[0]
		if q.Target == s.to.Addr() {
			f.macs[q.Target] = macs[0]
		}
	}

	return hops
}

// syns returns a server's two probes. The zero value stands for one that is impossible.
func (f *Facts) syns(s *server, hop probe.MAC) (direct, forwarded probe.SYN) {
	withPort := func(a netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(a.Addr(), cmp.Or(a.Port(), 80)) }
	r := f.Host.routes[s.to.Addr()]
	vip := s.vip.Addr()

	direct = probe.SYN{
		Link:    f.Host.links[r.device].Index,
		NextHop: hop,
		From:    f.sender(r.device, r.source, s.to.Addr()),
		To:      withPort(s.to),
	}

	forwarded = direct
	switch s.forwarding {
	case lvs.Masquerade:
		forwarded.From = vip
		if !f.twoNetworks(s) {
			forwarded.From = netip.Addr{}
		}

	case lvs.FullNAT: // clients come from the director too, so the direct probe is like theirs
		forwarded.From = netip.Addr{}

	case lvs.Tunnel:
		forwarded.Tunnel = probe.Tunnel{
			From:  direct.From,
			To:    s.to.Addr(),
			Type:  s.dest.TunnelType,
			Port:  s.dest.TunnelPort,
			Flags: s.dest.TunnelFlags,
		}

		fallthrough

	default:
		forwarded.From = f.sender(r.device, r.source, vip)
		forwarded.To = withPort(s.vip)
		forwarded.ToVIP = true
	}

	if !direct.From.IsValid() {
		return probe.SYN{}, probe.SYN{}
	}
	if !forwarded.From.IsValid() {
		return direct, probe.SYN{}
	}

	return direct, forwarded
}

// twoNetworks reports whether the host has a server's VIP on one link, and the server on another.
func (f *Facts) twoNetworks(s *server) bool {
	vip := s.vip.Addr()
	r := f.Host.routes[s.to.Addr()]
	front := f.frontOf(vip)

	return front != "" &&
		front != r.device &&
		f.Host.Holds(vip) &&
		!r.gateway.IsValid() &&
		vip.Is4() == s.to.Addr().Is4()
}

// mayHaveWideMask reports whether a server's failing checks could be due to a VIP on lo that covers the director too.
func (f *Facts) mayHaveWideMask(s *server) bool {
	holdsIPv4VIP := !s.forwarding.Translates() && s.to.Addr().Is4()
	unhealthy := s.failsCheck() || s.down()
	return holdsIPv4VIP && unhealthy && f.Host.networkOf(s.to.Addr()).Prefix.Contains(s.vip.Addr())
}

// mayReplyViaDirector reports whether a DR server's clients could hang because this host is its gateway. IPv4 drops
// packets that come from one of the host's own addresses.
func (f *Facts) mayReplyViaDirector(s *server) bool {
	vip := s.vip.Addr()
	if s.forwarding != lvs.DirectRoute || !vip.Is4() || !f.Host.Holds(vip) {
		return false
	}

	stuck := f.stuck(s)
	return len(stuck) > 0 && (!f.watched || s.looksReal(stuck)) && !acceptsLocal(f.Host.routes[s.to.Addr()].device)
}

// acceptsLocal reports whether an interface takes packets from the host's own addresses.
func acceptsLocal(device string) bool {
	return slices.ContainsFunc([]string{"all", device}, func(name string) bool {
		value, _ := sysctl.Get("net/ipv4/conf/" + name + "/accept_local") // the default is off
		return value == "1"
	})
}

// probeServers probes servers, and records the results.
func (f *Facts) probeServers(ctx context.Context, n network, servers []*server) {
	results := map[*server]*result{}
	for _, s := range servers {
		results[s] = &result{at: time.Now()}
	}

	type probes struct{ direct, forwarded, ping, fromAfar probe.SYN }
	sent := map[*server]probes{}
	var all []probe.SYN
	for s, hop := range f.resolveServers(ctx, n, results) {
		var p probes
		p.direct, p.forwarded = f.syns(s, hop)
		if f.mayHaveWideMask(s) && p.direct.From.IsValid() {
			p.ping = p.direct
			p.ping.Ping = true
		} else if !s.serving() {
			continue
		}

		if f.mayReplyViaDirector(s) && p.forwarded.From.IsValid() {
			p.fromAfar = p.forwarded
			p.fromAfar.From = probe.Stranger
		}

		sent[s] = p
		all = append(all, p.direct, p.forwarded, p.ping, p.fromAfar)
	}

	got := n.Knock(ctx, slices.DeleteFunc(all, func(p probe.SYN) bool { return p == probe.SYN{} }))
	if f.uses(lvs.Tunnel) {
		f.readIncidents()
	}

	for s, p := range sent {
		r := results[s]
		r.direct = got[p.direct].Outcome
		r.forwarded = f.outcome(s, p.forwarded, got[p.forwarded], n.Port())
		r.viaDirector = got[p.fromAfar].Outcome == probe.Accepted
		r.cutOff = got[p.ping].Outcome == probe.Silent && r.direct == probe.Silent && r.forwarded == probe.Silent
	}

	for s, r := range results {
		if ctx.Err() == nil {
			s.record(*r)
		}
	}
}

// outcome interprets the answer to a server's forwarded SYN, which was sent from port.
func (f *Facts) outcome(s *server, sent probe.SYN, a probe.Answer, port uint16) probe.Outcome {
	switch {
	case a.Outcome == probe.Silent && s.forwarding == lvs.Tunnel:
		// Drover's data path takes ICMP errors about its tunnels before any socket, but records them.
		if slices.ContainsFunc(f.incidents, func(i Incident) bool {
			return i.Counter == "tunnel_error" && i.From == netip.AddrPortFrom(sent.From, port) && i.To == sent.To
		}) {
			return probe.NoTunnel
		}
	case !answered(a.Outcome):
	case s.forwarding == lvs.Masquerade && a.Link != sent.Link:
		if slices.Contains([]uint8{64, 128, 255}, a.Hops) { // no router: the server is on the VIP's network too
			return probe.NotSent
		}
		return probe.Silent
	case s.forwarding == lvs.DirectRoute && a.From != sent.NextHop:
		// A server that lacks the VIP and forwards IP returns the SYN to the director, which picks another server.
		if slices.ContainsFunc(*s.siblings, func(other *server) bool { return f.macs[other.to.Addr()] == a.From }) {
			return probe.Silent
		}
	}

	return a.Outcome
}
