package firewall

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// destinationOf returns a rule that has only r's destination, for use as a map key.
func destinationOf(r lvs.AccessRule) lvs.AccessRule {
	return lvs.AccessRule{VIP: r.VIP, Protocol: r.Protocol, Port: r.Port}
}

// reportStale warns about the present rules that stay in force and contradict the firewall: deny rules from an earlier
// import, and allow rules.
func (im *importer) reportStale(made map[lvs.ServiceKey][]lvs.AccessRule, all []lvs.AccessRule) {
	imported := map[lvs.AccessRule]bool{}
	bySource := map[netip.Prefix][]lvs.AccessRule{}

	for s := range made {
		imported[lvs.AccessRule{VIP: s.Addr.Addr(), Protocol: s.Protocol, Port: s.Addr.Port()}] = true
		if s.Addr.Port() == 0 {
			imported[lvs.AccessRule{VIP: s.Addr.Addr()}] = true
		}
	}

	for _, r := range all {
		bySource[r.Source] = append(bySource[r.Source], r)
	}

	for _, r := range im.Present {
		switch {
		case slices.ContainsFunc(bySource[r.Source], r.Same):
		case wasImported(r) && imported[destinationOf(r)]:
			im.report.Notes.add(Place{Where: "deny " + r.Source.String()}, "it stays from an earlier import, but the firewall no longer has it")
		case !r.Deny && overrides(r, bySource):
			im.report.Notes.add(Place{Where: "allow " + r.Source.String()}, "this access rule stays, and allows clients that the firewall denies")
		}
	}
}

// overrides reports whether an allowing rule takes packets from an imported rule that denies them.
func overrides(allow lvs.AccessRule, bySource map[netip.Prefix][]lvs.AccessRule) bool {
	decided := map[lvs.AccessRule]bool{}
	for bits := allow.Source.Bits(); bits >= 0; bits-- {
		for _, r := range slices.Backward(bySource[netip.PrefixFrom(allow.Source.Addr(), bits).Masked()]) {
			if !sharesPackets(r, allow) || decided[destinationOf(r)] {
				continue
			}
			if r.Deny && (bits < allow.Source.Bits() || allow.Scope() > r.Scope()) {
				return true
			}

			decided[destinationOf(r)] = r.Interface == "" || r.Interface == allow.Interface
		}
	}

	return false
}
