package firewall

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// presentRules holds the access rules that an operator has added, by source.
type presentRules map[netip.Prefix][]lvs.AccessRule

// wasImported reports whether a rule denies for a reason that an import has given it.
func wasImported(r lvs.AccessRule) bool {
	return r.Deny && slices.ContainsFunc([]string{"nft ", "iptables", "ip6tables"}, func(program string) bool {
		return strings.HasPrefix(r.Reason, program)
	})
}

func indexPresent(rules []lvs.AccessRule) presentRules {
	present := presentRules{}
	for _, r := range rules {
		if !wasImported(r) {
			present[r.Source] = append(present[r.Source], r)
		}
	}

	return present
}

// respect keeps a service's imported rules from allowing a client that the operator has denied. It
// leaves out an allowing rule whose clients are all denied for good. If only some are, or only for
// a while, no set of rules is right, and it reports false.
func (present presentRules) respect(im *importer, s lvs.ServiceKey, rules []lvs.AccessRule) (kept []lvs.AccessRule, ok bool) {
	for _, r := range rules {
		o, found := present.outranked(r)
		switch {
		case !found:
			kept = append(kept, r)
		case covers(o, r):
			im.report.Skipped.add(Place{Where: "allow " + r.Source.String()}, "it is left out, as there is a rule that denies "+o.Source.String())
		default:
			im.skip(s, "allowing "+r.Source.String()+" would override the rule that denies "+o.Source.String())
			return nil, false
		}
	}

	return kept, true
}

// outranked returns a denying rule that the allowing rule r would take packets from.
func (present presentRules) outranked(r lvs.AccessRule) (o lvs.AccessRule, found bool) {
	if r.Deny || len(present) == 0 {
		return o, false
	}

	for bits := r.Source.Bits(); bits >= 0; bits-- {
		var shared []lvs.AccessRule
		for _, o := range present[netip.PrefixFrom(r.Source.Addr(), bits).Masked()] {
			if sharesPackets(r, o) {
				shared = append(shared, o)
			}
		}

		slices.SortFunc(shared, func(a, b lvs.AccessRule) int { return b.Scope() - a.Scope() })

		for _, o := range shared {
			switch {
			case o.Deny && (bits < r.Source.Bits() || r.Scope() >= o.Scope()):
				return o, true
			case !o.Deny && covers(o, r): // it has already taken these packets from all wider rules
				return o, false
			}
		}
	}

	return o, false
}

// covers reports whether o, which shares packets with r, applies to all of r's destinations and interfaces for good.
func covers(o, r lvs.AccessRule) bool {
	coversInterfaces := o.Interface == "" || o.Interface == r.Interface
	coversPorts := o.Protocol == lvs.ProtocolNone || r.Port != 0
	return o.Expires.IsZero() && coversInterfaces && coversPorts
}

// sharesPackets reports whether two rules have a destination and an interface in common.
func sharesPackets(r, o lvs.AccessRule) bool {
	sharesVIP := !o.VIP.IsValid() || o.VIP == r.VIP
	anyPort := o.Protocol == lvs.ProtocolNone || r.Protocol == lvs.ProtocolNone
	samePort := o.Protocol == r.Protocol && o.Port == r.Port
	sharesInterface := o.Interface == "" || r.Interface == "" || o.Interface == r.Interface
	return sharesVIP && (anyPort || samePort) && sharesInterface
}
