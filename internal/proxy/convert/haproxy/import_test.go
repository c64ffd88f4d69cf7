package haproxy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/convert/samples"
	"github.com/drover-lvs/drover/test/must"
)

func lookup(name string) (string, bool) {
	value, ok := samples.Variables[name]
	return value, ok
}

func TestSamples(t *testing.T) {
	folder := samples.Folder(t)
	for _, s := range samples.HAProxy {
		t.Run(s.Name, func(t *testing.T) {
			result, err := Import(folder+"/conf", s.HAProxy(), lookup)
			s.Check(t, result, err)
		})
	}
}

func TestWholeFiles(t *testing.T) {
	for _, row := range []struct{ name, text, want string }{
		{"lost start", "http-request deny\n", "expected a section"},
		{"lost end", "listen web\nacl a path /adm", "without a line end"},
		{"address of an old version", "listen web :80\n", "<nil>"},
		{"variable that doubles", "global\n" + strings.Repeat("setenv A \"$A$A\"\n", 24), "too long"},
	} {
		if _, err := Import("conf", row.text, lookup); !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%s: got %v, want %s", row.name, err, row.want)
		}
	}
}

// HAProxy also ends a cookie at a comma. The difference matters where a cookie decides about access.
func TestAccessByCookieGetsARemark(t *testing.T) {
	const file = "listen web\nmode http\nbind :80\nserver a 192.0.2.1:80\nhttp-request %s if { req.cook(role) guest }\n"

	for action, want := range map[string]bool{
		"deny":                true,
		"allow":               true,
		"return status 404":   true,
		"set-header X-Role 1": false,
	} {
		result, err := Import("conf", fmt.Sprintf(file, action), lookup)
		must.NoError(t, err)

		rule := result.Lines[len(result.Lines)-1]
		if got := strings.Contains(rule.Reason, "only a semicolon ends a cookie"); got != want {
			t.Errorf("%s: remark: got %t, want %t; line: %+v", action, got, want, rule)
		}
	}
}
