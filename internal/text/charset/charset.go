// Package charset deals with text that is not plain UTF-8: byte-order marks, UTF-16, and the GBK of old Chinese files.
package charset

import (
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/simplifiedchinese"
	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// BOM is the byte-order mark in UTF-8.
const BOM = "\ufeff"

// NewReader skips a byte-order mark, and converts to UTF-8 if the mark indicates UTF-16. Other text keeps its bytes.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, utf.BOMOverride(transform.Nop))
}

// Decode returns a file's content without its byte-order mark, converted to UTF-8 if the mark indicates UTF-16. The
// result form names the encoding that it found, or is empty if the text is unchanged.
func Decode(file string) (text, form string) {
	if text, ok := strings.CutPrefix(file, BOM); ok {
		return text, "UTF-8 with a byte-order mark"
	}

	if !strings.HasPrefix(file, "\xff\xfe") && !strings.HasPrefix(file, "\xfe\xff") {
		return file, ""
	}

	text, _, err := transform.String(utf.BOMOverride(transform.Nop), file)
	if err != nil || text == file {
		return file, ""
	}

	return text, "UTF-16"
}

// Readable returns text as valid UTF-8, to be shown. It decodes words that look like GBK, and escapes other bad bytes.
func Readable(text string) string {
	if utf8.ValidString(text) {
		return text
	}

	var out strings.Builder
	for word := range strings.SplitAfterSeq(text, " ") {
		if decoded, ok := fromGBK(word); ok {
			word = decoded
		}
		out.WriteString(Escape(word))
	}

	return out.String()
}

func fromGBK(word string) (string, bool) {
	if utf8.ValidString(word) || !hasHighPair(word) {
		return "", false
	}

	text, err := simplifiedchinese.GB18030.NewDecoder().String(word)
	return text, err == nil && !strings.ContainsFunc(text, func(c rune) bool {
		return c == utf8.RuneError || unicode.Is(unicode.Co, c)
	})
}

// hasHighPair reports whether word has two non-ASCII bytes in a row. That distinguishes GBK, where a common Chinese
// character has two such bytes, from Latin-1, where an accented letter mostly stands alone.
func hasHighPair(word string) bool {
	for i := 1; i < len(word); i++ {
		if word[i-1] >= utf8.RuneSelf && word[i] >= utf8.RuneSelf {
			return true
		}
	}
	return false
}

// Escape returns valid UTF-8 as it is. In other text it writes each byte above ASCII as \xNN.
func Escape(text string) string {
	if utf8.ValidString(text) {
		return text
	}

	var out strings.Builder
	for _, c := range []byte(text) {
		if c < utf8.RuneSelf {
			out.WriteByte(c)
		} else {
			fmt.Fprintf(&out, `\x%02x`, c)
		}
	}

	return out.String()
}
