package ui

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/width"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Width returns the width of a text on a terminal, where Chinese characters take two columns.
func Width(text string) (n int) {
	for _, c := range text {
		kind := width.LookupRune(c).Kind()
		if kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
			n++
		}
		n++
	}

	return n
}

// WrapWords breaks a text between words into at least one line.
func WrapWords(text string, width int) []string {
	lines := []string{""}
	for word := range strings.FieldsSeq(text) {
		switch last := &lines[len(lines)-1]; {
		case *last == "":
			*last = word
		case utf8.RuneCountInString(*last+word) < width:
			*last += " " + word
		default:
			lines = append(lines, word)
		}
	}

	return lines
}

// firstLineOf returns the longest start of text that fits in room columns. It breaks at a space, and keeps a quoted
// command whole if it can.
func firstLineOf(text string, room int) string {
	var end, blank, unquoted int
	quoted := false
	for i, c := range text {
		end = i
		quoted = quoted != (c == '"')
		if c == ' ' {
			blank = i
			if !quoted {
				unquoted = i
			}
		}

		room -= Width(string(c))
		if room < 0 {
			break
		}
	}

	return strings.TrimSpace(text[:cmp.Or(unquoted, blank, end)])
}

var controlCharacters = lazy.Compile(`\p{Cc}`)

// WithoutControls replaces control characters with spaces, so that another user's text can't send commands to the
// terminal.
func WithoutControls(text string) string { return controlCharacters.ReplaceAllString(text, " ") }
