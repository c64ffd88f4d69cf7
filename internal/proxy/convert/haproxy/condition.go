package haproxy

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// An operand is an ACL in a condition: a name, or the words between braces.
type operand struct {
	not   bool
	name  string
	words []string
}

func isOr(word string) bool { return word == "||" || strings.EqualFold(word, "or") }

// cutCondition splits a rule before its if or unless.
func (l *line) cutCondition() (action, condition []string) {
	n := slices.IndexFunc(l.words, func(word string) bool { return word == "if" || word == "unless" })
	if n < 0 {
		return l.words, nil
	}
	return l.words[:n], l.words[n:]
}

// parseCondition returns the alternatives of "if ..." or "unless ...". As in HAProxy, one without
// operands does not count.
func parseCondition(words []string) (terms [][]operand, err error) {
	var term []operand
	not := false
	for i := 1; i < len(words); i++ {
		word := strings.TrimLeft(words[i], "!")
		not = not != ((len(words[i])-len(word))%2 == 1)
		switch {
		case word == "":
			continue
		case isOr(word):
			terms = append(terms, term)
			term = nil
		case word == "{":
			n := slices.Index(words[i:], "}")
			if n < 0 {
				return nil, errors.New("expected } after {, with blanks around it")
			}
			term = append(term, operand{not: not, words: words[i+1 : i+n]})
			i += n
		default:
			term = append(term, operand{not: not, name: word})
		}

		not = false
	}

	return slices.DeleteFunc(append(terms, term), func(term []operand) bool { return term == nil }), nil
}

// condition translates the condition of a rule. With an error, the result holds at least where the condition does.
func (s scope) condition(l *line) (all choice, err error) {
	_, words := l.cutCondition()
	terms, err := parseCondition(words)
	if words == nil || err != nil {
		return yes, err
	}

	for _, operands := range terms {
		term := yes
		for _, o := range operands {
			c, bad := s.operand(o, l.section)
			if bad == nil {
				term, bad = term.and(c)
			}
			err = cmp.Or(err, bad)
		}

		all = append(all, term...)
	}

	if words[0] == "if" {
		return all, err
	} else if err != nil {
		return yes, err
	}

	return all.not()
}

func (s scope) operand(o operand, in *section) (c choice, err error) {
	if o.name == "" {
		c, err = s.test(o.words)
	} else {
		c, err = s.named(o.name, in)
	}
	if o.not && err == nil {
		return c.not()
	}

	return c, err
}

// A choice holds if all conditions of one of its terms hold.
type choice [][]model.Condition

var yes = choice{nil}

const maxTerms = 200

var errTooMany = errors.New("it takes too many rules to say this")

func (c choice) and(other choice) (both choice, err error) {
	for _, a := range c {
		for _, b := range other {
			if term, ok := convert.And(a, b...); ok {
				both = append(both, term)
			}
		}

		if len(both) > maxTerms {
			return yes, errTooMany
		}
	}

	return both, nil
}

func (c choice) not() (opposite choice, err error) {
	opposite = yes
	for _, term := range c {
		var failing choice
		for _, condition := range term {
			failing = append(failing, []model.Condition{convert.Not(condition)})
		}

		if opposite, err = opposite.and(failing); err != nil {
			break
		}
	}

	return opposite, err
}

// always reports whether the choice has a term without conditions.
func (c choice) always() bool {
	return slices.ContainsFunc(c, func(term []model.Condition) bool { return len(term) == 0 })
}

// has reports whether one of the conditions passes a test.
func (c choice) has(test func(model.Condition) bool) bool {
	return slices.ContainsFunc(slices.Concat(c...), test)
}
