package ui

import (
	"strings"
	"testing"
)

func TestParagraph(t *testing.T) {
	t.Parallel()

	long := strings.Repeat("é", 76)
	wide := strings.Repeat("中", 38)
	for text, want := range map[string]string{
		wide + " 中文":         wide + "\n  中文\n",
		"":                   "\n",
		"  base:    one":     "  base:    one\n",
		"a\x1b[2J\nb\xd6":    "a [2J b?\n",
		"  " + long + " a b": "  " + long + " a\n    b\n",
	} {
		var got strings.Builder
		if err := (&Printer{Out: &got}).Paragraph(Plain, text, "  "); err != nil || got.String() != want {
			t.Errorf("%q: got %q, %v; want %q", text, got.String(), err, want)
		}
	}
}
