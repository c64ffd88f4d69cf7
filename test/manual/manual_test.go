package manual

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestParse(t *testing.T) {
	page := strings.ReplaceAll(`# Title
'''
# a prompt, and no heading
'''
## Steps
1. On rs1:

   <!-- file: a.conf -->
   '''sh
   a {

       b
   }
   '''
`, "'''", "```")

	want := []Block{
		{Line: 2, Heading: "Title", Marks: map[string]string{}, Lines: []string{"# a prompt, and no heading"}},
		{Line: 9, Heading: "Steps", Language: "sh", Indent: "   ", Marks: map[string]string{"file": "a.conf"}, Lines: []string{"a {", "", "    b", "}"}},
	}
	if diff := cmp.Diff(want, parse(page)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
