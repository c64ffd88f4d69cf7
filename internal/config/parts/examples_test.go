package parts

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/test/manual"
	"github.com/drover-lvs/drover/test/must"
)

// keywordsPage has the examples of examples.md. TestKeywordPage in package config checks that it is up to date.
const keywordsPage = "../../../docs/reference/keywords.md"

// A place says how to make a whole file of an example that belongs in another block.
type place struct {
	heading  string // of the example that has the outer block
	old, new string // a replacement in that example; EXAMPLE in new stands for the inner example
}

// places has a place for each comment that may begin an example.
var places = map[string]place{
	"# In a virtual_server block:": {"virtual_server", "slow_start 30\n", "EXAMPLE"},
	"# In a real_server block:":    {"virtual_server", "TCP_CHECK {\n        }\n", "EXAMPLE"},
	"# In a bgp block:":            {"bgp", "local_as 64497\n", "local_as 64497\nEXAMPLE"},
	"# In a discover block:":       {"discover", "file /etc/drover/web.json\n", "EXAMPLE"},
	"# In a dns_zone block:":       {"dns_zone", "name shop {", "EXAMPLE name shop {"},
}

// wholeFile returns the example as a file that can be loaded.
func wholeFile(t *testing.T, example manual.Block) string {
	t.Helper()

	p, isInner := places[example.Lines[0]]
	if !isInner {
		return example.Text()
	}

	outer := manual.Below(t, keywordsPage, p.heading)[0].Text()
	if !strings.Contains(outer, p.old) {
		t.Fatalf("the example of %s lacks %q", p.heading, p.old)
	}

	return strings.Replace(outer, p.old, strings.Replace(p.new, "EXAMPLE", example.Text(), 1), 1)
}

// TestExamples loads each example of the page, and expects no error, warning or note.
func TestExamples(t *testing.T) {
	t.Parallel()

	onPage := manual.Blocks(t, keywordsPage)
	if written := manual.Blocks(t, "examples.md"); len(written) != len(onPage) {
		t.Errorf("examples.md has %d examples, and the page has %d: do their headings agree?", len(written), len(onPage))
	}

	for _, example := range onPage {
		t.Run(example.Heading, func(t *testing.T) {
			file := wholeFile(t, example)
			if example.Heading == "client_check" { // as the text above the example says
				file += manual.Below(t, keywordsPage, "machines")[0].Text()
			}

			if _, findings := configtest.Load(t, file, All()...); len(findings) > 0 {
				t.Errorf("keywords.md:%d:\n%s", example.Line, strings.Join(findings, "\n"))
			}
		})
	}
}

// TestOwnBlocksHaveExamples demands an example of each block that keepalived lacks.
func TestOwnBlocksHaveExamples(t *testing.T) {
	t.Parallel()

	headings := []string{"drover", "client_check", "MYSQL_CHECK"}
	for _, p := range All() {
		for _, section := range p.Sections() {
			headings = append(headings, section.Title)
		}
	}

	for _, heading := range headings {
		block, _, _ := strings.Cut(heading, " of ")
		if !slices.ContainsFunc(manual.Below(t, keywordsPage, heading), opens(block)) {
			t.Errorf("no example below %q has the block %s", heading, block)
		}
	}

	// Our checks share one heading.
	page, err := os.ReadFile(keywordsPage)
	must.NoError(t, err)

	ownChecks := regexp.MustCompile(`\| (\w+_CHECK) \| acted on \| Drover's own`).FindAllStringSubmatch(string(page), -1)
	if len(ownChecks) == 0 {
		t.Error("the page lists none of our checks")
	}

	all := manual.Blocks(t, keywordsPage)
	for _, m := range ownChecks {
		if !slices.ContainsFunc(all, opens(m[1])) {
			t.Errorf("no example has a %s", m[1])
		}
	}
}

// opens returns a function that reports whether an example opens the block.
func opens(block string) func(manual.Block) bool {
	opening := regexp.MustCompile(`(?m)^ *` + block + ` .*\{$`)
	return func(example manual.Block) bool { return opening.MatchString(example.Text()) }
}
