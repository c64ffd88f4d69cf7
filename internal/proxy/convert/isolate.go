package convert

import (
	"reflect"
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// isolateGuards keeps the guards of each rule away from the requests of earlier rules. Where conditions can't say that,
// networks become rules that answer 403, and a limit stays wider than it was and is refused.
func (r *Report) isolateGuards(rules []model.Rule) (isolated []model.Rule) {
	for i, rule := range rules {
		if isZero(rule.Guards) {
			isolated = append(isolated, rule)
			continue
		}
		when, exact, reached := isolate(&rule, rules[:i])
		refuse := func(more ...model.Condition) {
			isolated = append(isolated, model.Rule{At: rule.At, When: slices.Concat(rule.When, more), Actions: model.Actions{Answer: &model.Answer{Status: 403}}})
		}
		switch g := &rule.Guards; {
		case !reached:
			continue
		case exact:
			rule.When = when
		case forbids(&rule):
			refuse()
			continue
		case g.Limit != nil || g.MaxBody != 0:
			r.at(rule.At).Refuse("its limits would also apply to some requests of an earlier block")
			rule.When = when
		default:
			if g.Allow != nil {
				refuse(model.Condition{On: model.Source, Networks: g.Allow, Not: true})
			}
			if g.Deny != nil {
				refuse(model.Condition{On: model.Source, Networks: g.Deny})
			}
			rule.Guards = model.Guards{}
		}
		isolated = append(isolated, rule)
	}
	return isolated
}

// isolate returns a rule's conditions, with the opposite of each earlier rule that differs from them in one condition.
// exact is false if other earlier rules overlap, and reached is false if earlier rules take all requests.
func isolate(r *model.Rule, earlier []model.Rule) (when []model.Condition, exact, reached bool) {
	when = r.When
	for range 3 { // a new condition can settle a rule that came before it
		var open []model.Rule
		for _, e := range earlier {
			if _, overlap := And(when, e.When...); !overlap {
				continue
			}
			others := slices.DeleteFunc(slices.Clone(e.When), func(c model.Condition) bool { return impliedBy(when, c) })
			switch {
			case len(others) == 0:
				return nil, true, false
			case forbids(&e) || r.Guards.Limit == nil && reflect.DeepEqual(e.Guards, r.Guards):
			case len(others) == 1:
				when = without(when, others[0])
			default:
				open = append(open, e)
			}
		}
		earlier = open
	}
	return when, len(earlier) == 0, true
}

// without adds the opposite of c to a list, within an earlier condition if both exclude paths.
func without(when []model.Condition, c model.Condition) []model.Condition {
	when = slices.Clone(when)
	for i, have := range when {
		if have.On == model.Path && c.On == model.Path && have.Not && !c.Not && have.IgnoreCase == c.IgnoreCase {
			when[i].Patterns = slices.Concat(have.Patterns, c.Patterns)
			return when
		}
	}
	return append(when, Not(c))
}
