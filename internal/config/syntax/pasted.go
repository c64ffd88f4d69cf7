package syntax

import (
	"strings"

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
