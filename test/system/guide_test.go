package system

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/tier"
)

var update = flag.Bool("update", false, "write what the guide's commands print into its pages, where it differs")

// TestGuide types the pages of the guide from top to bottom, and compares what the commands print.
func TestGuide(t *testing.T) {
	t.Parallel()

	for _, page := range guidePages(t) {
		if other := pagesTestedElsewhere[page]; other != "" {
			if tests, _ := filepath.Glob("../../" + other + "/*_test.go"); len(tests) == 0 {
				t.Errorf("%s: %s has no tests", page, other)
			}
		} else if !slices.Contains(typedPages, page) {
			t.Errorf("no test types %s: add it to typedPages", page)
		}
	}

	for _, page := range typedPages {
		t.Run(page, func(t *testing.T) {
			tier.Case(t, page == "first-director.md" || page == "proxy.md")
			t.Parallel()
			follow(t, page)
		})
	}
}

func TestSlowGuide(t *testing.T) {
	tier.Slow(t)
	TestGuide(t)
}

func follow(t *testing.T, page string) {
	t.Helper()

	r := newReader(t)
	for _, f := range readFences(t, page) {
		switch {
		case f.Marks["not typed"] != "":
			continue
		case f.Marks["file"] != "":
			r.save(f.Marks["file"], f.Lines)
		case f.hasCommands() && len(f.commands()) == 0:
			t.Errorf("%s:%d: give these commands prompts, or the mark <!-- not typed: REASON -->", page, f.Line)
		}

		var fresh []string
		for _, c := range f.commands() {
			printed := r.do(c)
			if c.command != f.Marks["first"] {
				fresh = append(append(fresh, c.String()), printed...)
			}
		}

		if *update && f.isTranscript() {
			rewriteFence(t, page, f, fresh)
			rewriteFence(t, "zh/"+page, f, fresh)
		}
	}

	if r.hasLab() {
		t.Errorf("%s leaves its lab up, so the next page can't start one", page)
	}
}

func rewriteFence(t *testing.T, page string, f fence, fresh []string) {
	t.Helper()

	block := func(lines []string) string {
		var text strings.Builder
		for _, line := range lines {
			text.WriteString(strings.TrimRight("\n"+f.Indent+line, " "))
		}

		return text.String() + "\n" + f.Indent + "```"
	}

	text, err := os.ReadFile(guide + page)
	if err == nil {
		err = os.WriteFile(guide+page, []byte(strings.Replace(string(text), block(f.Lines), block(fresh), 1)), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestGuideInChinese checks that each page has a twin with the same commands, output and files. Comments may differ.
func TestGuideInChinese(t *testing.T) {
	t.Parallel()

	lines := func(page string) (all []string) {
		for _, f := range readFences(t, page) {
			if !f.hasCommands() && f.Marks["file"] == "" {
				continue
			}

			for _, line := range f.Lines {
				if !f.isTranscript() {
					line = remark.ReplaceAllString(line, "")
				}
				all = append(all, line)
			}
		}

		return all
	}

	for _, page := range guidePages(t) {
		if diff := cmp.Diff(lines(page), lines("zh/"+page)); diff != "" {
			t.Errorf("%s (-English +Chinese):\n%s", page, diff)
		}
	}
}
