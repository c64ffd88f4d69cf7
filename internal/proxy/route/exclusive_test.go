package route

import (
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestExclusiveGuardYieldsUnderItsReadingOfTheHost(t *testing.T) {
	host := func(name string) model.Condition {
		return model.Condition{On: model.Header, Name: "Host", Patterns: []string{name}}
	}

	closed := model.Guards{Deny: networks("0.0.0.0/0"), Exclusive: true}
	table := compile(t, model.Site{Rules: []model.Rule{
		{When: append(paths("/open"), host("a.example"))},
		{When: append(paths("/any"), host("*"))},
		{When: []model.Condition{host("a.example")}, Guards: closed},
		{When: []model.Condition{host("b.example")}},
		{When: []model.Condition{host("b.example"), host("*:81")}, Guards: closed},
	}})

	for _, row := range []struct {
		host, path string
		refused    bool
	}{
		{"a.example", "/open", false},
		{"a.example:8080", "/open", false},
		{"A.example", "/open", false},
		{"a.example:8080", "/any", false},
		{"a.example", "/x", true},
		{"a.example:8080", "/x", true},
		{"A.example", "/x", true},
		{"b.example:81", "/x", true},
	} {
		r := get(row.path)
		r.Host = row.host
		if got := table.Lookup(r).Forbidden; got != row.refused {
			t.Errorf("%s%s: refused is %t", row.host, row.path, got)
		}
	}
}

func TestExclusiveGuardYieldsUnderItsReadingOfThePath(t *testing.T) {
	closed := model.Guards{Deny: networks("0.0.0.0/0"), Exclusive: true}
	table := compile(t, model.Site{Rules: []model.Rule{{When: paths("/a/open")}, {When: paths("/a/*"), Guards: closed}}})

	for path, want := range map[string]bool{"/a;x/open": false, "/a;x/other": true} {
		if got := table.Lookup(get(path)).Forbidden; got != want {
			t.Errorf("%s: refused is %t", path, got)
		}
	}
}
