package route

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var (
	port80 = []model.Listener{{Address: ":80"}}
	office = model.Guards{Allow: []netip.Prefix{netip.MustParsePrefix("203.0.113.0/24")}}
)

func paths(patterns ...string) []model.Condition {
	return []model.Condition{{On: model.Path, Patterns: patterns}}
}

func compile(t testing.TB, sites ...model.Site) *Table {
	t.Helper()

	for i := range sites {
		sites[i].Listen = port80
		if sites[i].Hosts == nil {
			sites[i].Hosts = []string{"*"}
		}
	}

	table, err := Compile(&model.Config{Sites: sites})
	if err != nil {
		t.Fatal(err)
	}

	return table
}

// get returns a request from outside the office. headers are "Name: value".
func get(uri string, headers ...string) *Request {
	r := &Request{
		Listener: ":80", Scheme: "http", Method: "GET", Host: "example.com",
		Client: netip.MustParseAddrPort("198.51.100.9:4000"),
	}

	r.Path, r.Query, _ = strings.Cut(uri, "?")
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Add(name, value)
	}

	return r
}

func TestHosts(t *testing.T) {
	var sites []model.Site
	for _, name := range []string{"*", "blog.*", "*.example.com", "*.eu.example.com", "www.example.com", "2001:db8::1"} {
		sites = append(sites, model.Site{Hosts: []string{name}})
	}

	table := compile(t, sites...)
	for host, want := range map[string]string{
		"WWW.Example.com.:8080": "www.example.com", "a.b.example.com": "*.example.com", "a.eu.example.com": "*.eu.example.com",
		"blog.example.com": "*.example.com", "blog.example.net": "blog.*", "example.com": "*", "": "*", "xexample.com": "*",
		"[2001:DB8::1]:80": "2001:db8::1",
	} {
		if got := table.Site(":80", host).Name; got != want {
			t.Errorf("%q goes to %s, want %s", host, got, want)
		}
	}

	if table.Site(":81", "www.example.com") != nil {
		t.Error("a site is served on a listener that it does not have")
	}
}

func TestGuardsCoverEveryReading(t *testing.T) {
	table := compile(t, model.Site{Rules: []model.Rule{
		{When: []model.Condition{{On: model.Cookie, Name: "beta", Patterns: []string{"1"}}}, Actions: model.Actions{Pool: "next"}},
		{When: paths("/wp-admin/*", "/wp-login.php"), Guards: office},
		{When: append(paths("/api/*"), model.Condition{On: model.Header, Name: "x-key", Patterns: []string{"k"}, Not: true}), Guards: office},
		{When: append(paths("/shop/*"), model.Condition{On: model.Path, Patterns: []string{"*.css"}, Not: true}), Guards: office},
		{When: []model.Condition{{On: model.Cookie, Name: "debug", Patterns: []string{"on"}}}, Guards: office},
		{When: []model.Condition{{On: model.Query, Patterns: []string{"*do=drop*"}}}, Guards: office},
	}})

	refused := []*Request{
		get("/wp-admin/", "Cookie: beta=1"), get("/api/x"), get("/api/x", "X-Key: k", "X-Key: other"),
		get("/", "Cookie: debug=off; debug=on"), get("/", "Cookie: debug=off", `Cookie: a=b;debug="on"`), get("/", "Cookie: debug=%6fn"),
	}

	for uri := range strings.FieldsSeq(`/wp-admin /wp-login.php/x //wp-admin/ /x/../wp-admin/ /%77p-admin/ /wp-admin%2fx /x%2f..%2fwp-admin/
		/x/%2e%2e/wp-admin/ /wp-admin\x /x\..\wp-admin\ /wp-admin%5cx /wp-admin;a/x /wp-login.php;a /x/..;/wp-admin/ /wp-admin/../x
		/wp-admin//../x /a/../wp-admin//../x /a/../wp-admin/x%2f..%2f../y /a/../wp-admin/%2e%2e/y /;a%2fb/wp-admin/ /../wp-admin/.
		/shop/pay.php/x.css /shop/pay;.css /?do=%64rop&%zz`) {
		refused = append(refused, get(uri))
	}

	for _, r := range refused {
		if !table.Lookup(r).Forbidden {
			t.Errorf("%s?%s %v passes", r.Path, r.Query, r.Header)
		}

		r.Client = netip.MustParseAddrPort("[::ffff:203.0.113.5]:1")
		if table.Lookup(r).Forbidden {
			t.Errorf("%s is refused to the office", r.Path)
		}
	}

	for _, r := range []*Request{
		get("/"), get("/wp-administrator"), get("/wp-login.php5"), get("/x/wp-admin/"), get("/shop/v1.2/a.css"),
		get("/api/x", "X-Key: k"), get("/", "Cookie: xdebug=on"), get("/a%20b;c/../d"),
	} {
		if m := table.Lookup(r); m.Forbidden || m.BadPath {
			t.Errorf("%s %v is refused", r.Path, r.Header)
		}
	}

	for _, path := range []string{"", "x", "/%zz", "/%", "/a%00", "/wp-login.php#x"} {
		if !table.Lookup(get(path)).BadPath {
			t.Errorf("%q is taken for a path", path)
		}
	}
}

