package route

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/prefilter"
)

// longList is the number of patterns from which a filter costs less than trying each.
const longList = 8

// A patternList is searched for the first pattern that matches. A list of robots has hundreds.
type patternList struct {
	all    []pattern
	filter *prefilter.Filter // nil if trying each pattern is quicker
}

func newPatternList(patterns []pattern) patternList {
	if len(patterns) < longList && !slices.ContainsFunc(patterns, pattern.isSlow) {
		return patternList{all: patterns}
	}

	literals := make([]prefilter.Literals, len(patterns))
	for i, p := range patterns {
		literals[i] = p.literals()
	}

	return patternList{patterns, prefilter.New(literals)}
}

// first returns the index of the first pattern for which match reports true, or -1. It skips patterns that can't match the text.
func (l *patternList) first(text string, match func(i int) bool) int {
	if l.filter != nil {
		return l.filter.First(text, match)
	}

	for i := range l.all {
		if match(i) {
			return i
		}
	}

	return -1
}

// match reports whether any pattern matches the text.
func (l *patternList) match(text string) bool {
	return l.first(text, func(i int) bool { return l.all[i].match(text) }) >= 0
}

func (l *patternList) isEmpty() bool { return len(l.all) == 0 }

// isSlow reports whether the pattern is a regular expression that package regexp tries at each offset of a text.
func (p pattern) isSlow() bool {
	if p.regex == nil {
		return false
	}

	prefix, _ := p.regex.LiteralPrefix()
	isAnchored := strings.HasPrefix(p.text, "^") && !strings.Contains(p.text, "|")
	return prefix == "" && !isAnchored
}

// literals returns what a text must contain to match the pattern.
func (p pattern) literals() prefilter.Literals {
	if p.regex != nil {
		return prefilter.OfRegexp(p.regex)
	}

	longest := ""
	for _, t := range p.tokens {
		if len(t.literal) > len(longest) {
			longest = t.literal
		}
	}

	return prefilter.OfText(longest)
}
