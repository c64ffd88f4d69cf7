package syntax

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/text/english"
)

// Given holds the latest statement of each keyword in a block, for keywords that take effect only once.
type Given map[string]*Statement

// Add records a statement. It returns a warning if the statement overrides an earlier one, and
// otherwise "". A repetition of the same words loses nothing, and an "@ID" line after a line for
// all machines is meant to override it.
func (g Given) Add(s *Statement) string {
	earlier := g[s.Keyword()]
	g[s.Keyword()] = s

	meantToOverride := earlier != nil && s.Conditional && !earlier.Conditional
	if earlier == nil || meantToOverride || sameWords(*earlier, *s) {
		return ""
	}

	place := fmt.Sprintf("line %d", earlier.At.Line)
	if earlier.At.File != s.At.File {
		place = fmt.Sprintf("%s:%d", earlier.At.File, earlier.At.Line)
	}

	return "it is given twice, so " + place + " is ignored: remove one of them"
}

func sameWords(a, b Statement) bool {
	return slices.Equal(a.Words, b.Words) && slices.EqualFunc(a.Block, b.Block, sameWords)
}

// Nearest returns the first of the names that is most similar to word, or "" if none is close.
func Nearest(word string, names []string) string {
	best := ""
	distance := len(word)/3 + 1
	for _, name := range names {
		if len(word)-len(name) >= distance { // spares a long word the comparison
			continue
		}

		if d := english.TypoDistance(word, name); d < distance {
			best = name
			distance = d
		}
	}

	return best
}

// ParseNumber parses a keyword's value as an integer from low to high, inclusive.
func ParseNumber(text string, low, high int) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < low || n > high {
		return 0, fmt.Errorf("%q: expected a number from %d to %d", text, low, high)
	}
	return n, nil
}