func TestActionsAndLimits(t *testing.T) {
	limit := &model.Limit{Requests: 5, Per: time.Second}
	table := compile(t, model.Site{
		Guards:  model.Guards{MaxBody: 10, Limit: limit},
		Default: model.Actions{Pool: "php", Cache: &model.Cache{}, Timeout: time.Minute},
		Rules: []model.Rule{
			{When: paths("/up/small"), Guards: model.Guards{MaxBody: 5, Limit: limit}, Actions: model.Actions{Answer: &model.Answer{Status: 200}}},
			{When: paths("/up/*"), Guards: model.Guards{MaxBody: 100}, Actions: model.Actions{Cache: &model.Cache{Off: true}}},
			{When: paths("*.css"), Actions: model.Actions{Pool: "static", Timeout: time.Second}},
		},
	})

	for uri, want := range map[string]string{
		"/":          "php 1m0s cache=true body=10 limits=1",
		"/a/b.css":   "static 1s cache=true body=10 limits=1",
		"/up/x.css":  "php 1m0s cache=false body=100 limits=1",
		"/up/small":  " 1m0s cache=true body=5 limits=2",
		"/up/../x":   "php 1m0s cache=true body=10 limits=1",
		"/up/..;/x":  "php 1m0s cache=false body=10 limits=1",
		"/up/a%20b/": "php 1m0s cache=false body=100 limits=1",
	} {
		m := table.Lookup(get(uri))
		got := fmt.Sprintf("%s %v cache=%v body=%d limits=%d",
			m.Actions.Pool, m.Actions.Timeout, m.Actions.Cache != nil, m.MaxBody, len(m.Limits))
		if got != want {
			t.Errorf("%s: got %q, want %q", uri, got, want)
		}
	}

	r := get("/up/x.css", "Cookie: a=b")
	if n := testing.AllocsPerRun(10, func() { table.Lookup(r) }); n != 0 {
		t.Errorf("a lookup allocates %v times", n)
	}
}

func TestRedirects(t *testing.T) {
	table := compile(t, model.Site{Canonical: "https://www.example.com", Default: model.Actions{Redirect: &model.Redirect{To: "{path}/", Status: 302}}})
	post, there := get("/"), get("//example.net")
	post.Method = "POST"
	there.Scheme = "https"
	there.Host = "WWW.example.com:443"

	for want, r := range map[string]*Request{
		"301 https://www.example.com/a%2fb?x=%zz;y": get("/a%2fb?x=%zz;y"), "308 https://www.example.com/": post, "302 /example.net/": there,
	} {
		a := table.Lookup(r).Actions
		if got := fmt.Sprint(a.Redirect.Status, " ", a.RedirectTo.Expand(r)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestServerPath(t *testing.T) {
	table := compile(t, model.Site{Default: model.Actions{ReplacePrefix: &model.Prefix{From: "/app", To: "/v1/"}}})
	for path, want := range map[string]string{
		"/appx%2fy": "/v1/x%2fy", "/%61ppx": "/v1/x", "//y/../appa%20b": "/v1/a%20b", "/other//x": "/other//x", "/app": "/v1/",
		"/app../x": "bad", "/app%2e%2e": "bad", "/app/..;/x": "bad", "/app/..%5cx": "bad", "/app..x": "/v1/..x",
	} {
		m := table.Lookup(get(path))
		got := m.Actions.ServerPath(get(path))
		if m.BadPath {
			got = "bad"
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}

func TestTemplates(t *testing.T) {
	r := get("/a?b", "X-A: 1", "X-A: 2")
	r.Host = "Example.com:81"

	for text, want := range map[model.Template]string{
		"{scheme}://{host}{uri} {http_host}": "http://example.com/a?b Example.com:81", "{client_ip}:{client_port}": "198.51.100.9:4000",
		`{{"a":{header.x-a}}`: `{"a":1, 2}`, "": "", QuoteTemplate("{{host}"): "{{host}",
		"{hots}": "unknown variable {hots} (did you mean {host}?)", "a{": `"a{": expected } after {; write {{ for a brace`,
	} {
		compiled, err := ParseTemplate(text)
		got := compiled.Expand(r)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestExplain(t *testing.T) {
	at := syntax.Position{File: "f", Line: 3}
	site := model.Site{Hosts: []string{"*.com"}, Rules: []model.Rule{{At: at, When: paths("/a.php"), Guards: office}, {When: paths("/*")}, {When: paths("*")}}}

	e := compile(t, site).Explain(get("/a.php/x"))
	got := fmt.Sprintln(e.Host, len(e.Rules), Describe([]model.Condition{*e.Rules[0].Failed}), e.Rules[1].Failed == nil, e.Guards[0].At, e.Guards[0].Refuses, e.Guards[0].Reading)
	if diff := cmp.Diff("*.com 2 path /a.php true {f 3} true /a.php/x\n", got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func BenchmarkLookup(b *testing.B) {
	for _, n := range []int{1, 10_000} {
		for _, prefix := range []string{"www", "*"} {
			b.Run(fmt.Sprint(n, prefix), func(b *testing.B) {
				sites := make([]model.Site, n)
				for i := range sites {
					sites[i].Hosts = []string{fmt.Sprintf("%s.site%d.example", prefix, i)}
					sites[i].Rules = []model.Rule{{When: paths("/wp-admin/*", "/wp-login.php"), Guards: office}, {When: paths("/images/*", "*.css", "*.js")}}
				}

				table := compile(b, sites...)
				r := get("/2026/12/a-post-with-a-long-name/")
				r.Host = "www.site0.example"

				for b.Loop() {
					table.Lookup(r)
				}
			})
		}
	}
}
