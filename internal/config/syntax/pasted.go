package syntax

import (
	"strings"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/text/input"
)

// warnOfPasted warns of the first character in text that only looks plain. The text keeps its meaning.
func (r *reader) warnOfPasted(keyword, text string) {
	if _, found := input.FindInValue(text); !found {
		return
	}

	if l, found := input.FindInValue(plainBlanks(text)); found {
		r.Add(Finding{
			At:       r.at,
			Severity: Warning,
			Keyword:  keyword,
			Reason:   l.String(),
			Advice:   true,
			Misread:  standsForSyntax(l, text),
		})
	}
}

// standsForSyntax reports whether l can hardly be meant in text: it is invisible, starts an option,
// or opens a quote. An apostrophe or a dash in a sentence may be meant.
func standsForSyntax(l input.Lookalike, text string) bool {
	for word := range strings.FieldsSeq(text) {
		if rest, starts := strings.CutPrefix(word, string(rune(l))); starts && rest != "" {
			return l.Plain() == "-" || !strings.ContainsAny(text, `"'`)
		}
	}
	return l.Plain() == ""
}

// warnOfHiddenLine warns of text in a comment that an editor may show as a line of its own.
func (r *reader) warnOfHiddenLine(comment string) {
	if !utf8.ValidString(comment) { // In GBK, the same bytes are parts of other characters.
		return
	}

	isSeparator := func(c rune) bool { return c == '\u2028' || c == '\u2029' }
	for shown := range strings.FieldsFuncSeq(comment, isSeparator) {
		if strings.TrimSpace(decomment(shown)) == "" {
			continue
		}

		r.Add(Finding{
			At:       r.at,
			Severity: Warning,
			Reason:   "the text after U+2028 or U+2029 is still part of the comment: use a plain line end",
			Advice:   true,
		})

		return
	}
}
