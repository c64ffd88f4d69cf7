package convert

import (
	"fmt"
	"regexp/syntax"
	"slices"
)

// CheckAnchors refuses an expression that repeats ^ or $. RE2 would make the anchor optional, but PCRE reports the
// typing error, so the source has never run.
func CheckAnchors(expression string) error {
	re, err := syntax.Parse(expression, syntax.Perl)
	if err == nil && repeatsAnchor(re) {
		return fmt.Errorf("%q: expected no *, + or ? after ^ or $", expression)
	}
	return nil
}

func repeatsAnchor(re *syntax.Regexp) bool {
	switch re.Op {
	case syntax.OpStar, syntax.OpPlus, syntax.OpQuest, syntax.OpRepeat:
		if op := re.Sub[0].Op; op == syntax.OpBeginText || op == syntax.OpEndText {
			return true
		}
	}

	return slices.ContainsFunc(re.Sub, repeatsAnchor)
}
