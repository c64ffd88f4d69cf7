package ui

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestScreenFitsAndLosesNothing(t *testing.T) {
	t.Parallel()

	letters := strings.NewReplacer(" ", "", "\n", "", "\x1b", "")
	cells := rapid.Custom(func(t *rapid.T) Cell {
		return Cell{Text: strings.Repeat(rapid.StringMatching(`[a-c "池\x1b]*`).Draw(t, "text"), rapid.IntRange(1, 30).Draw(t, "times")), Right: rapid.Bool().Draw(t, "right")}
	})
	rapid.Check(t, func(t *rapid.T) {
		rows := append([][]Cell{Header("A", "B", "C", "", "")}, rapid.SliceOfN(rapid.SliceOfN(cells, 5, 5), 1, 3).Draw(t, "rows")...)
		var got, want strings.Builder
		(&Screen{Printer: &Printer{Out: &got}}).Table(rows, 2)

		for _, c := range slices.Concat(rows...) {
			want.WriteString(c.Text)
		}

		for line := range strings.SplitSeq(got.String(), "\n") {
			if len(strings.ReplaceAll(line, "池", "..")) > 80 || strings.Contains(line, "\x1b") {
				t.Fatalf("line %q", line)
			}
		}

		if letters.Replace(got.String()) != letters.Replace(want.String()) {
			t.Fatalf("text is lost:\n%s", &got)
		}
	})
}
