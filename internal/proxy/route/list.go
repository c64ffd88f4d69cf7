package route

import (
	"strings"

	"github.com/drover-lvs/drover/internal/text/prefilter"
)

// longList is the number of patterns from which a list gets a filter, even if each of them is quick.
const longList = 16

// filterCost is what the filter costs for a byte of text that is not ASCII, as a multiple of a glob such as *bot*. A
// regular expression costs more.
const filterCost = 8

// A patternList is searched for the first pattern that matches. A list of robots has hundreds.
type patternList struct {
	all    []pattern
	scans  bool              // the patterns cost more for each byte of a text than the filter does
	filter *prefilter.Filter // nil if trying each pattern is always quicker
}

func newPatternList(patterns []pattern) patternList {
	cost := 0
	for _, p := range patterns {
		cost += p.scanCost()
	}

	l := patternList{all: patterns, scans: cost >= filterCost}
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

// scanCost returns what the pattern costs for each byte of a text, in the unit of filterCost.
func (p pattern) scanCost() int {
	switch {
	case !p.scans():
		return 0
	case p.regex == nil:
		return 1
	default:
		return filterCost
	}
}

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
