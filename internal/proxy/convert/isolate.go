package convert

import (
	"reflect"
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// reachable returns the rules in the order in which the proxy tries them, without the rules that an earlier rule hides.
func reachable(rules []model.Rule) (reached []model.Rule) {
	for _, labelled := range []bool{true, false} {
		for _, r := range rules {
			hides := func(earlier model.Rule) bool { return Implies(r.When, earlier.When) }
			if hasLabel(&r) == labelled && !slices.ContainsFunc(reached, hides) {
				reached = append(reached, r)
			}
		}
	}

	return reached
}

func hasLabel(r *model.Rule) bool {
	return slices.ContainsFunc(r.When, func(c model.Condition) bool { return c.On == model.Label && !c.Not })
}

// isolateGuards makes the guards of a rule exclusive, if they could change the answer to a request of an earlier rule.
func isolateGuards(rules []model.Rule) {
	for i := range rules {
		g := &rules[i].Guards
		g.Exclusive = false
		repeatable := g.Limit == nil && g.BasicAuth == nil && g.AuthRequest == nil
		g.Exclusive = !isZero(*g) && slices.ContainsFunc(rules[:i], func(earlier model.Rule) bool {
			_, overlap := And(rules[i].When, earlier.When...)
			earlier.Guards.Exclusive = false
			return overlap && !forbids(&earlier) && (!repeatable || !reflect.DeepEqual(earlier.Guards, *g))
		})
	}
}
