package proxyconf

import (
	"reflect"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// mostCompared is how many earlier rules each rule is compared with, so that a huge site still loads quickly.
const mostCompared = 200

// warnOfUnreachable warns of rules that no request matches, and of actions that an earlier rule always takes over.
func (f *file) warnOfUnreachable(s *model.Site) {
	rules := route.InOrder(s.Rules)
	for i, r := range rules {
		if contradicts(s, r) {
			f.warnf(r.At, keywordOf(r), "no request can match both it and the blocks around it")
			continue
		}

		if reflect.ValueOf(r.Actions).IsZero() {
			continue // its guards apply in any case
		}

		for j := range min(i, mostCompared) {
			if earlier := rules[j]; shadows(earlier, r) {
				f.warnf(r.At, keywordOf(r), "the block at %s matches all its requests first, so only its guards apply: move it up",
					route.Place(earlier.At, r.At))
				break
			}
		}
	}
}

// shadows reports whether earlier is sure to match each request that later matches.
func shadows(earlier, later *model.Rule) bool {
	return every(earlier.When, func(wide model.Condition) bool {
		isPathGlob := wide.On == model.Path && !wide.Not && !wide.Regex
		always := isPathGlob && (slices.Contains(wide.Patterns, "/*") || slices.Contains(wide.Patterns, "*"))
		return always ||
			slices.ContainsFunc(later.When, func(narrow model.Condition) bool { return implies(narrow, wide) })
	})
}

// implies reports whether wide is sure to hold whenever narrow does.
func implies(narrow, wide model.Condition) bool {
	sameSubject := narrow.On == wide.On && narrow.Name == wide.Name
	plainGlobs := !narrow.Not && !wide.Not && !narrow.Regex && !wide.Regex
	looserCase := narrow.IgnoreCase && !wide.IgnoreCase
	switch {
	case reflect.DeepEqual(narrow, wide):
		return true
	case !sameSubject || !plainGlobs || looserCase:
		return false
	}

	return len(narrow.Patterns) > 0 && every(narrow.Patterns, func(n string) bool {
		return slices.ContainsFunc(wide.Patterns, func(w string) bool { return covers(w, n) })
	})
}

// covers reports whether the pattern wide is sure to match all that narrow does.
func covers(wide, narrow string) bool {
	head, tail, starred := strings.Cut(wide, "*")
	if !starred || isPattern(head+tail) {
		return wide == narrow
	}
	narrowHead, narrowTail := literalEnds(narrow)
	return len(narrow) >= len(head+tail) && strings.HasPrefix(narrowHead, head) && strings.HasSuffix(narrowTail, tail)
}

// literalEnds returns the texts that each match of a pattern begins and ends with.
func literalEnds(pattern string) (head, tail string) {
	first := strings.IndexAny(pattern, `*?[\`)
	if first < 0 {
		return pattern, pattern
	}
	return pattern[:first], pattern[strings.LastIndexAny(pattern, `*?[]\`)+1:]
}

// contradicts reports whether two of a rule's conditions, or one and the site's names, are sure to exclude each other.
func contradicts(s *model.Site, r *model.Rule) bool {
	all := append([]model.Condition{{On: model.Host, Patterns: s.Hosts}}, r.When...)
	for i, a := range all {
		for _, b := range all[:i] {
			single := a.On == model.Path || a.On == model.Host || a.On == model.Method || a.On == model.Scheme
			plainGlobs := !a.Not && !b.Not && !a.Regex && !b.Regex
			if single && a.On == b.On && plainGlobs && allDisjoint(a.Patterns, b.Patterns) {
				return true
			}
		}
	}

	return false
}

// allDisjoint reports whether each pattern of a is disjoint from each pattern of b, ignoring case.
func allDisjoint(a, b []string) bool {
	return every(a, func(x string) bool {
		return every(b, func(y string) bool {
			return disjoint(strings.ToLower(x), strings.ToLower(y))
		})
	})
}

// disjoint reports whether two patterns are sure to match no text in common.
func disjoint(x, y string) bool {
	xHead, xTail := literalEnds(x)
	yHead, yTail := literalEnds(y)

	literalsDiffer := !isPattern(x+y) && x != y
	headsDiffer := !strings.HasPrefix(xHead, yHead) && !strings.HasPrefix(yHead, xHead)
	tailsDiffer := !strings.HasSuffix(xTail, yTail) && !strings.HasSuffix(yTail, xTail)
	return literalsDiffer || headsDiffer || tailsDiffer
}

func every[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(item T) bool { return !holds(item) })
}
