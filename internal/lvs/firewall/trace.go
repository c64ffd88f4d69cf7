package firewall

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// VRRP is the IP protocol number of VRRP (RFC 9568, Section 5.1.1.4).
const VRRP = 112

// A Packet is the first packet of a connection.
type Packet struct {
	Protocol lvs.Protocol
	From     netip.Addr
	To       netip.AddrPort
	In, Out  string // the interfaces; "" stands for one that no rule names
}

// SourceNAT returns the SNAT or MASQUERADE rule that a forwarded packet surely meets, if there is one.
func (rs *Ruleset) SourceNAT(p Packet) (Place, bool) {
	r := firstEnd(rs.sourceNAT, p)
	return r.Place, slices.Contains([]string{"snat", "masquerade", "netmap"}, strings.ToLower(r.target))
}

// DestinationNAT returns the DNAT or REDIRECT rule that an incoming packet surely meets, if there is one.
func (rs *Ruleset) DestinationNAT(p Packet) (Place, bool) {
	r := firstEnd(rs.base, p)
	return r.Place, slices.Contains([]string{"dnat", "redirect", "netmap"}, strings.ToLower(r.target))
}

// Denies returns the rule or policy that surely drops or rejects an incoming packet, if there is one.
func (rs *Ruleset) Denies(p Packet) (Place, bool) {
	r := firstEnd(rs.base, p)
	return r.Place, r.verdict == deny
}

// A trace follows one packet through chains. Unlike a walk, it gives up where the way is in doubt.
type trace struct {
	packet
	Packet
	left budget
}

// inDoubt stands for the rule at which a trace ends if it can't tell.
var inDoubt = &rule{verdict: leave}

// firstEnd returns the rule that denies or diverts the packet. If there is none, the result has no place.
func firstEnd(chains []*chain, p Packet) *rule {
	service := lvs.ServiceKey{Protocol: p.Protocol, Addr: p.To, Family: lvs.FamilyOf(p.From)}
	t := &trace{packet: packet{service: service, in: p.In}, Packet: p, left: maxServiceSteps}
	for _, c := range chains {
		otherFamily := c.family != 0 && c.family != service.Family
		skipsNAT := c.nat && t.untracked
		if c.hook == ingress || otherFamily || skipsNAT {
			continue
		}

		t.at = c

		r := t.follow(c, 0)
		if r == nil {
			r = c.policy()
		}
		if r.verdict != accept {
			return r
		}
	}

	return &rule{verdict: accept}
}

// follow returns the rule that decides on the packet in c or below it, or nil if the packet returns from c.
func (t *trace) follow(c *chain, depth int) *rule {
	for _, r := range c.rules {
		matches := t.all(r.conditions)
		switch {
		case depth > maxDepth || !t.left.spend(1):
			return inDoubt
		case matches == no, matches == maybe && (r.verdict == next || r.verdict == deny):
			continue
		case matches == maybe:
			return inDoubt
		}

		t.state = t.after(r)

		switch r.verdict {
		case next:
		case back:
			return nil
		case jump, goTo:
			if end := t.follow(r.to, depth+1); end != nil || r.verdict == goTo {
				return end
			}
		default:
			return r
		}
	}

	return nil
}

func (t *trace) all(conditions []condition) truth {
	result := yes
	for i := 0; i < len(conditions) && result != no; i++ {
		result = min(result, t.one(&conditions[i]))
	}
	return result
}

func (t *trace) one(c *condition) truth {
	t.left.spend(1 + c.size())

	result := no
	switch {
	case c.out != nil: // c.not says whether it holds without an interface
		result = truthOf(c.out.hasName(t.Out) == c.out.hasName(""))
	case c.field == source:
		result = truthOf(slices.ContainsFunc(c.prefixes, func(p netip.Prefix) bool { return p.Contains(t.From) }))
	case c.field == anyOf:
		for _, alternative := range c.alternatives {
			result = max(result, t.all(alternative))
		}
	case t.at.hook == postrouting && strings.Contains(c.problem, "-m ipvs"): // it selects what a director forwards
		return yes
	default:
		return t.holds(c)
	}

	if c.not {
		return yes - result
	}

	return result
}
