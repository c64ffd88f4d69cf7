package convert

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/proxy/route"
)

const maxGlobs = 100

// These marks stand for ^ and $ while globs are built.
const begin, end = "\x01", "\x02"

// Globs returns globs for the texts in which a regular expression finds a match. If exact is false,
// the globs match those texts and more.
func Globs(expression string) (globs []string, exact bool) {
	exact = true
	re, err := syntax.Parse(expression, syntax.Perl)
	head, rest, found := strings.Cut(expression, "(?!")
	if err != nil && found && !strings.Contains(rest, "|") {
		re, err = syntax.Parse(head, syntax.Perl)
		exact = false
	}
	if err != nil || len(expression) > 2000 {
		return []string{"*"}, false
	}

	for _, g := range expand(re, &exact) {
		g = strings.TrimPrefix("*"+g+"*", "*"+begin)
		g = strings.TrimSuffix(g, end+"*")
		if strings.ContainsAny(g, begin+end) {
			return []string{"*"}, false
		}

		for strings.Contains(g, "**") && !strings.Contains(g, `\*`) {
			g = strings.ReplaceAll(g, "**", "*")
		}

		if !slices.Contains(globs, g) {
			globs = append(globs, g)
		}
	}

	return globs, exact
}

// expand returns the globs of one node. It clears exact where it has to use a wider glob.
func expand(re *syntax.Regexp, exact *bool) (globs []string) {
	switch re.Op {
	case syntax.OpEmptyMatch:
		return []string{""}

	case syntax.OpBeginText:
		return []string{begin}

	case syntax.OpEndText:
		return []string{end}

	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return []string{"?"}

	case syntax.OpLiteral:
		if !strings.ContainsAny(string(re.Rune), begin+end) { // such a character would be taken for an anchor
			return []string{literal(re)}
		}

	case syntax.OpCharClass:
		globs = class(re.Rune)

	case syntax.OpCapture:
		return expand(re.Sub[0], exact)

	case syntax.OpQuest:
		globs = append([]string{""}, expand(re.Sub[0], exact)...)

	case syntax.OpStar, syntax.OpPlus:
		if op := re.Sub[0].Op; op == syntax.OpAnyChar || op == syntax.OpAnyCharNotNL {
			if re.Op == syntax.OpPlus {
				return []string{"?*"}
			}
			return []string{"*"}
		}

	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			globs = append(globs, expand(sub, exact)...)
		}

	case syntax.OpConcat:
		globs = []string{""}
		for _, sub := range re.Sub {
			globs = product(globs, expand(sub, exact))
			if len(globs) > maxGlobs {
				break
			}
		}
	}

	if len(globs) == 0 || len(globs) > maxGlobs {
		*exact = false
		return []string{"*"}
	}

	return globs
}

func product(heads, tails []string) (all []string) {
	for _, head := range heads {
		for _, tail := range tails {
			all = append(all, head+tail)
		}
	}
	return all
}

func literal(re *syntax.Regexp) string {
	var out strings.Builder
	for _, c := range re.Rune {
		lower := unicode.ToLower(c)
		upper := unicode.ToUpper(c)
		if re.Flags&syntax.FoldCase != 0 && lower != upper {
			out.WriteString("[" + string(lower) + string(upper) + "]")
		} else {
			out.WriteString(route.QuoteGlob(string(c)))
		}
	}

	return out.String()
}

// class returns the glob of a character class, or nil if the class has characters that would need escapes.
func class(ranges []rune) []string {
	out := "["
	if len(ranges) > 2 && ranges[0] == 0 && ranges[len(ranges)-1] == unicode.MaxRune {
		out = "[^"
		ranges = slices.Clone(ranges[1 : len(ranges)-1])
		for i := 0; i < len(ranges); i += 2 {
			ranges[i], ranges[i+1] = ranges[i]+1, ranges[i+1]-1
		}
	}

	for pair := range slices.Chunk(ranges, 2) {
		if pair[0] <= ' ' || pair[1] > '~' || strings.ContainsAny(string(pair), `]\^-![*`) {
			return nil
		}

		out += string(pair[0])
		if pair[0] != pair[1] {
			out += "-" + string(pair[1])
		}
	}

	if len(ranges) == 0 {
		return nil
	}

	return []string{out + "]"}
}

// Regexp returns the regular expression of a glob, without anchors.
func Regexp(glob string) string {
	var out strings.Builder
	for i := 0; i < len(glob); i++ {
		switch c := glob[i]; {
		case c == '*':
			out.WriteString(".*")

		case c == '?':
			out.WriteByte('.')

		case c == '[' && strings.Contains(glob[i:], "]"):
			last := i + 1
			for last < len(glob)-1 && glob[last] != ']' {
				if glob[last] == '\\' && last < len(glob)-2 {
					last++
				}
				last++
			}

			set := glob[i+1 : last+1]
			if rest, not := strings.CutPrefix(set, "!"); not {
				set = "^" + rest
			}

			out.WriteString("[" + set)
			i = last

		case c == '\\' && i+1 < len(glob):
			i++
			fallthrough

		default:
			out.WriteString(regexp.QuoteMeta(glob[i : i+1]))
		}
	}

	return out.String()
}
