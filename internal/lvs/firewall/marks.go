package firewall

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A visit is a rule, with the packets that match it on one path through the chains.
type visit struct {
	*rule
	selection selection
}

// A markImporter lists the marking rules in the order in which a packet meets them.
type markImporter struct {
	marking []visit
	ends    []visit // the earlier rules of the base chain that may have ended it
	left    budget
	tooDeep bool
}

// Marks converts the marking rules to mark rules, in order. It leaves out and reports a rule that it can't convert, and
// every rule that would then give a packet another mark than netfilter does. The host has the given interfaces.
func (rs *Ruleset) Marks(interfaces []string) (rules []lvs.MarkRule, report Report, err error) {
	im := &markImporter{left: maxServiceSteps}
	for _, c := range rs.base {
		all := reachable(c)
		if !im.left.spend(8*len(all)) || !slices.ContainsFunc(all, func(r *rule) bool { return r.mark != nil }) {
			continue
		}
		var start selection
		if c.family != 0 {
			start.Families = []lvs.Family{c.family}
		}
		switch {
		case c.hook == ingress:
			start.problem = ingressDoubt
		case c.nat:
			start.problem = "its chain sees only the first packet of a connection"
		}
		im.ends = nil
		im.follow(c, start, nil, 0)
	}
	im.spreadProblems()
	switch {
	case im.tooDeep:
		return nil, report, errTooDeep
	case im.left < 0:
		return nil, report, errTooComplex
	}
	for _, v := range im.marking {
		if v.selection.problem != "" {
			report.Skipped.add(v.Place, v.selection.problem)
		} else if rules = v.appendRules(rules, interfaces, &report); len(rules) > maxImported {
			return nil, Report{}, errTooManyMade
		}
	}
	return rules, report, nil
}

// follow visits the rules of a chain for the selected packets. returns holds the rules that may have left a calling chain.
func (im *markImporter) follow(c *chain, s selection, returns []visit, depth int) {
	im.tooDeep = im.tooDeep || depth > maxDepth
	returns = slices.Clip(returns)
	for _, r := range c.rules {
		if im.tooDeep || !im.left.spend(16*allocationSteps) {
			return
		}
		matching, possible := s.narrow(r.conditions, &im.left)
		if !possible {
			continue
		}
		v := visit{r, matching}
		if r.mark != nil {
			im.addMarking(v, returns)
		}
		if r.to != nil {
			im.follow(r.to, matching, returns, depth+1)
		}
		switch {
		case r.verdict == back || r.verdict == goTo:
			im.left.spend(len(returns) / 8)
			returns = append(returns, v)
		case r.verdict != next && r.verdict != jump:
			im.ends = append(im.ends, v)
		}
		if r.verdict != next && r.verdict != jump && r.verdict != leave && len(r.conditions) == 0 {
			return
		}
	}
}

func (im *markImporter) addMarking(v visit, returns []visit) {
	s := &v.selection
	s.problem = cmp.Or(s.problem, v.mark.problem)
	for _, earlier := range [][]visit{im.ends, returns} {
		if i := slices.IndexFunc(earlier, func(e visit) bool { return im.overlap(e, v) }); i >= 0 {
			s.problem = cmp.Or(s.problem, earlier[i].in(v.Where)+" may end the chain before it")
		}
	}
	if len(s.Protocols) > 0 {
		s.Protocols = slices.DeleteFunc(slices.Clone(s.Protocols), func(p lvs.Protocol) bool { return p != lvs.TCP && p != lvs.UDP })
		if len(s.Protocols) == 0 {
			s.Protocols, s.problem = []lvs.Protocol{otherProtocol}, "its protocol is neither TCP nor UDP"
		}
	}
	im.marking = append(im.marking, v)
}

func (im *markImporter) overlap(a, b visit) bool {
	return im.left.spend(a.selection.size()*b.selection.size()/2) && !a.selection.disjoint(b.selection.match)
}

// spreadProblems leaves out each rule whose packets may get their final mark from a rule that is left out.
func (im *markImporter) spreadProblems() {
	var queue []int
	for i, v := range im.marking {
		if v.selection.problem != "" && !slices.Equal(v.selection.Protocols, []lvs.Protocol{otherProtocol}) {
			queue = append(queue, i)
		}
	}
	for ; len(queue) > 0 && im.left.spend(len(im.marking)); queue = queue[1:] {
		lost := im.marking[queue[0]]
		for i := range im.marking {
			v := &im.marking[i]
			decides := v.mark.mask == allBits && (i > queue[0] || *v.mark == *lost.mark)
			if v.selection.problem == "" && !decides && im.overlap(lost, *v) {
				v.selection.problem = "its packets may get another mark because of " + lost.in(v.Where)
				queue = append(queue, i)
			}
		}
	}
}

// in returns the rule's name for a message about the given chain: just "rule 3" if the rule is in that chain.
func (p Place) in(chain string) string {
	if p.Where == chain {
		return p.Name()[len(chain)+1:]
	}
	return p.Name()
}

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
			if all = append(all, r); len(all) > maxImported {
				return all
			}
		}
	}
	return all
}
