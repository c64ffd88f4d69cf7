package ui

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Width returns the width of a text on a terminal, where Chinese characters take two columns.
func Width(text string) int {
	n := 0
	for _, c := range text {
		switch width.LookupRune(c).Kind() {
		case width.EastAsianWide, width.EastAsianFullwidth:
			n += 2
		default:
			n++
		}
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
	var end, lastSpace, lastUnquotedSpace int
	quoted := false
	for i, c := range text {
		end = i

		switch c {
		case '"':
			quoted = !quoted
		case ' ':
			lastSpace = i
			if !quoted {
				lastUnquotedSpace = i
			}
		}

		room -= Width(string(c))
		if room < 0 {
			break
		}
	}

	return strings.TrimSpace(text[:cmp.Or(lastUnquotedSpace, lastSpace, end)])
}

// printable replaces each character that is not printable with a space.
func printable(text string) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return ' '
		}
		return c
	}, text)
}

var controlCharacters = lazy.Compile(`\p{Cc}`)

// WithoutControls replaces control characters with spaces, so that another user's text can't send commands to the
// terminal.
func WithoutControls(text string) string { return controlCharacters.ReplaceAllString(text, " ") }
