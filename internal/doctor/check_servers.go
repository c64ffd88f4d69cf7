package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
)

// checkServers names, for each real server, why its clients' handshakes don't finish or would not.
func checkServers(f *Facts) (problems []status.Problem) {
	for _, s := range f.servers {
		if !f.remote(s) {
			continue
		}

		values := status.Values{}
		code := f.probedCause(s)
		if code == "" && s.serving() {
			code = f.steadyCause(s, values)
		} else {
			s.inferred = inference{}
		}

		if slices.Contains(needClients, code) || code == problem.ServerUnreachable && f.watched { // lc avoids it after one stuck client
			code = f.weigh(code, s, values)
		}
		if code == problem.DirectRouteLost && f.sparesClients(s) {
			values[problem.Tentative] = "true"
		}
		if code != "" {
			problems = append(problems, f.aboutServer(code, s, values))
		}
	}

	return problems
}

// sparesClients reports whether a server gets no clients, or has served the last one that a sample shows.
func (f *Facts) sparesClients(s *server) bool {
	for _, v := range slices.Backward(f.sampled[s]) {
		if v.outcome != undecided && s.serving() {
			return v.outcome == served
		}
	}
	return !s.serving()
}

// needClients are the problems that a firewall against the director, or one stuck handshake, would show too.
var needClients = []status.Code{
	problem.ServerLacksVIP, problem.ServerNotListening, problem.NATGateway, problem.TunnelSilent, problem.ServerNoReturnRoute,
	problem.DirectorIsGateway,
}

// weigh returns the code for such a problem, and makes it tentative until several clients fail. A
// TCP probe that has never passed proves nothing about a UDP service that may be one-way.
func (f *Facts) weigh(code status.Code, s *server, values status.Values) status.Code {
	if s.protocol == lvs.UDP && !s.everPassed && !slices.Contains(answeredUDP, s.vip.Port()) {
		return problem.UDPUnproven
	}

	hung := f.hung(s) && s.halfOpen() >= leastFailures
	s.clientsFail = s.clientsFail || hung || len(tallyOf(f.sampled[s]).failures) >= leastFailures
	if !s.clientsFail {
		values[problem.Tentative] = "true"
	}

	return code
}

// probedCause returns the cause that a server's probes or its route show, or "".
func (f *Facts) probedCause(s *server) status.Code {
	p := s.probed
	neverProbed := p.at.IsZero() && !f.watched
	switch {
	case p.cutOff:
		return problem.ServerVIPNetmask
	case f.behindRouter(s) && s.everPassed && (s.down() || s.serving()): // only a server on one of our links gets probes
		return problem.DirectRouteLost
	case s.down() && f.behindRouter(s): // it would fail its clients even if its checks passed
		return problem.ServerBehindRouter
	case !s.serving(), s.passed(), f.acquitted(s):
		return ""
	case f.behindRouter(s):
		return problem.ServerBehindRouter
	case f.writtenPort(s) != nil && (s.failures > 0 || neverProbed):
		return problem.PortNotTranslated
	case p.forwarded == probe.NoTunnel:
		return problem.TunnelNoEnd
	case p.absent, p.direct == probe.Silent && !answered(p.forwarded), p.direct == probe.Refused && s.hasTCPPort():
		return f.outage(s)
	case !answered(p.direct), p.forwarded == probe.NotSent:
		return ""
	case s.protocol != lvs.TCP && p.direct != probe.Refused && !s.everPassed: // a firewall may allow TCP only for a health check
		return ""
	case p.forwarded == probe.Refused:
		return problem.ServerNotListening
	case s.forwarding == lvs.Masquerade:
		return problem.NATGateway
	case s.forwarding == lvs.Tunnel:
		return problem.TunnelSilent
	}

	return problem.ServerLacksVIP
}

