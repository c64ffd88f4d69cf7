package doctor

import (
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
)

// recently is how long a problem that concerns only some clients is shown after their last packet.
const recently = 15 * time.Second

// checkLocalClients finds clients that hang because of where they are: on the director with DR or TUN, or on the
// servers' network with NAT.
func checkLocalClients(f *Facts) (problems []status.Problem) {
	checksViaVIP := slices.ContainsFunc(f.Services, func(s lvs.ServiceState) bool { return config.IsCheckMark(s.Mark) })
	for _, s := range f.servers {
		since := later(s.since, f.At.Add(-recently))
		code := problem.ClientOnDirector
		var stuck []handshake
		switch {
		case !s.serving(), s.forwarding == lvs.FullNAT:

		case !s.forwarding.Translates():
			// A server that lacks the VIP and forwards IP returns our probe, which then looks like a request.
			own := checksViaVIP ||
				slices.ContainsFunc(*s.siblings, func(other *server) bool {
					return other.probed.forwarded == probe.Silent
				})

			stuck = slices.DeleteFunc(s.local.stuck(f.At, since), func(h handshake) bool {
				return own && h.client != s.vip.Addr()
			})

		case s.failures == 0 && !s.flooded():
			stuck = s.near.stuck(f.At, since)
			code = problem.NATClientOnServerNetwork

			// With one network, near clients are usual, and the servers may have routes for them.
			farClientsServed := s.far.servedAt.After(since) && len(s.far.halfOpen) == 0
			if !f.twoNetworks(s) && !slices.ContainsFunc(stuck, s.unanswered) && !farClientsServed {
				stuck = nil
			}
		}

		if len(stuck) > 0 {
			problems = append(problems, f.describe(code, status.Values{
				"service": s.vip.String(),
				"client":  stuck[0].client.String(),
				"network": f.Host.networkOf(s.to.Addr()).Prefix.Masked().String(),
			}))
		}
	}

	return problems
}

// checkTunnelMTU finds clients that keep sending packets that don't fit into a tunnel. A client that gets the ICMP
// error sends smaller ones within one round trip.
func checkTunnelMTU(f *Facts) (problems []status.Problem) {
	const (
		gap    = 150 * time.Millisecond // less than TCP's least retransmission timeout
		rounds = 4
	)

	type flow struct{ from, to netip.AddrPort }
	tunnelled := map[netip.Addr]bool{}
	last := map[flow]time.Time{}
	count := map[flow]int{}

	for _, s := range f.servers {
		if s.forwarding == lvs.Tunnel && s.protocol == lvs.TCP {
			tunnelled[s.vip.Addr()] = true
		}
	}

	for _, i := range f.incidents {
		at := flow{i.From, i.To}
		if i.Counter != "too_big" || !tunnelled[i.To.Addr()] || i.At.Sub(last[at]) < gap {
			continue
		}
		if i.At.Sub(last[at]) > time.Minute { // a client forgets the path's MTU after some minutes
			count[at] = 0
		}

		last[at] = i.At
		count[at]++
		if count[at] >= rounds && f.At.Sub(i.At) < recently {
			values := status.Values{"service": i.To.String(), "client": i.From.Addr().String()}
			f.routerValues(i.To.Addr(), values)
			problems = append(problems, f.describe(problem.TunnelICMPFiltered, values))
		}
	}

	return problems
}

// checkPersistence finds a service whose connections all go to one server, because they come from one client.
func checkPersistence(f *Facts) (problems []status.Problem) {
	const enough = 20
	for i := range f.Services {
		s := &f.Services[i]
		var templates, open, serving uint32
		for _, d := range s.Destinations {
			templates += d.PersistConns
			if d.PersistConns > 0 {
				open = d.ActiveConns + d.InactConns
			}
			if d.Weight > 0 {
				serving++
			}
		}

		if s.Flags&lvs.Persistent != 0 && templates == 1 && open >= enough && serving > 1 {
			values := status.Values{
				"service":                    s.ServiceKey.String(),
				"count":                      strconv.Itoa(int(open)),
				"timeout":                    strconv.Itoa(int(s.Timeout.Seconds())),
				"client":                     "one client",
				"client" + problem.InChinese: "一个客户端",
			}

			hasClient := func(rs *server) bool { return rs.service == s && rs.persistent.IsValid() }
			if at := slices.IndexFunc(f.servers, hasClient); at >= 0 {
				values["client"] = f.servers[at].persistent.String()
				values["client"+problem.InChinese] = ""
			}

			problems = append(problems, f.describe(problem.PersistenceOneClient, values))
		}
	}

	return problems
}
