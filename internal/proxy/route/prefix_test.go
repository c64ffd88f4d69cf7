package route

import (
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestPrefixKeepsEscapes(t *testing.T) {
	table := compile(t, model.Site{Default: model.Actions{ReplacePrefix: &model.Prefix{From: "/api/v1/", To: "/"}}})
	for _, row := range []struct{ name, path, want string }{
		{"a slash in a name", "/api/v1/projects/group%2Fname", "/projects/group%2Fname"},
		{"a slash as a name", "/api/v1/queues/%2F/jobs", "/queues/%2F/jobs"},
		{"a URL", "/api/v1/https%3A%2F%2Fexample.com%2Fa", "/https%3A%2F%2Fexample.com%2Fa"},
		{"a slash after the prefix", "/api/v1/%2Fdocs", "/%2Fdocs"},
		{"plain slashes merge", "//api//v1//a//b%2Fc/", "/a/b%2Fc/"},
		{"escaped slashes within the prefix", "/%2fapi%2F/%2F%761/a%2Fb", "/a%2Fb"},
		{"dot segments", "/api/v1/a/../b%2Fc", "/b/c"},
		{"escaped dot segments", "/api/v1/a%2F%2e%2e%2Fb", "/b"},
	} {
		if m := table.Lookup(get(row.path)); m.BadPath || m.Actions.ServerPath(get(row.path)) != row.want {
			t.Errorf("%s: got %s, refused: %t, want %s",
				row.name, m.Actions.ServerPath(get(row.path)), m.BadPath, row.want)
		}
	}
}

func TestPrefixGivesAFileOneName(t *testing.T) {
	for name, actions := range map[string]model.Actions{"files": {Files: &model.Files{Root: "/srv"}}, "try_files": {TryFiles: &model.TryFiles{}}} {
		actions.ReplacePrefix = &model.Prefix{From: "/app/", To: "/"}
		if got := (&Actions{Actions: actions}).ServerPath(get("/app/%2Fa/%2Fb")); got != "/a/b" {
			t.Errorf("%s: got %s, want /a/b", name, got)
		}
	}
}
