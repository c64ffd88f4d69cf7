package haproxy

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestLongRuleGetsNamedACLs(t *testing.T) {
	many := strings.Repeat(" /a", 30)
	var e exporter
	e.line("http-request deny if { path%s }", many)
	e.line(`http-request deny if { path 'a  }'%s } METH_GET !{ query "it's \" }"%[1]s }`, many)

	want := `    http-request deny if { path... }
    acl test1 path 'a  }'...
    acl test2 query "it's \" }"...
    http-request deny if test1 METH_GET !test2
`

	if diff := cmp.Diff(want, strings.ReplaceAll(e.out.String(), many, "...")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestRuleAtTheLimit(t *testing.T) {
	for words, long := range map[int]bool{lineWords - 1: false, lineWords: true} {
		var e exporter
		if got := e.shorten("deny if { path" + strings.Repeat(" /a", words-5) + " }"); (got == "deny if test1") != long {
			t.Errorf("%d words: got %s", words, got)
		}
	}
}
