package syntax

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/text/input"
)

// splitWords splits text at blanks outside of quotes, and removes the quotes.
func splitWords(text string) []string {
	if strings.IndexByte(text, '"') < 0 && strings.IndexByte(text, '\'') < 0 {
		return strings.Fields(text)
	}
	return scanWords(plainBlanks(text), false)
}

// cutWord splits text at its first run of blanks.
func cutWord(text string) (word, rest string) {
	i := strings.IndexFunc(text, unicode.IsSpace)
	if i < 0 {
		return text, ""
	}
	return text[:i], strings.TrimSpace(text[i:])
}

// plainBlanks replaces each non-breaking or full-width blank outside of quotes with a space.
func plainBlanks(text string) string {
	if !strings.ContainsFunc(text, input.IsWideBlank) || !utf8.ValidString(text) { // GBK can look like such a blank
		return text
	}

	var out strings.Builder
	from := 0
	scanOutside(text, func(i int) int {
		c, size := utf8.DecodeRuneInString(text[i:])
		if input.IsWideBlank(c) {
			out.WriteString(text[from:i] + " ")
			from = i + size
		}
		return i + size - 1
	})

	return out.String() + text[from:]
}

// Escaped returns the statement's words with their escapes resolved: \a \b \E \f \n \r \t \v, up to three octal digits,
// \xHH, and \cC for a control character. Before any other character, the backslash is dropped. A wide blank in the
// middle of the value belongs to it, as in a Chinese text to look for.
func (s *Statement) Escaped() []string {
	keyword, value := cutWord(strings.TrimSpace(s.Text))
	return Split(strings.TrimSpace(keyword + " " + value))
}

// Split splits text at blanks outside of quotes, removes the quotes, and resolves escapes as Escaped does.
func Split(text string) []string { return scanWords(text, true) }

func scanWords(text string, escapes bool) []string {
	var words []string
	var word strings.Builder
	var quote byte
	begun := false
	for i := 0; i < len(text); i++ {
		c := text[i]
		mayEscape := c == '\\' && i+1 < len(text)
		switch {
		case mayEscape && (escapes || text[i+1] == quote && quote != 0):
			begun = true

			if escapes {
				i += resolveEscape(&word, text[i+1:])
			} else {
				i++
				word.WriteByte(text[i])
			}

		case quote == 0 && (c == '"' || c == '\''):
			quote = c
			begun = true

		case c == quote && quote != 0:
			quote = 0

		case quote == 0 && strings.IndexByte(" \t\r", c) >= 0:
			if begun {
				words = append(words, word.String())
				word.Reset()
				begun = false
			}

		default:
			word.WriteByte(c)
			begun = true
		}
	}

	if begun {
		words = append(words, word.String())
	}

	return words
}

var letterEscapes = map[byte]byte{'a': 7, 'b': 8, 'E': 27, 'f': 12, 'n': 10, 'r': 13, 't': 9, 'v': 11}

// resolveEscape writes the byte for the escape at the start of text, which follows the backslash. It returns how many
// bytes of text it consumed.
func resolveEscape(word *strings.Builder, text string) int {
	c := text[0]
	if letter, ok := letterEscapes[c]; ok {
		word.WriteByte(letter)
		return 1
	}

	n := 0
	switch {
	case c >= '0' && c <= '7':
		for n < 3 && n < len(text) && text[n] >= '0' && text[n] <= '7' {
			n++
		}
		value, _ := strconv.ParseUint(text[:n], 8, 16)
		word.WriteByte(byte(value))
		return n

	case c == 'x': // two digits at most, as since keepalived 2.3
		for n < min(2, len(text)-1) && strings.IndexByte("0123456789abcdefABCDEF", text[n+1]) >= 0 {
			n++
		}

		if n > 0 {
			value, _ := strconv.ParseUint(text[1:n+1], 16, 8)
			word.WriteByte(byte(value))
			return n + 1
		}

	case c == 'c' && len(text) > 1:
		word.WriteByte(text[1] & 0x1f)
		return 2
	}

	word.WriteByte(c)
	return 1
}
