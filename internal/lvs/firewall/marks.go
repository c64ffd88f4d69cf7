package firewall

import (
	"cmp"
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
	rivals  []visit // the marking rules of the earlier base chains with the same priority
	left    budget
	tooDeep bool
}

// Marks converts the marking rules to mark rules, in order. It leaves out and reports a rule that it can't convert, and
// every rule that would then give a packet another mark than netfilter does. The host has the given interfaces.
func (rs *Ruleset) Marks(interfaces []string) (rules []lvs.MarkRule, report Report, err error) {
	im := &markImporter{left: maxServiceSteps}
	sameSince := 0
	for i, c := range rs.base {
		if i > 0 && (c.hook != rs.base[i-1].hook || c.order() != rs.base[i-1].order()) {
			sameSince = len(im.marking)
		}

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
		im.rivals = im.marking[sameSince:]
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
		} else {
			rules = v.appendRules(rules, interfaces, &report)
			if len(rules) > maxImported {
				return nil, Report{}, errTooManyMade
			}
		}
	}

	return rules, report, nil
}

// follow visits the rules of a chain for the selected packets. returns holds the rules that may
// have left a calling chain.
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

	if i := slices.IndexFunc(im.rivals, func(o visit) bool { return im.overlap(o, v) && *o.mark != *v.mark }); i >= 0 {
		s.problem = cmp.Or(s.problem, "it may run before or after "+im.rivals[i].Name()+", which has the same priority")
	}

	if len(s.Protocols) > 0 {
		s.Protocols = slices.DeleteFunc(slices.Clone(s.Protocols), func(p lvs.Protocol) bool { return !p.HasPorts() })
		if len(s.Protocols) == 0 {
			s.Protocols = []lvs.Protocol{otherProtocol}
			s.problem = "its protocol is not TCP, UDP or SCTP"
		}
	}

	im.marking = append(im.marking, v)
}

func (im *markImporter) overlap(a, b visit) bool {
	return im.left.spend(1+a.selection.size()*b.selection.size()/2) && !a.selection.disjoint(b.selection.match)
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
