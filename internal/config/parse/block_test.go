package parse

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

type toy struct {
	Parser
	size int
}

func toySize(b *toy) *int { return &b.size }

var toyKeywords = keyword.Table[toy]{
	Row("size length", "", Int(1, 9, toySize)),
	Once("width", "", Int(1, 9, toySize)),
	Ignored[toy]("colour", "all are grey"),
	Refused[toy]("engine", "it has none"),
	keyword.Number("depth", "N", "", 1, 9, toySize),
}

func TestLines(t *testing.T) {
	for _, row := range []struct {
		name, lines string
		size        int
		findings    []string
	}{
		{"an alias", "length 2", 2, nil},
		{"the last line counts", "size 2;size 3", 3, nil},
		{"once", "width 2;width 3", 3, []string{":2: width: it is given twice, so line 1 is ignored: remove one of them"}},
		{"unknown", "lenght 1;size 2", 2, []string{":1: lenght: unknown keyword in toy (did you mean length?)"}},
		{"ignored", "colour red", 0, []string{":1: colour: all are grey"}},
		{"refused", "engine", 0, []string{":1: engine: it has none"}},
		{"a row that returns its error", "depth 0", 0, []string{`:1: depth: "0": expected a number from 1 to 9`}},
	} {
		t.Run(row.name, func(t *testing.T) {
			var statements []syntax.Statement
			for i, line := range strings.Split(row.lines, ";") {
				statements = append(statements, syntax.Statement{At: syntax.Position{Line: i + 1}, Words: strings.Fields(line)})
			}

			var b toy
			Lines(&b, "toy", toyKeywords, statements)

			var findings []string
			for _, f := range b.Findings {
				findings = append(findings, f.String())
			}
			if diff := cmp.Diff(row.findings, findings); diff != "" || b.size != row.size {
				t.Errorf("size %d, want %d; findings (-want +got):\n%s", b.size, row.size, diff)
			}
		})
	}
}

// TestRowNeedsReader: no table can say that Drover acts on a keyword that nothing reads.
func TestRowNeedsReader(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("Row has accepted a nil function")
		}
	}()

	Row[toy]("size", "", nil)
}
