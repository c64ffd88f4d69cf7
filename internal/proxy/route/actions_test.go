package route

import (
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestRedirectStaysOnTheSite(t *testing.T) {
	for _, c := range []struct{ name, to, uri, want string }{
		{"a slash before the path", "/{path}", "/example.net", "/example.net"},
		{"a backslash", "{path}", `/\example.net`, "/example.net"},
		{"the root", "{path}", "/", "/"},
		{"a host that the configuration names", "//example.net{path}", "/a", "//example.net/a"},
	} {
		table := compile(t, model.Site{Default: model.Actions{Redirect: &model.Redirect{To: model.Template(c.to)}}})
		r := get(c.uri)
		if got := table.Lookup(r).Actions.RedirectTo.Expand(r); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestPrefixFollowsTheCaseOfItsRule(t *testing.T) {
	for _, c := range []struct {
		ignoreCase bool
		path, want string
	}{{true, "/APP/x.css", "/x.css"}, {false, "/APP/x.css", "/APP/x.css"}, {true, "/other/../x.css", "/other/../x.css"}} {
		m := compile(t, model.Site{Rules: []model.Rule{{
			When:    []model.Condition{{On: model.Path, Patterns: []string{"/*"}, IgnoreCase: c.ignoreCase}},
			Actions: model.Actions{ReplacePrefix: &model.Prefix{From: "/app/"}},
		}}}).Lookup(get(c.path))

		if got := m.Actions.ServerPath(get(c.path)); got != c.want || m.BadPath {
			t.Errorf("%+v: got %s, refused: %t", c, got, m.BadPath)
		}
	}
}

func TestTemplateKnowsItsVariables(t *testing.T) {
	for text, want := range map[model.Template][2]bool{"{host}": {true, true}, "{host}:80": {true, false}, "{path}": {}, "host": {}} {
		compiled, err := ParseTemplate(text)
		if got := [2]bool{compiled.Uses("host"), compiled.Is("host")}; err != nil || got != want {
			t.Errorf("%s: uses and is host: got %v, %v, want %v", text, got, err, want)
		}
	}
}

func TestRuleInheritsTheRewrite(t *testing.T) {
	site := model.Actions{Rewrite: "/a", RewriteForServer: true}
	if got := Merge(site, model.Actions{Pool: "web"}); got.Rewrite != "/a" || !got.RewriteForServer {
		t.Errorf("got the rewrite %q, for the server: %t", got.Rewrite, got.RewriteForServer)
	}
}
