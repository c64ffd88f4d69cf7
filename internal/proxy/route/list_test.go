package route

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

func TestListsFindAsEachPatternInTurn(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		texts := rapid.SliceOfN(joined("aBé", "aBé", "bab", "a", "/", "*", "*", "?", "[a-b]"), 0, 2*longList).Draw(t, "patterns")
		name := joined("aBé", "Abé", "ABÉ", "bab", "a", "/", "\xc3").Draw(t, "name")
		fold := rapid.Bool().Draw(t, "fold")

		var patterns []pattern
		for _, text := range texts {
			patterns = append(patterns, must.Get(compilePattern(text, fold)))
		}

		list := newPatternList(patterns)
		want := slices.IndexFunc(patterns, func(p pattern) bool { return p.match(name) })
		if got := list.first(name, func(i int) bool { return patterns[i].match(name) }); got != want {
			t.Fatalf("got %d, want %d", got, want)
		}
	})
}

func TestListsSkipPatternsThatCannotMatch(t *testing.T) {
	for _, row := range []struct {
		name, text string
		regex      bool
		copies     int
		wantTried  int
	}{
		{"a few globs that scan", "*a*robot*b", false, filterCost - 1, filterCost - 1},
		{"more of them", "*a*robot*b", false, filterCost, 0},
		{"a suffix", "*robot", false, 1, 1},
		{"a short list", "/a/*/robot/*", false, longList - 1, longList - 1},
		{"a long list", "/a/*/robot/*", false, longList, 0},
		{"an anchored expression", "^.*robot", true, 1, 1},
		{"an expression with a prefix", "robot.*", true, 1, 1},
		{"one alternation", "^robot|spider", true, 1, 0},
		{"an expression without a prefix", `\brobot`, true, 1, 0},
	} {
		p := must.Get(compileEither(row.text, row.regex, false))
		list := newPatternList(slices.Repeat([]pattern{p}, row.copies))

		tried := 0
		list.first("a browser", func(int) bool {
			tried++
			return false
		})

		if tried != row.wantTried {
			t.Errorf("%s: tried %d patterns, want %d", row.name, tried, row.wantTried)
		}
	}
}

func TestListsOfPrefixesDoNotReadALongText(t *testing.T) {
	p := must.Get(compilePattern("/admin/*", false))
	list := newPatternList(slices.Repeat([]pattern{p}, longList))

	if got := list.first(strings.Repeat("a", longList), func(int) bool { return true }); got != 0 {
		t.Errorf("got %d: the filter has run", got)
	}
}

func TestLongMapTakesItsFirstMatchingLine(t *testing.T) {
	cases := []model.Case{{Pattern: "robot7", Value: "early text"}}
	for i := range 100 {
		cases = append(cases, model.Case{Pattern: fmt.Sprintf(`\b(robot%d)\b`, i), Regex: true, IgnoreCase: true, Value: "{1}"})
	}

	cases = append(cases,
		model.Case{Pattern: "robot8", Value: "late text"},
		model.Case{Pattern: "*spider*", Value: "glob"},
		model.Case{Pattern: "^.$", Regex: true, Value: "no literal"},
	)

	agents := model.Map{Name: "agent", Of: "{header.User-Agent}", Cases: cases, Default: "browser"}
	table := compile(t, model.Site{Maps: []model.Map{agents}})

	for agent, want := range map[string]string{
		"robot7":              "early text",
		"robot8":              "robot8",
		"Robot99 and ROBOT70": "ROBOT70",
		"a spider, robot5":    "robot5",
		"a spider, robot500":  "glob",
		"x":                   "no literal",
		"robots":              "browser",
	} {
		r := get("/", "User-Agent: "+agent)
		table.Lookup(r)

		if got := must.Get(ParseTemplate("{map.agent}")).Expand(r); got != want {
			t.Errorf("%s: got %q, want %q", agent, got, want)
		}
	}
}
