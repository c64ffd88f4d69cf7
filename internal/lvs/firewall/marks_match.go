package firewall

import (
	"cmp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A selection describes the packets that reach a rule and match it. With a problem, they are only some of match's.
type selection struct {
	match
	problem string
}

// narrow returns the packets of s that meet the conditions. It reports false if there are none.
func (s selection) narrow(conditions []condition, left *budget) (selection, bool) {
	for _, c := range conditions {
		if c.field == constant && c.not || !left.spend(allocationSteps+s.size()*c.size()) {
			return s, false
		}

		m, problem := c.match()
		if s.disjoint(m) {
			return s, false
		}

		s = selection{s.and(m), cmp.Or(s.problem, problem)}
	}

	return s, true
}

// match converts the condition, or returns why a mark rule can't have it.
func (c condition) match() (m match, problem string) {
	switch {
	case c.field == constant:
		return m, ""
	case c.field == unknownField:
		return m, c.problem
	case c.field == ctState || c.field == ctStatus:
		return m, "it matches the connection's state"
	case c.field == mark:
		return m, "it matches the mark"
	case !c.fitsMarkRule():
		return m, "it matches more than addresses, ports, protocol and interface"
	case c.not:
		return m, "it has a negated condition"
	case c.size() == 0:
		return m, "its set is empty"
	}

	switch c.field {
	case source:
		m.Sources = outermost(c.prefixes)
	case destination:
		m.Destinations = outermost(c.prefixes)
	case inInterface:
		if slices.ContainsFunc(c.names, func(name string) bool { return strings.HasSuffix(name, "*") }) {
			return m, "it matches interfaces by the start of their names"
		}
		m.Interfaces = c.names
	}

	for _, s := range c.spans {
		ports := lvs.PortRange{First: uint16(min(s.first, 65535)), Last: uint16(min(s.last, 65535))}
		switch {
		case c.field == sourcePort && s.last > 0:
			m.SourcePorts = append(m.SourcePorts, ports)
		case c.field == port && s.last > 0:
			m.Ports = append(m.Ports, ports)
		case c.field == protocol && s.first == s.last && s.first > 0 && s.first < 256:
			m.Protocols = append(m.Protocols, lvs.Protocol(s.first))
		case c.field == family && s.first == s.last && s.first > 0 && s.first < 256:
			m.Families = append(m.Families, lvs.Family(s.first))
		default:
			return match{}, "it matches a number that a mark rule can't have"
		}
	}

	m.SourcePorts = merged(m.SourcePorts)
	m.Ports = merged(m.Ports)
	return m, ""
}

// fitsMarkRule reports whether a mark rule has the condition's field. It has the fields from source to family. The
// fields from sourcePort on are numbers, which a mark rule can't mask.
func (c condition) fitsMarkRule() bool {
	if c.field < source || c.field > family {
		return false
	}
	return c.field < sourcePort || c.mask == allBits
}
