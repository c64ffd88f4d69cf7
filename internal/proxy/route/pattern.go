package route

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"unicode/utf8"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/text/glob"
)

// A pattern is a compiled glob whose wildcards match slashes too. Matching never returns to an
// earlier star, so its time is linear in the length of the text.
type pattern struct {
	text     string
	tokens   []token
	fold     bool           // ASCII letters match in either case
	regex    *regexp.Regexp // instead of tokens
	networks *netipx.IPSet  // instead of tokens, for an address
}

// A token is a star, a literal text, or one character of a set.
type token struct {
	star    bool
	literal string
	ranges  [][2]rune
	not     bool // with no ranges, that is "?"
}

const globCharacters = `*?[\`

func isGlob(text string) bool { return strings.ContainsAny(text, globCharacters) }

// QuoteGlob returns the pattern that matches only text.
func QuoteGlob(text string) string {
	var out strings.Builder
	for i := range len(text) {
		if strings.IndexByte(globCharacters, text[i]) >= 0 {
			out.WriteByte('\\')
		}
		out.WriteByte(text[i])
	}

	return quoteSigns(out.String())
}

func compilePattern(text string, fold bool) (pattern, error) {
	parsed, err := glob.Parse(text)
	if err != nil {
		return pattern{}, fmt.Errorf("%q: %w", text, err)
	}

	p := pattern{text: text, fold: fold}
	for rest := string(parsed); rest != ""; {
		var t token
		t, rest = cutToken(rest)
		last := len(p.tokens) - 1
		switch {
		case last >= 0 && t.literal != "" && p.tokens[last].literal != "":
			p.tokens[last].literal += t.literal
		case last < 0 || !t.star || !p.tokens[last].star:
			p.tokens = append(p.tokens, t)
		}
	}

	return p, nil
}

// cutToken splits off the first token of a glob.Pattern.
func cutToken(text string) (t token, rest string) {
	switch text[0] {
	case '*':
		return token{star: true}, text[1:]

	case '?':
		return token{not: true}, text[1:]

	case '\\':
		return token{literal: text[1:2]}, text[2:]

	case '[':
		rest, t.not = strings.CutPrefix(text[1:], "^")
		for rest != "" && rest[0] != ']' {
			var low, high rune
			low, rest = cutMember(rest)
			high = low
			if strings.HasPrefix(rest, "-") {
				high, rest = cutMember(rest[1:])
			}

			t.ranges = append(t.ranges, [2]rune{low, high})
		}

		return t, strings.TrimPrefix(rest, "]")
	}

	return token{literal: text[:1]}, text[1:]
}

func cutMember(text string) (rune, string) {
	text = strings.TrimPrefix(text, `\`)
	c, size := utf8.DecodeRuneInString(text)
	return c, text[size:]
}

// match reports whether the whole text matches a glob, or a part of it a regular expression.
func (p *pattern) match(text string) bool {
	if p.regex != nil {
		return p.regex.MatchString(text)
	} else if p.networks != nil {
		address, _ := netip.ParseAddr(text)
		return p.networks.Contains(address.Unmap())
	}

	next := 0
	afterStar := -1
	retry := "" // the text after what the last star has taken
	for {
		switch left := p.tokens[next:]; {
		case len(left) == 0 && text == "":
			return true
		case len(left) == 0:
		case !left[0].star:
			if size := left[0].take(text, p.fold); size > 0 {
				next++
				text = text[size:]
				continue
			}
		case len(left) == 1:
			return true
		case len(left) == 2 && left[1].literal != "":
			start := len(text) - len(left[1].literal)
			return start >= 0 && left[1].take(text[start:], p.fold) > 0
		default:
			next++
			afterStar = next
			retry = text
			continue
		}

		if afterStar < 0 || retry == "" {
			return false
		}

		_, size := utf8.DecodeRuneInString(retry)
		retry = retry[size:]
		next = afterStar
		text = retry
	}
}

// take returns how many bytes at the start of text the token matches.
func (t *token) take(text string, fold bool) int {
	if n := len(t.literal); n > 0 {
		if len(text) < n {
			return 0
		}
		if text[:n] == t.literal || fold && equalFold(text[:n], t.literal) {
			return n
		}

		return 0
	}

	c, size := utf8.DecodeRuneInString(text)
	if in := t.has(c) || fold && isLetter(c) && t.has(c^0x20); in == t.not {
		return 0
	}

	return size
}

func (t *token) has(c rune) bool {
	for _, r := range t.ranges {
		if r[0] <= c && c <= r[1] {
			return true
		}
	}
	return false
}

func isLetter(c rune) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }

// equalFold compares two texts of one length, and ignores the case of ASCII letters.
func equalFold(a, b string) bool {
	for i := range len(a) {
		if a[i] != b[i] && (!isLetter(rune(a[i])) || a[i]^0x20 != b[i]) {
			return false
		}
	}
	return true
}
