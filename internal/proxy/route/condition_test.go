package route

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A rule supplies the actions under our reading of a request, and its guards apply under any reading.
func TestConditions(t *testing.T) {
	const both, guardOnly, neither = "actions=true guards=true", "actions=false guards=true", "actions=false guards=false"
	on := func(p model.Property, name string, patterns ...string) model.Condition {
		return model.Condition{On: p, Name: name, Patterns: patterns}
	}

	not := func(c model.Condition) model.Condition {
		c.Not = true
		return c
	}

	folded := func(c model.Condition) model.Condition {
		c.IgnoreCase = true
		return c
	}

	cookie := on(model.Cookie, "a", "b c")
	header := on(model.Header, "x-a", "1")
	admin := on(model.Path, "", "/admin/*")
	for _, c := range []struct {
		name    string
		when    model.Condition
		request *Request
		want    string
	}{
		{"a method in another case", on(model.Method, "", "get"), get("/"), both},
		{"a host in another case", on(model.Host, "", "*.COM"), get("/"), both},
		{"another scheme", on(model.Scheme, "", "https"), get("/"), neither},
		{"the client's network", model.Condition{On: model.Source, Networks: networks("198.51.100.0/24")}, get("/"), both},
		{"a path in another case", admin, get("/Admin/x"), neither},
		{"the same with ignore_case", folded(admin), get("/Admin/x"), both},
		{"only letters have a case", folded(on(model.Path, "", "/@", "/[@]")), get("/`"), neither},
		{"a range with ignore_case", folded(on(model.Path, "", "/[b-d]")), get("/C"), both},
		{"above a range", on(model.Path, "", "/[b-d]"), get("/e"), neither},
		{"below a range", on(model.Path, "", "/[b-d]"), get("/a"), neither},
		{"within a range", on(model.Path, "", "/[b-d]"), get("/b"), both},
		{"a range in another case", on(model.Path, "", "/[b-d]"), get("/B"), neither},
		{"a star in the middle", on(model.Path, "", "/*/x?"), get("/a/x/xy"), both},
		{"an empty star", on(model.Path, "", "/*x?"), get("/xy"), both},
		{"a star skips no later wildcard", on(model.Path, "", "/*a?"), get("/bb"), neither},
		{"signs above the letters have no case", folded(on(model.Path, "", "/~")), get("/^"), neither},
		{"a quoted pattern", on(model.Path, "", QuoteGlob("/[a]*")), get("/[a]*"), both},
		{"a script before an escape", not(on(model.Path, "", "*.css")), get("/a.PHP/%61.css"), guardOnly},
		{"an escape in an exempt path", not(on(model.Path, "", "*.css")), get("/%61.css"), neither},
		{"a parameter before an escaped dot segment", admin, get("/x;%2fy/..%2fadmin/"), guardOnly},
		{"any query", on(model.Query, ""), get("/?a"), both},
		{"no query", on(model.Query, ""), get("/"), neither},
		{"a malformed escape stays", on(model.Query, "", "a %zz%"), get("/?%61+%zz%"), guardOnly},
		{"any value of a cookie", on(model.Cookie, "a"), get("/", "Cookie: a="), both},
		{"a later cookie", cookie, get("/", "Cookie: a=x; a=b c"), both},
		{"an encoded cookie", cookie, get("/", "Cookie: a=b+c"), guardOnly},
		{"another value of a cookie", cookie, get("/", "Cookie: a=x"), neither},
		{"the exempting cookie", not(on(model.Cookie, "a", "b+c")), get("/", "Cookie: a=b+c"), neither},
		{"another beside the exempting cookie", not(cookie), get("/", "Cookie: a=b c; a=x"), guardOnly},
		{"a repeated header", header, get("/", "X-A: 2", "X-A: 1"), both},
		{"another value of a header", header, get("/", "X-A: 2"), neither},
		{"joined headers", on(model.Header, "x-a", "1, 2"), get("/", "X-A: 1", "X-A: 2"), guardOnly},
		{"headers that a CDN has joined", header, get("/", "X-A: 2, 1"), guardOnly},
		{"an exempting header with a comma", not(on(model.Header, "x-a", "1*")), get("/", "X-A: 1, 2"), neither},
		{"a later parameter", on(model.Query, "", "a=1"), get("/?a=0&%61=1&b"), guardOnly},
		{"other parameters", on(model.Query, "", "a=1", ""), get("/?a=0&&ba=1"), neither},
		{"the exempting parameter", not(on(model.Query, "", "a=1&b*")), get("/?a=1&b=2&b=3"), neither},
		{"another value after it", not(on(model.Query, "", "*a=1*")), get("/?a=1&%61=2"), guardOnly},
		{"another value before it", not(on(model.Query, "", "*a=1*")), get("/?a=2&a=1"), guardOnly},
		{"the exempting Host header", not(on(model.Header, "host", "example.com")), get("/"), neither},
		{"the Host header", on(model.Header, "host", "example.com"), get("/"), both},
	} {
		m := compile(t, model.Site{Rules: []model.Rule{{When: []model.Condition{c.when}, Guards: office}}}).Lookup(c.request)
		if got := fmt.Sprintf("actions=%t guards=%t", m.Actions.Rule != nil, m.Forbidden); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
