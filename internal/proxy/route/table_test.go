package route

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestCompileNamesTheMistake(t *testing.T) {
	site := func(file string, hosts ...string) model.Site {
		return model.Site{At: syntax.Position{File: file, Line: 3}, Listen: port80, Hosts: hosts}
	}
	for want, sites := range map[string][]model.Site{
		"<nil>": {site("f", "a", "a", "a.*"), site("f", "b.*")},
		"f:3: a on :80 already belongs to the site at line 3":   {site("f", "a"), site("f", "a")},
		"g:3: * on :80 already belongs to the site at f:3":      {site("f", "*"), site("g", "*")},
		"f:3: *.a on :80 already belongs to the site at line 3": {site("f", "*.a"), site("f", "*.a")},
		"f:3: a.* on :80 already belongs to the site at line 3": {site("f", "a.*"), site("f", "a.*")},
		`"body": a rule can't test this`:                        {{Rules: []model.Rule{{When: []model.Condition{{On: "body"}}}}}},
	} {
		if _, err := Compile(&model.Config{Sites: sites}); fmt.Sprint(err) != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// A reload keeps the cache and the rate limit of a rule that only moves. Two rules share neither.
func TestKeysSurviveAReload(t *testing.T) {
	keys := func(path string, patterns ...string) [2]string {
		site := model.Site{Default: model.Actions{Cache: &model.Cache{}}}
		for _, p := range patterns {
			site.Rules = append(site.Rules, model.Rule{When: paths(p), Guards: model.Guards{Limit: &model.Limit{Requests: 1}}})
		}
		m := compile(t, site).Lookup(get(path))
		return [2]string{m.Actions.Key, m.Limits[0].Key}
	}

	a := keys("/a", "/a", "/b")
	moved := keys("/a", "/b", "/a")
	b := keys("/b", "/a", "/b")
	if a != moved || a[0] == b[0] || a[1] == b[1] {
		t.Errorf("/a has %q, then %q; /b has %q", a, moved, b)
	}
}
