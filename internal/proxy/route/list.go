package route

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/prefilter"
)

// longList is the number of patterns from which a list gets a filter, even if each of them is quick.
const longList = 16

// A patternList is searched for the first pattern that matches. A list of robots has hundreds.
type patternList struct {
	all    []pattern
	scans  bool              // a pattern is tried at each offset of a text
	filter *prefilter.Filter // nil if trying each pattern is always quicker
}

func newPatternList(patterns []pattern) patternList {
	l := patternList{all: patterns, scans: slices.ContainsFunc(patterns, pattern.scans)}
	if !l.scans && len(patterns) < longList {
		return l
	}

	literals := make([]prefilter.Literals, len(patterns))
	for i, p := range patterns {
		literals[i] = p.literals()
	}

	l.filter = prefilter.New(literals)
	return l
}

// first returns the index of the first pattern for which match reports true, or -1. It may skip patterns that can't match
// the text.
func (l *patternList) first(text string, match func(i int) bool) int {
	// The filter reads the whole text, and a byte costs it about as much as a pattern such as /admin/* costs to try.
	if l.filter != nil && (l.scans || len(text) < len(l.all)) {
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

// scans reports whether the pattern is tried at each offset of any text, as *bot* is, and as *.php is not.
func (p pattern) scans() bool {
	if p.regex == nil {
		return len(p.tokens) > 2 && p.tokens[0].star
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
