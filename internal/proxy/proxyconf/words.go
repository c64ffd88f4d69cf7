package proxyconf

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// withEscapes returns statements in which the escapes between double quotes are resolved. Health checks keep the
// director's rules.
func withEscapes(statements []syntax.Statement) []syntax.Statement {
	statements = slices.Clone(statements)
	for i := range statements {
		s := &statements[i]
		if slices.Contains(checkSettings, s.Keyword()) || slices.Contains(checkKinds, s.Keyword()) {
			continue
		}

		if strings.Contains(s.Text, `\`) {
			if words := splitWords(s.Text); len(words) > 0 {
				s.Words = append([]string{s.Keyword()}, words[1:]...) // the editor's guard has judged this keyword
			}
		}

		s.Block = withEscapes(s.Block)
	}

	return statements
}

// splitWords splits a line at blanks outside quotes, and removes the quotes.
func splitWords(text string) (words []string) {
	var word strings.Builder
	var open rune
	begun := false
	for text != "" {
		c, size := utf8.DecodeRuneInString(text)
		switch {
		case c == '\\' && open != 0 && len(text) > 1:
			var value string
			value, size = unescape(text, open)
			word.WriteString(value)
		case open == 0 && (c == '"' || c == '\''):
			open = c
			begun = true
		case open != 0 && c == open:
			open = 0
		case open == 0 && unicode.IsSpace(c):
			if begun {
				words = append(words, word.String())
			}
			word.Reset()
			begun = false
		default:
			word.WriteString(text[:size])
			begun = true
		}

		text = text[size:]
	}

	if begun {
		words = append(words, word.String())
	}

	return words
}

// unescape returns the value and the length of the escape at the start of text. An unknown escape stays, for a pattern.
func unescape(text string, open rune) (value string, size int) {
	if rune(text[1]) == open {
		return text[1:2], 2
	}

	if i := strings.IndexByte(`\nrt`, text[1]); i >= 0 && open == '"' {
		return "\\\n\r\t"[i : i+1], 2
	}

	if len(text) >= 4 && text[1] == 'x' && open == '"' {
		if n, err := strconv.ParseUint(text[2:4], 16, 8); err == nil {
			return string([]byte{byte(n)}), 4
		}
	}

	return text[:2], 2
}

// needsQuotes reports whether the language would change a bare word.
func needsQuotes(word string) bool {
	return word == "" || strings.HasSuffix(word, ";") || strings.ContainsFunc(word, func(c rune) bool {
		return c <= ' ' || c > '~' || strings.ContainsRune(`"'\#!${}`, c)
	})
}

// quote returns the spelling of a word that splitWords reads back.
func quote(word string) string {
	if !needsQuotes(word) {
		return word
	}

	var out strings.Builder
	for word != "" {
		c, size := utf8.DecodeRuneInString(word)
		switch i := strings.IndexRune("\"\\\n\r\t", c); {
		case i >= 0:
			out.WriteString(`\` + `"\nrt`[i:i+1])
		case c == '$' && mayBeVariable(word[1:]), c < ' ', c > '~' && !unicode.In(c, unicode.Letter, unicode.Number):
			for _, b := range []byte(word[:size]) {
				fmt.Fprintf(&out, `\x%02x`, b)
			}
		default:
			out.WriteString(word[:size])
		}

		word = word[size:]
	}

	return `"` + out.String() + `"`
}

// mayBeVariable reports whether a dollar sign before this text could begin one of keepalived's variables.
func mayBeVariable(text string) bool {
	return text != "" && (text[0] == '{' || text[0] == '_' || unicode.IsLetter(rune(text[0])))
}

// quoteInCheck is quote for the values of checks, which have no escapes. Quoted and bare parts add up to one word.
func quoteInCheck(word string) string {
	if !needsQuotes(word) {
		return word
	}
	return `"` + strings.NewReplacer(`"`, `\"`, `\`, `"\"`, `$`, `$""`).Replace(word) + `"`
}

// withoutOutcome removes from one of the director's messages what the director does next. The proxy refuses the file.
func withoutOutcome(reason string) string {
	for _, outcome := range []string{
		": it is ignored", ": the check is ignored", ": the url is ignored", ": this one is ignored", ": the block is skipped",
		": the quote ends with the line", ": Drover takes the block as empty",
	} {
		reason, _, _ = strings.Cut(reason, outcome)
	}

	return reason
}