// outage returns the code for a server that fails at its own address too. It returns "" if that is
// for a health check to report, or if the server may merely firewall the director.
func (f *Facts) outage(s *server) status.Code {
	if s.health != nil && len(s.health.Checks) > 0 {
		passedSince := func(c status.CheckStatus) bool {
			isRecent := !f.watched || c.At.After(s.failing.Add(c.Took))
			return c.Up && c.Failures == 0 && isRecent
		}
		isDoubted := slices.ContainsFunc(s.health.Checks, func(c status.CheckStatus) bool { return !passedSince(c) })

		// A problem that clients have confirmed stays while the check retries.
		if !s.health.Alive || isDoubted && !s.clientsFail {
			return ""
		}
	}

	switch {
	case s.probed.direct == probe.Refused && s.service.Mark != 0 && s.entries == 0: // a mark may include ports that are not in use
	case s.probed.direct == probe.Refused && (!f.watched || s.dest.Stats.Conns > 0):
		return problem.ServerRefuses
	case s.probed.direct != probe.Refused && f.hung(s), s.probed.absent && !f.watched:
		return problem.ServerUnreachable
	}

	return ""
}

// acquitted reports whether clients were served while probes failed. Then the server treats the
// director differently from its clients. It stays acquitted until real clients hang, or are refused
// like the probes. If the probes used to pass, only a new connection counts, because a firewall may
// let the old ones go on.
func (f *Facts) acquitted(s *server) bool {
	const slack = 2 * time.Second
	servedDespiteProbes := !s.everPassed && s.history.servedAt.After(cmp.Or(s.failing, f.At).Add(-slack))
	openedSinceFailure := s.failures > 0 && s.openedAt.After(s.failing)
	served := servedDespiteProbes || openedSinceFailure
	if !served && !slices.Contains(f.Acquitted, s.key()) {
		return false
	}

	if s.probed.forwarded == probe.Refused { // a refused client does not repeat its SYN, so it looks like a scan
		return !f.hung(s)
	}

	return !f.hung(s) ||
		!s.looksReal(slices.Concat(s.far.stuck(f.At, s.history.servedAt), s.near.stuck(f.At, s.history.servedAt)))
}

// hung reports whether the server's latest handshakes are stuck, in numbers that don't suggest a flood.
func (f *Facts) hung(s *server) bool {
	return len(s.far.stuck(f.At, s.history.servedAt))+len(s.near.stuck(f.At, s.history.servedAt)) > 0 && !s.flooded()
}

// stuck returns the stuck handshakes of far clients that no failed probe explains.
func (f *Facts) stuck(s *server) []handshake { return s.far.stuck(f.At, s.since) }

// probedAfter reports whether the last probe was sent after one of the handshakes had begun.
func (s *server) probedAfter(handshakes []handshake) bool {
	return slices.ContainsFunc(handshakes, func(h handshake) bool { return s.probed.at.After(h.first) })
}

// An inference is a result of inferredCause.
type inference struct {
	code   status.Code
	values status.Values
}

// steadyCause is inferredCause, but keeps a cause while the server's handshakes go on failing. If only some clients
// fail, each served one would otherwise end it for a moment.
func (f *Facts) steadyCause(s *server, values status.Values) status.Code {
	if code := f.inferredCause(s, values); code != "" {
		s.inferred = inference{code, maps.Clone(values)}
		return code
	}

	t := tallyOf(f.sampled[s])
	someStuck := t.outnumbers(s.background) && t.commonest()[0].outcome == stuck
	if !f.hung(s) && !someStuck {
		s.inferred = inference{}
	}

	maps.Copy(values, s.inferred.values)
	return s.inferred.code
}

// inferredCause returns the cause of stuck handshakes at a server whose probes show nothing wrong, or "".
func (f *Facts) inferredCause(s *server, values status.Values) status.Code {
	stuck := f.stuck(s)
	if len(stuck) == 0 {
		return ""
	}

	values["count"] = strconv.Itoa(len(stuck))
	values["client"] = stuck[0].client.String()
	unanswered := slices.DeleteFunc(slices.Clone(stuck), func(h handshake) bool { return !s.unanswered(h) })
	switch nat := s.forwarding == lvs.Masquerade; {
	case s.probed.at.IsZero() && !f.probing && s.looksReal(stuck):
		return problem.HandshakesStuck
	case !s.passed():
	case s.forwarding == lvs.FullNAT:
		if f.ignoresLocal(s, unanswered) {
			values["local"] = lvs.NewLocalAddresses(s.localAddresses()...).String()
			return problem.LocalAddressUnreachable
		}
	case nat && s.probed.forwarded == probe.NotSent && s.probedAfter(unanswered): // a server answers even forged SYNs
		return problem.NATGateway
	case !nat && s.probedAfter(stuck) && s.looksReal(stuck) && (!f.watched || !s.mayBeScan(stuck)):
		if s.probed.viaDirector {
			return problem.DirectorIsGateway
		}
		return problem.ServerNoReturnRoute
	}

	return ""
}

