package glob

import (
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// slips are the marks of other notations. They are searched in a pattern's outline.
var slips = []struct {
	mark   *lazy.Regexp
	reason string
}{
	{lazy.Compile("[“”„‘’«»「」＂]|^['`]|['`]$"), `the quotes are part of the name: use " or none`},
	{lazy.Compile(`\{.*,|,.*\}`), "braces are part of the name: write a pattern for each choice"},
	{lazy.Compile(`^[,;]|[,;]$|[,;|][*/]|\..*[,;|].*\.|[，；、]`), "the separator is part of the name: put only blanks between patterns"},
	{lazy.Compile(`^ | $| /|\*.* \*\.`), "the blank is part of the name: quote each pattern by itself"},
	{lazy.Compile(`[＊？／]`), "a full-width character is no wildcard or slash: use *, ? or /"},
	{lazy.Compile(`^\^|\$$`), "it is no regular expression: leave out ^ and $"},
	{lazy.Compile(`^\*$`), `it matches every name: put " around a pattern with ! or #`},
	{lazy.Compile(`^~/`), "~ is not the home folder here: write the path"},
	{lazy.Compile(`^--exclude|^=`), "expected only patterns after the keyword"},
	{lazy.Compile(`\*\*/`), "** matches one folder, as * does: a name alone matches at any depth"},
}

// Doubt returns why a well-formed pattern probably does not match what its author meant, or "". A backslash before the
// character in question says that it is meant.
func Doubt(text string) string {
	outline, sets := split(text)
	for _, s := range slips {
		if s.mark.MatchString(outline) {
			return s.reason
		}
	}

	for _, set := range sets {
		if hasReversedRange(set) {
			return "a range that runs backwards matches nothing: put the lower end first"
		}

		if strings.Contains(set, "[.") ||
			strings.Contains(set, "[=") ||
			strings.Contains(set[1:], "[:") ||
			className.MatchString(set) {
			return "expected characters, ranges or a class such as [[:digit:]] in the brackets"
		}
	}

	return ""
}

// DoubtBytes is Doubt for a pattern that MatchBytes applies.
func DoubtBytes(text string) string {
	if _, sets := split(text); !isASCII(strings.Join(sets, "")) {
		return "brackets match one byte here: write a pattern for each character beyond ASCII"
	}
	return Doubt(text)
}

// split returns a pattern's outline, in which an underscore replaces each set and escaped byte, and
// its translated sets.
func split(text string) (outline string, sets []string) {
	var out strings.Builder
	for text != "" {
		var token string
		token, text, _ = next(text)
		if strings.HasPrefix(token, "[") {
			sets = append(sets, token)
		}
		if len(token) > 1 {
			token = "_"
		}

		out.WriteString(token)
	}

	return out.String(), sets
}

// hasReversedRange reports whether a translated set has a range such as z-a.
func hasReversedRange(set string) bool {
	var previous rune
	var escaped, inRange bool
	for _, c := range set {
		switch {
		case !escaped && c == '\\':
			escaped = true
		case !escaped && c == '-':
			inRange = true
		case inRange && c < previous:
			return true
		default:
			previous = c
			escaped = false
			inRange = false
		}
	}

	return false
}
