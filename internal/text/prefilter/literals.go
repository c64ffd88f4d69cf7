package prefilter

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"unicode/utf8"
)

// Literals is what a Filter knows of a pattern: each text that matches contains one of the literals. The zero value stands
// for a pattern that may match any text.
type Literals struct{ anyOf []string }

// OfText returns the Literals of a pattern that matches only texts which contain the literal.
func OfText(literal string) Literals {
	// Such bytes may be a part of a letter in the text, and folding would change them there.
	if !utf8.ValidString(literal) {
		return Literals{}
	}
	return Literals{[]string{fold(literal)}}
}

// OfRegexp returns the Literals of an expression from regexp.Compile.
func OfRegexp(re *regexp.Regexp) Literals {
	parsed, err := syntax.Parse(re.String(), syntax.Perl)
	if err != nil {
		return Literals{}
	}
	return Literals{required(emptyText, parsed)}
}

const (
	// maxTexts bounds the texts into which a part of an expression is spelled out, as [ab][cd] is into four.
	maxTexts = 16
	// rareSize is the length from which a longer literal filters no better.
	rareSize = 8
)

// emptyText has the one literal that every text contains.
var emptyText = []string{""}

// required returns literals of which a text contains one, if it has a match of re right after one of the prefixes.
// The prefixes matter because the parser turns "abc|abd.*" into "ab(?:c|d.*)".
func required(prefixes []string, re *syntax.Regexp) []string {
	if texts, ok := appendMatches(prefixes, re); ok {
		return texts
	}

	switch {
	case re.Op == syntax.OpCapture, re.Op == syntax.OpPlus, re.Op == syntax.OpRepeat && re.Min > 0:
		return required(prefixes, re.Sub[0])

	case re.Op == syntax.OpConcat:
		return requiredOfConcat(prefixes, re.Sub)

	case re.Op == syntax.OpAlternate:
		var union []string
		for _, branch := range re.Sub {
			union = append(union, required(prefixes, branch)...)
		}
		return distinct(union)
	}

	return prefixes
}

// requiredOfConcat is required for a sequence. All its parts must match, so the run with the best literals stands for all.
func requiredOfConcat(run []string, parts []*syntax.Regexp) []string {
	best := emptyText
	for _, part := range parts {
		if longer, ok := appendMatches(run, part); ok {
			run = longer
			continue
		}

		best = better(best, required(run, part))
		run = emptyText
	}

	return better(best, run)
}

// appendMatches returns each prefix followed by each text that re matches. It reports false if there are too many.
func appendMatches(prefixes []string, re *syntax.Regexp) (texts []string, ok bool) {
	switch re.Op {
	case syntax.OpEmptyMatch, syntax.OpBeginLine, syntax.OpEndLine, syntax.OpBeginText, syntax.OpEndText,
		syntax.OpWordBoundary, syntax.OpNoWordBoundary:
		return prefixes, true

	case syntax.OpLiteral:
		return appendLiteral(prefixes, string(re.Rune)), true

	case syntax.OpCharClass:
		return appendClass(prefixes, re.Rune)

	case syntax.OpCapture, syntax.OpConcat:
		texts = prefixes
		for _, part := range re.Sub {
			if texts, ok = appendMatches(texts, part); !ok {
				return nil, false
			}
		}
		return texts, true

	case syntax.OpQuest:
		return appendBranches(prefixes, []*syntax.Regexp{{Op: syntax.OpEmptyMatch}, re.Sub[0]})

	case syntax.OpAlternate:
		return appendBranches(prefixes, re.Sub)
	}

	return nil, false
}

func appendLiteral(prefixes []string, literal string) (texts []string) {
	for _, prefix := range prefixes {
		texts = append(texts, prefix+fold(literal))
	}
	return texts
}

// appendClass is appendMatches for a character class, whose ranges are pairs of a lowest and a highest member.
func appendClass(prefixes []string, ranges []rune) (texts []string, ok bool) {
	for bounds := range slices.Chunk(ranges, 2) {
		for c := bounds[0]; c <= bounds[1]; c++ {
			texts = distinct(append(texts, appendLiteral(prefixes, string(c))...))
			if len(texts) > maxTexts {
				return nil, false
			}
		}
	}

	// An empty class matches nothing. Without a text, no later class would reach the limit.
	return texts, len(texts) > 0
}

// appendBranches is appendMatches for an alternation.
func appendBranches(prefixes []string, branches []*syntax.Regexp) (texts []string, ok bool) {
	for _, branch := range branches {
		more, ok := appendMatches(prefixes, branch)
		texts = distinct(append(texts, more...))
		if !ok || len(texts) > maxTexts {
			return nil, false
		}
	}

	return texts, true
}

// better returns the literals that fewer texts are likely to contain.
func better(a, b []string) []string {
	sizeA := min(shortest(a), rareSize)
	sizeB := min(shortest(b), rareSize)
	if sizeA > sizeB || sizeA == sizeB && len(a) <= len(b) {
		return a
	}

	return b
}

// shortest returns the length of the shortest literal, or 0 if there is none.
func shortest(literals []string) int {
	if len(literals) == 0 {
		return 0
	}
	return len(slices.MinFunc(literals, func(a, b string) int { return len(a) - len(b) }))
}

func distinct(texts []string) []string {
	slices.Sort(texts)
	return slices.Compact(texts)
}

func fold(text string) string { return string(appendFolded(nil, text)) }
