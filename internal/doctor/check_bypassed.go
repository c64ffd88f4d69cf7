package doctor

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

// checkBypassed returns the problems of Bypassed, but source NAT only while it is unknown whether the servers need it.
func checkBypassed(f *Facts) []status.Problem {
	return slices.DeleteFunc(slices.Clone(f.bypassed), func(p status.Problem) bool {
		return p.Code == problem.SNATIgnored && !slices.ContainsFunc(f.servers, func(s *server) bool {
			undecided := s.probed.forwarded == probe.NotSent &&
				s.history.servedAt.IsZero() &&
				f.inferredCause(s, status.Values{}) == ""
			return undecided && s.serving() && f.remote(s) && s.vip.String() == p.Values["service"]
		})
	})
}

// Bypassed returns what the services rely on, or seem to, and Drover's data path bypasses: rules for source NAT and
// destination NAT, rules that deny clients, and a helper for FTP by FULLNAT. Under ip_vs it returns nothing.
func Bypassed(f *Facts) (problems []status.Problem) {
	if f.IPVS {
		return nil
	}

	add := func(code status.Code, at netip.AddrPort, rule firewall.Place) {
		problems = append(problems, f.describe(code, status.Values{
			"service": at.String(),
			"rule":    rule.Name(),
			"text":    rule.Text,
		}))
	}

	for _, at := range f.NeedFTPHelper(lvs.FullNAT) {
		add(problem.NATFTP, at, firewall.Place{})
	}

	var keys []lvs.ServiceKey
	for i := range f.Services {
		for _, k := range f.entrances(f.Services[i].ServiceKey) {
			keys = append(keys, k)

			nat := slices.DeleteFunc(slices.Clone(f.Services[i].Destinations), func(d lvs.Destination) bool {
				return d.Forwarding != lvs.Masquerade || f.Host.Holds(d.Addr.Addr()) || d.Addr.Addr().IsLoopback()
			})
			for _, d := range nat {
				if rule, found := f.sourceNAT(pathOf(k.Protocol, k.Addr, d.Addr, d.Forwarding)); found {
					add(problem.SNATIgnored, k.Addr, rule)
					break
				}
			}

			if f.Firewall != nil {
				first := firewall.Packet{
					Protocol: k.Protocol,
					From:     farClient(k.Addr.Addr()),
					To:       k.Addr,
					In:       f.frontOf(k.Addr.Addr()),
				}

				if rule, found := f.Firewall.DestinationNAT(first); found {
					add(problem.DNATBypassed, k.Addr, rule)
				}
			}
		}
	}

	// A deployed database has the same firewall on its servers, and examineDeployed says whether
	// the director lets visitors in.
	return append(problems, f.unenforced(slices.DeleteFunc(keys, f.deployed.isDatabase))...)
}

// farClient returns an address that stands for any client of a VIP in a rule. No packet is sent with it.
func farClient(vip netip.Addr) netip.Addr {
	if vip.Is4() {
		return netip.MustParseAddr("203.0.113.1")
	}
	return netip.MustParseAddr("2001:db8:ffff::1")
}

// frontOf returns the interface at which a VIP's packets arrive, or "".
func (f *Facts) frontOf(vip netip.Addr) string {
	return cmp.Or(f.Host.networkOf(vip).Interface, f.Host.announces(vip))
}

// sourceNAT returns the rule that would change the source of a client's packets to a NAT server.
func (f *Facts) sourceNAT(p path) (firewall.Place, bool) {
	if f.Firewall == nil || f.IPVS {
		return firewall.Place{}, false
	}
	out := cmp.Or(f.Host.routes[p.to.Addr()].device, f.Host.networkOf(p.to.Addr()).Interface)
	return f.Firewall.SourceNAT(firewall.Packet{Protocol: p.protocol, From: farClient(p.to.Addr()), To: p.to, Out: out})
}

