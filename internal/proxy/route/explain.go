package route

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// An Explanation is a Match with its reasons.
type Explanation struct {
	Match
	Host      string // the site's name or pattern that matched
	Canonical bool   // the request is redirected to the site's origin before any rule is tried
	Rules     []RuleStep
	Guards    []GuardStep
}

// A RuleStep is a rule that was tried for the actions. Only the last step can have matched.
type RuleStep struct {
	Rule   *model.Rule
	Failed *model.Condition // the first that does not hold; nil if the rule matched
}

// A GuardStep is a block whose guards apply.
type GuardStep struct {
	At      syntax.Position
	Rule    *model.Rule // nil for the site
	Guards  *model.Guards
	Limits  []*Limit
	Refuses bool
	// Reading is set if the rule does not match as it is written, but covers the request. It is the
	// path that it covers.
	Reading string
}

// Explain is Lookup with reasons.
func (t *Table) Explain(r *Request) Explanation {
	e := Explanation{Match: t.Lookup(r)}
	if e.Site == nil {
		return e
	}

	v := newView(r)
	_, e.Host = t.listeners[r.Listener].find(v.host)
	if strings.HasPrefix(e.Host, ".") {
		e.Host = "*" + e.Host
	}

	v.path = e.Path
	if v.path == "" {
		return e
	}

	e.Canonical = e.Site.canonical.redirect(&v) != nil
	if !e.Canonical {
		e.Rules = e.Site.ruleSteps(&v)
	}

	e.Guards = e.Site.guardSteps(&v)
	return e
}

func (s *Site) ruleSteps(v *view) (steps []RuleStep) {
	for i := range s.rules {
		step := RuleStep{Rule: s.rules[i].actions.Rule}
		for j := range s.rules[i].when {
			if step.Failed == nil && !s.rules[i].when[j].holds(v) {
				step.Failed = &step.Rule.When[j]
			}
		}

		steps = append(steps, step)
		if step.Failed == nil {
			break
		}
	}

	return steps
}

func (s *Site) guardSteps(v *view) (steps []GuardStep) {
	if s.guard != nil {
		steps = append(steps, GuardStep{
			At:      s.At,
			Guards:  &s.Guards,
			Limits:  s.guard.limits,
			Refuses: s.guard.refuses(v.client),
		})
	}

	others := otherReadings(v.Path, v.path)
	for _, r := range s.guarded {
		path, ok := r.mayHold(v, others)
		if !ok {
			continue
		}

		if r.holds(v) {
			path = ""
		}

		steps = append(steps, r.guardStep(v, path))
	}

	return steps
}

func (r *rule) guardStep(v *view, reading string) GuardStep {
	from := r.actions.Rule
	return GuardStep{
		At:      from.At,
		Rule:    from,
		Guards:  &from.Guards,
		Limits:  r.guard.limits,
		Refuses: r.guard.refuses(v.client),
		Reading: reading,
	}
}

// Describe returns conditions in the words of the configuration file, for people to read.
func Describe(conditions []model.Condition) string {
	var all []string
	for _, c := range conditions {
		words := []string{c.Keyword()}
		if c.Not {
			words = append(words, "not")
		}
		if c.IgnoreCase {
			words = append(words, "ignore_case")
		}
		if c.Name != "" {
			words = append(words, c.Name)
		}

		words = append(words, c.Patterns...)
		all = append(all, strings.Join(append(words, NetworkWords(c.Networks)...), " "))
	}

	return strings.Join(all, " and ")
}

// NetworkWords returns networks as people write them: a single address has no prefix length.
func NetworkWords(networks []netip.Prefix) (words []string) {
	for _, n := range networks {
		if n.IsSingleIP() {
			words = append(words, n.Addr().String())
		} else {
			words = append(words, n.String())
		}
	}

	return words
}

// Place names a position for a message about the line at from.
func Place(at, from syntax.Position) string {
	if at.File == from.File {
		return fmt.Sprint("line ", at.Line)
	}
	return fmt.Sprintf("%s:%d", at.File, at.Line)
}
