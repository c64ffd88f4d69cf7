package input

import (
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/text/charset"
)

// Text returns the content of a file as UTF-8 with LF line ends, and without byte-order marks at the start of lines.
// All other bytes stay, so it is safe for text that holds secrets.
func Text(data string) string {
	text, _ := charset.Decode(data)
	text = strings.ReplaceAll(LineEnds(text), "\r\n", "\n")
	return strings.ReplaceAll(text, "\n"+charset.BOM, "\n") // left by joining files with cat
}

// LineEnds replaces each CR that ends a line by itself with LF. The result has the same length as text.
//
// In a text with LF line ends, a CR can also be the remains of a value that a script took from a CRLF file, as in
// "real_server 192.0.2.1\r 80". Such a CR stays, and counts as a blank.
func LineEnds(text string) string {
	if strings.Count(text, "\r") == strings.Count(text, "\r\n") {
		return text
	}
	if !strings.Contains(text, "\n") {
		return strings.ReplaceAll(text, "\r", "\n")
	}

	plain := strings.TrimSpace(text)
	oneComment := !strings.Contains(plain, "\n") && strings.IndexAny(plain, "#!") == 0 // unless CR ends its lines
	var out strings.Builder
	out.Grow(len(text))

	for line := range strings.Lines(text) {
		body := strings.TrimRight(line, "\r\n")
		end := line[len(body):]

		if oneComment || joinsLines(body) {
			body = strings.ReplaceAll(body, "\r", "\n")
		}

		out.WriteString(body)
		out.WriteString(end)
	}

	return out.String()
}

// joinsLines reports whether line has a CR, outside of double quotes, that the start of a statement follows directly.
func joinsLines(line string) bool {
	for i := 0; i < len(line)-1; i++ {
		next := rune(line[i+1])
		switch line[i] {
		case '"':
			i += strings.IndexByte(line[i+1:], '"') + 1
		case '\r':
			beginsStatement := unicode.IsLetter(next) || unicode.IsDigit(next) || strings.ContainsRune("#!}-$@~", next)
			if next < utf8.RuneSelf && beginsStatement {
				return true
			}
		}
	}

	return false
}

// Lines yields the lines of a Text, numbered from 1, without their line ends.
func Lines(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		number := 0
		for line := range strings.Lines(text) {
			number++
			if !yield(number, strings.TrimRight(line, "\r\n")) {
				return
			}
		}
	}
}

// IsWideBlank reports whether c is a blank outside of ASCII, such as the non-breaking or the full-width one.
// [strings.Fields] and [strings.TrimSpace] take these for blanks too.
func IsWideBlank(c rune) bool { return c >= utf8.RuneSelf && unicode.IsSpace(c) }

// Blanks replaces each wide blank with a space. Bytes that are not UTF-8 stay. Don't use it on quoted values.
func Blanks(text string) string {
	if !strings.ContainsFunc(text, IsWideBlank) {
		return text
	}

	var out strings.Builder
	for text != "" {
		c, size := utf8.DecodeRuneInString(text)
		if IsWideBlank(c) {
			out.WriteByte(' ')
		} else {
			out.WriteString(text[:size])
		}

		text = text[size:]
	}

	return out.String()
}
