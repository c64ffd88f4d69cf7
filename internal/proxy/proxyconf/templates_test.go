package proxyconf

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestRewriteHasOnePath(t *testing.T) {
	for _, line := range []string{"rewrite /a /b", "rewrite /a /b for_server"} {
		if _, _, err := Parse("conf", "drover {\nsite * {\nfiles /www\n"+line+"\n}\n}"); err == nil {
			t.Errorf("%s is accepted", line)
		}
	}
}

// A group of the path has always been escaped, so the note on 0.4.0 is only for a group of another text.
func TestInheritedGroupsGetANote(t *testing.T) {
	const site = "drover {\nsite * {\nredirect \"/?a={1}\"\n%s {\ncharset gbk\n}\nwhen \"{header.B}\" {\ncharset gbk\n}\n}\n}"

	for condition, want := range map[string]bool{`when_regex "{header.A}" (.*)`: true, `path_regex (.*)`: false} {
		_, findings, err := Parse("conf", fmt.Sprintf(site, condition))
		must.NoError(t, err)

		if got := strings.Contains(fmt.Sprint(findings), "{1:raw}"); got != want {
			t.Errorf("%s: got %v", condition, findings)
		}
	}
}