// NeedFTPHelper returns the FTP services that forward to other machines by a method, and whose data has no service.
func (f *Facts) NeedFTPHelper(method lvs.Forwarding) (services []netip.AddrPort) {
	remote := func(d lvs.Destination) bool {
		return d.Forwarding == method && !f.Host.Holds(d.Addr.Addr()) && !d.Addr.Addr().IsLoopback()
	}
	for i := range f.Services {
		s := &f.Services[i]
		if method == lvs.FullNAT && s.Flags&lvs.Persistent != 0 {
			continue // its template covers the passive ports, which is all that FULLNAT can do
		}
		if s.Mark == 0 && f.lacksFTPData(s.ServiceKey) && slices.ContainsFunc(s.Destinations, remote) {
			services = append(services, s.Addr)
		}
	}

	return services
}

// lacksFTPData reports whether k is FTP's control port, and no other service can be meant for its passive ports.
func (f *Facts) lacksFTPData(k lvs.ServiceKey) bool {
	const ftp, firstPassive = 21, 1024
	return k.Protocol == lvs.TCP && k.Addr.Port() == ftp && !slices.ContainsFunc(f.Services, func(s lvs.ServiceState) bool {
		return s.Flags&lvs.Persistent != 0 && slices.ContainsFunc(f.entrances(s.ServiceKey), func(at lvs.ServiceKey) bool {
			return at.Protocol == lvs.TCP &&
				at.Addr.Addr() == k.Addr.Addr() &&
				(at.Addr.Port() == 0 || at.Addr.Port() >= firstPassive)
		})
	})
}

// unenforced returns a problem for the first of netfilter's rules that denies clients whom the access rules let in.
func (f *Facts) unenforced(services []lvs.ServiceKey) []status.Problem {
	const mostTried = 64 // each try reads all rules
	if f.Firewall == nil || f.Firewall.Bypassed().Count == 0 {
		return nil
	}

	host := firewall.Host{Services: services, Interfaces: slices.Sorted(maps.Keys(f.Host.links))}
	wanted, _, err := f.Firewall.Access(host)
	if err != nil || len(wanted) == 0 {
		return nil
	}

	var present []lvs.AccessRule
	if f.Access != nil {
		if present, err = f.Access(); err != nil {
			return nil
		}
	}

	for _, r := range uncovered(wanted, present, mostTried) {
		for _, k := range services {
			otherPort := r.Protocol != lvs.ProtocolNone && (k.Protocol != r.Protocol || k.Addr.Port() != r.Port)
			if k.Addr.Addr() != r.VIP || otherPort {
				continue
			}

			for _, client := range []netip.Addr{r.Source.Addr(), netipx.PrefixLastIP(r.Source), farClient(r.VIP)} {
				p := lvs.MarkedPacket{
					Protocol:  k.Protocol,
					From:      netip.AddrPortFrom(client, 1024),
					To:        k.Addr,
					Interface: cmp.Or(r.Interface, f.frontOf(r.VIP)),
				}
				if client.IsGlobalUnicast() &&
					r.Source.Contains(client) &&
					lvs.Denied(wanted, p, f.At) &&
					!lvs.Denied(present, p, f.At) {
					return []status.Problem{f.describe(problem.DropBypassed, status.Values{
						"service": k.Addr.String(),
						"rule":    r.Reason,
						"clients": r.Source.String(),
						"command": "drover acl import",
					})}
				}
			}
		}
	}

	return nil
}

// uncovered returns up to most of the wanted rules that deny, and have no twin among the present ones.
func uncovered(wanted, present []lvs.AccessRule, most int) (rules []lvs.AccessRule) {
	essence := func(r lvs.AccessRule) lvs.AccessRule {
		return lvs.AccessRule{
			Deny:      r.Deny,
			Source:    r.Source,
			VIP:       r.VIP,
			Protocol:  r.Protocol,
			Port:      r.Port,
			Interface: r.Interface,
		}
	}

	have := map[lvs.AccessRule]bool{}
	for _, r := range present {
		have[essence(r)] = true
	}

	for _, r := range wanted {
		if r.Deny && !have[essence(r)] && r.Interface != "lo" && len(rules) < most {
			rules = append(rules, r)
		}
	}

	return rules
}
