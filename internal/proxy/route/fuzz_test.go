package route

import (
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func joined(parts ...string) *rapid.Generator[string] {
	return rapid.Map(rapid.SliceOfN(rapid.SampledFrom(parts), 0, 9), func(s []string) string { return strings.Join(s, "") })
}

// matchesAsRegexp holds patterns against the regular expressions that say the same.
func matchesAsRegexp(t *rapid.T) {
	text := joined("a", "B", "/", "é", "*", "*", "?", "[a-b]", "[!a]", `\*`).Draw(t, "pattern")
	name := joined("a", "A", "b", "B", "/", "é", "*").Draw(t, "name")

	fold := rapid.Bool().Draw(t, "fold")
	expression := "^" + strings.NewReplacer(`\*`, `\*`, "*", ".*", "?", ".", "[!", "[^").Replace(text) + "$"
	if fold {
		expression = "(?i)" + expression
	}

	p, err := compilePattern(text, fold)
	if want := regexp.MustCompile(expression).MatchString(name); err != nil || p.match(name) != want {
		t.Fatalf("got %v, %v; want %v", !want, err, want)
	}
}

// serverViews returns the paths that simple models of real servers see.
func serverViews(raw string) []string {
	decode := func(s string) string {
		s, _ = url.PathUnescape(s)
		return s
	}

	parameters := regexp.MustCompile(`;[^/]*`)
	resolved := (&url.URL{Path: "/"}).ResolveReference(&url.URL{Path: decode(raw)}).Path

	return []string{
		path.Clean(decode(raw)),                                  // nginx
		path.Clean(decode(parameters.ReplaceAllString(raw, ""))), // Tomcat
		path.Clean(strings.ReplaceAll(decode(raw), `\`, "/")),    // IIS
		decode(path.Clean(raw)),                                  // net/http's ServeMux
		decode(raw),                                              // routers that clean nothing
		resolved,                                                 // RFC 3986
	}
}

// guardsAsServers checks that no server sees a guarded path in a request that passes, and that
// actions follow nginx's view.
func guardsAsServers(table *Table) func(*rapid.T) {
	return func(t *rapid.T) {
		raw := "/" + joined("/", "/", "/a/", "a", "b", "..", "/../", ".", "%2f", "%2e", "%61", `\`, "%5c", ";").Draw(t, "path")
		m := table.Lookup(get(raw))
		views := serverViews(raw)
		if slices.ContainsFunc(views, func(p string) bool { return strings.HasPrefix(p+"/", "/a/") }) && !m.Forbidden {
			t.Fatalf("it passes, and servers see %q", views)
		}
		if m.Forbidden && !strings.Contains(strings.ReplaceAll(raw, "%61", "a"), "a") {
			t.Fatal("it is refused without a reason")
		}
		if path.Clean(m.Path) != views[0] || (m.Actions.Rule != nil) != strings.HasPrefix(m.Path, "/a/") {
			t.Fatalf("path %q with rule %v, want %q", m.Path, m.Actions.Rule, views[0])
		}
	}
}

func guarded(t testing.TB) *Table {
	return compile(t, model.Site{Rules: []model.Rule{{When: paths("/a/*"), Guards: office}}})
}

func TestPatterns(t *testing.T) { rapid.Check(t, matchesAsRegexp) }
func TestReadings(t *testing.T) { rapid.Check(t, guardsAsServers(guarded(t))) }
func FuzzPatterns(f *testing.F) { f.Fuzz(rapid.MakeFuzz(matchesAsRegexp)) }
func FuzzReadings(f *testing.F) { f.Fuzz(rapid.MakeFuzz(guardsAsServers(guarded(f)))) }

// FuzzLookup checks that no pattern, prefix or request makes a lookup panic.
func FuzzLookup(f *testing.F) {
	f.Add("/[a-", "/a", "/%61/..;", "a=%")
	f.Add("/*[]-]?", "/é", "/%c3%a9//x", `a="`)

	f.Fuzz(func(_ *testing.T, pattern, prefix, uri, cookie string) {
		table, err := Compile(&model.Config{Sites: []model.Site{{Hosts: []string{"*"}, Listen: port80, Rules: []model.Rule{
			{When: paths(pattern), Guards: office, Actions: model.Actions{ReplacePrefix: &model.Prefix{From: prefix, To: "/"}}},
			{When: []model.Condition{{On: model.Cookie, Name: "a", Patterns: []string{pattern}}}, Guards: office},
		}}}})
		if err == nil {
			r := get(uri, "Cookie: "+cookie)
			table.Explain(r).Actions.ServerPath(r)
		}
	})
}

// A matcher that backtracks over all stars would need years for this.
func TestManyStars(t *testing.T) {
	p, err := compilePattern(strings.Repeat("*a", 30)+"*b?", false)
	if err != nil || p.match(strings.Repeat("a", 32<<10)) {
		t.Errorf("it matches, or %v", err)
	}
}
