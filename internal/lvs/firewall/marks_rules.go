package firewall

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// appendRules appends a mark rule for each combination of the selected values.
func (v visit) appendRules(rules []lvs.MarkRule, interfaces []string, report *Report) []lvs.MarkRule {
	m := v.selection.match
	made := []lvs.MarkRule{{Value: v.mark.value, Mask: v.mark.mask}}
	made = multiply(made, m.Protocols, func(r *lvs.MarkRule, p lvs.Protocol) { r.Protocol = p })
	made = multiply(made, m.Sources, func(r *lvs.MarkRule, p netip.Prefix) { r.Source = p })
	made = multiply(made, m.Destinations, func(r *lvs.MarkRule, p netip.Prefix) { r.Destination = p })
	made = multiply(made, m.SourcePorts, func(r *lvs.MarkRule, p lvs.PortRange) { r.SourcePorts = p })
	made = multiply(made, m.Ports, func(r *lvs.MarkRule, p lvs.PortRange) { r.Ports = p })
	made = multiply(made, m.Interfaces, func(r *lvs.MarkRule, name string) { r.Interface = name })
	if len(made) > maxImported {
		return append(rules, made...) // the caller refuses them
	}

	for _, r := range made {
		if len(m.Families) == 1 && r.Family() == 0 {
			r.Only = m.Families[0]
		}

		if r.Interface != "" && !slices.Contains(interfaces, r.Interface) {
			report.Notes.add(Place{Where: "interface " + r.Interface}, absentInterface)
			continue
		}

		rules = append(rules, r)
	}

	return rules
}

// multiply returns a copy of each rule for each of the values, or the rules themselves if there are no values. It stops
// once it has more than maxImported.
func multiply[T any](rules []lvs.MarkRule, values []T, set func(*lvs.MarkRule, T)) (all []lvs.MarkRule) {
	if len(values) == 0 || len(rules) > maxImported {
		return rules
	}

	for _, r := range rules {
		for _, v := range values {
			set(&r, v)
			all = append(all, r)
			if len(all) > maxImported {
				return all
			}
		}
	}

	return all
}
