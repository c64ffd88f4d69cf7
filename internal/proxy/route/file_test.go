package route

import (
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func mount(from, root, to string) model.Rule {
	return model.Rule{When: paths(from + "*"), Actions: model.Actions{Files: &model.Files{Root: root}, ReplacePrefix: &model.Prefix{From: from, To: to}}}
}

var www = model.Actions{Files: &model.Files{Root: "/www"}}

func TestGuardsCoverTheServedFile(t *testing.T) {
	index := Served{Name: "/r/index.html", Index: "index.html"}
	fallback := Served{Name: "/index.html", Fallback: true}
	allBut := []model.Condition{{On: model.Path, Patterns: []string{"/pub/*"}, Not: true}}
	for _, row := range []struct {
		name, path string
		file       Served
		when       []model.Condition
		want       string
	}{
		{"an index", "/r/", index, paths("*.html"), "/r/index.html"},
		{"another index", "/r/", index, paths("/index.html"), ""},
		{"no guard applies twice", "/r/", index, paths("/r/*"), ""},
		{"the folder of an index", "/r/index.html", Served{Name: index.Name}, paths("/r/"), "/r/"},
		{"a fallback", "/pub/x", fallback, allBut, "/index.html"},
		{"the folder of a fallback", "/x", fallback, paths("/"), ""},
		{"a link", "/x", Served{Name: "/x", Target: "/r/a"}, paths("/r/*"), "/r/a"},
		{"the folder of a link", "/x", Served{Name: "/x", Target: "/r/a"}, paths("/r/"), ""},
		{"a link that publishes", "/pub/x", Served{Name: "/pub/x", Target: "/a"}, append(paths("/*"), allBut...), ""},
		{"an index below a prefix", "/app/", index, paths("/app/index.html"), "/app/index.html"},
		{"a link below a prefix", "/app/x", Served{Name: "/r/x", Target: "/r/a"}, paths("/app/a"), "/app/a"},
		{"a fallback outside the prefix", "/app/x", fallback, paths("/index.html"), "/index.html"},
		{"the same name in another root", "/other/x", fallback, paths("/index.html"), ""},
	} {
		r := get(row.path)
		got := ""
		m := compile(t, model.Site{Default: www, Rules: []model.Rule{
			mount("/app/", "/www", "/r/"), mount("/other/", "/other", "/r/"), {When: row.when, Guards: office},
		}}).Lookup(r)
		for _, step := range m.FileGuards(r, row.file) {
			got += step.Reading
		}

		if got != row.want || !m.Site.GuardsPaths {
			t.Errorf("%s: covers %q, want %q", row.name, got, row.want)
		}
	}
}

func TestBypasses(t *testing.T) {
	stripped := model.Rule{When: paths("/v1/*"), Actions: model.Actions{Pool: "a", ReplacePrefix: &model.Prefix{From: "/v1", To: "/"}}}
	guarded, limited := stripped, stripped
	guarded.Guards = office
	limited.Guards.MaxBody = 1

	for _, row := range []struct {
		name string
		site model.Actions
		rule model.Rule
		want string
	}{
		{"the same pool", model.Actions{Pool: "a"}, stripped, "/v1/admin/*"},
		{"another pool", model.Actions{Pool: "ab"}, stripped, ""},
		{"with a guard of its own", model.Actions{Pool: "a"}, guarded, ""},
		{"with only a limit", model.Actions{Pool: "a"}, limited, "/v1/admin/*"},
		{"a folder within", www, mount("/a/", "/www/admin", "/"), "/a/*"},
		{"a folder around", www, mount("/admin/", "/www/staff", "/"), "/staff/*"},
		{"another prefix", www, mount("/a/", "/www", "/public/"), ""},
	} {
		got := ""
		site := model.Site{Canonical: "https://example.com", Default: row.site, Rules: []model.Rule{row.rule, {When: paths("/admin/*"), Guards: office}}}
		for _, b := range compile(t, site).Bypasses() {
			got += b.Pattern
		}

		if got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}