// mayBeScan reports whether the repeated SYNs are one short burst at a service that was working, and that has had no
// other client since. A scanner repeats its SYNs once or twice; real clients keep trying, or keep coming.
func (s *server) mayBeScan(stuck []handshake) bool {
	const burst = 2500 * time.Millisecond
	stuck = slices.DeleteFunc(slices.Clone(stuck), func(h handshake) bool { return !h.repeated() })
	if len(stuck) == 0 {
		return false
	}

	first := slices.MinFunc(stuck, func(a, b handshake) int { return a.first.Compare(b.first) }).first
	last := slices.MaxFunc(stuck, func(a, b handshake) int { return a.last.Compare(b.last) }).last
	allStuck := !slices.ContainsFunc(*s.siblings, func(other *server) bool {
		return other.serving() && other.halfOpen() == 0
	})

	return !s.history.servedAt.IsZero() && allStuck && last.Sub(first) < burst
}

// looksReal reports whether stuck handshakes come from real clients. A flood does not repeat its SYNs, and the
// scheduler spreads it over all servers.
func (s *server) looksReal(stuck []handshake) bool {
	const outnumber = 20
	repeated := 0
	severalClients := false
	for _, h := range stuck {
		if h.repeated() {
			repeated++
		}
		severalClients = severalClients || h.client != stuck[0].client
	}

	siblingServes := slices.ContainsFunc(*s.siblings, func(other *server) bool {
		return other != s && other.far.servedAt.After(s.far.servedAt) && other.halfOpen()*outnumber <= len(stuck)
	})
	spreads := severalClients || s.spreadsClients()
	if siblingServes && spreads && len(stuck) >= 2 {
		return true
	}

	return !s.flooded() && (repeated >= 2 || repeated == 1 && siblingServes)
}

// spreadingSchedulers send the connections of one client to different servers.
var spreadingSchedulers = []string{"rr", "wrr", "lc", "wlc", "sed", "nq", "twos"}

// unproven returns a gap for each server that was neither blamed nor shown to work.
func (f *Facts) unproven() (gaps []Gap) {
	for _, s := range f.servers {
		if !s.serving() || !f.remote(s) || f.probedCause(s) != "" || f.inferredCause(s, status.Values{}) != "" {
			continue
		}

		if t := tallyOf(f.sampled[s]); t.failing() {
			continue
		}

		if n := len(f.stuck(s)); n > 0 {
			gaps = append(gaps, Gap{
				English: fmt.Sprintf("%v of %v: its latest handshakes are stuck (%d), but that proves no fault; run the doctor again while clients connect",
					s.to.Addr(), s.vip, n),
				Chinese: fmt.Sprintf("%v 的服务器 %v：最近有 %d 次握手未完成，但还不足以判定故障；请在有客户端连接时再诊断一次", s.vip, s.to.Addr(), n),
				Server:  s.to.Addr(),
			})

			continue
		}

		if !s.history.servedAt.IsZero() || s.protocol != lvs.TCP && s.dest.Stats.OutPkts > 0 {
			continue
		}

		add := func(english, chinese string) {
			gaps = append(gaps, Gap{
				English: fmt.Sprintf("%v of %v: no client is known to be served, and %s", s.to.Addr(), s.vip, english),
				Chinese: fmt.Sprintf("%v 的服务器 %v：无法确认有客户端得到了服务，而且%s", s.vip, s.to.Addr(), chinese),
				Server:  s.to.Addr(),
			})
		}

		switch {
		case s.probed.at.IsZero() || s.probed.answers == answers{}:
			add("it was not probed", "没有探测它")
		case !s.passed():
			add("it does not answer probes", "它不响应探测")
		case s.forwarding == lvs.Masquerade && s.probed.forwarded == probe.NotSent:
			add("no probe can test its gateway", "探测无法验证它的网关")
		}
	}

	return gaps
}

// name returns a server's host name, or else its address.
func (f *Facts) name(server netip.Addr) string { return cmp.Or(f.Names[server], server.String()) }
