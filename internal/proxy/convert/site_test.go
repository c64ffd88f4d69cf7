package convert

import (
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

type list = []model.Condition

func on(property model.Property, name string, patterns ...string) model.Condition {
	return model.Condition{On: property, Name: name, Patterns: patterns}
}

func glob(patterns ...string) model.Condition { return on(model.Path, "", patterns...) }

func regex(patterns ...string) model.Condition {
	return model.Condition{On: model.Path, Patterns: patterns, Regex: true}
}

var samePrefix = cmp.Comparer(func(a, b netip.Prefix) bool { return a == b })

func TestAnd(t *testing.T) {
	folded := regex("a")
	folded.IgnoreCase = true

	for _, row := range []struct {
		name     string
		in, want list
	}{
		{"narrower glob", list{glob("/a*"), glob("/ab*")}, list{glob("/ab*")}},
		{"disjoint globs", list{glob("/a"), glob("/b")}, nil},
		{"expressions that would be disjoint as globs", list{regex("/a"), regex("/b")}, list{regex("/a"), regex("/b")}},
		{"expression that would match all as a glob", list{Not(regex("/*"))}, list{Not(regex("/*"))}},
		{"glob and expression with one text", list{glob("/a*"), Not(regex("/a*"))}, list{glob("/a*"), Not(regex("/a*"))}},
		{"expression and its opposite", list{regex("a"), Not(regex("a", "b"))}, nil},
		{"expression and a part of it", list{regex("a", "b"), Not(regex("a"))}, list{regex("a", "b"), Not(regex("a"))}},
		{"expression in another case", list{folded, Not(regex("a"))}, list{folded, Not(regex("a"))}},
		{"groups of the last", list{regex("(a)"), regex("(b)"), regex("(a)")}, list{regex("(b)"), regex("(a)")}},
		{"empty value", list{on(model.Value, "{user}", "*"), Not(on(model.Value, "{user}"))}, list{on(model.Value, "{user}", "*"), Not(on(model.Value, "{user}"))}},
		{"absent header", list{on(model.Header, "a", "*"), Not(on(model.Header, "A"))}, nil},
		{"two templates", list{on(model.Value, "a", "a"), on(model.Value, "A", "A")}, list{on(model.Value, "a", "a"), on(model.Value, "A", "A")}},
		{"two labels", list{on(model.Label, "", "a"), on(model.Label, "", "b")}, nil},
	} {
		if got, _ := And(nil, row.in...); !cmp.Equal(row.want, got, samePrefix) {
			t.Errorf("%s (-want +got):\n%s", row.name, cmp.Diff(row.want, got, samePrefix))
		}
	}

	if !MatchesPath(list{regex(`^/\d+`), folded}, "/12A") || MatchesPath(list{regex("a")}, "/A") {
		t.Error("MatchesPath misreads an expression")
	}
}

func TestSetRules(t *testing.T) {
	type rules = []model.Rule
	a := list{glob("/a*")}
	b := list{glob("/b*")}
	php := list{regex(`\.php$`)}
	label := list{on(model.Label, "", "app")}
	pool := model.Actions{Pool: "p"}
	auth := model.Guards{BasicAuth: &model.BasicAuth{Realm: "r"}}
	alone := model.Guards{BasicAuth: auth.BasicAuth, Exclusive: true}
	small := model.Guards{MaxBody: 9}
	page := model.ErrorPage{Statuses: []int{404, 500}, File: "/a"}

	other := model.ErrorPage{Statuses: []int{404}, File: "/b"}
	pages := func(list ...model.ErrorPage) model.Actions { return model.Actions{ErrorPages: list} }
	group := model.Actions{ResponseHeaders: []model.HeaderEdit{{Op: model.Set, Name: "A", Value: "{1}"}}}
	slow := model.Transfer{ServerRead: time.Hour, BufferRequests: new(true)}
	for _, row := range []struct {
		name string
		in   rules
		want model.Site
	}{
		{"one rule", rules{{Guards: auth, Actions: model.Actions{Rewrite: "/"}}}, model.Site{Guards: auth, Default: model.Actions{Rewrite: "/"}}},
		{"label after a rule for all", rules{{Actions: pool}, {When: label}, {When: a}}, model.Site{Default: pool, Rules: rules{{When: label}}}},
		{"guard beside a rule", rules{{When: a}, {When: b, Guards: auth}}, model.Site{Rules: rules{{When: a}, {When: b, Guards: auth}}}},
		{"guard behind a rule", rules{{When: php}, {When: b, Guards: auth}}, model.Site{Rules: rules{{When: php}, {When: b, Guards: alone}}}},
		{
			"guard behind its like",
			rules{{When: php, Guards: small}, {When: b, Guards: small}, {When: a}},
			model.Site{Rules: rules{{When: php, Guards: small}, {When: b, Guards: small}, {When: a}}},
		},
		{
			"order of error pages",
			rules{{When: a, Actions: pages(page, other)}, {When: b, Actions: pages(page)}},
			model.Site{Rules: rules{{When: a, Actions: pages(page, other)}, {When: b, Actions: pages(page)}}},
		},
		{
			"last error page",
			rules{{When: a, Actions: pages(other, page)}, {Actions: pages(page)}},
			model.Site{Default: pages(page), Rules: rules{{When: a, Actions: pages(other)}}},
		},
		{"group", rules{{When: php, Actions: group}}, model.Site{Rules: rules{{When: php, Actions: group}}}},
		{
			"transfer",
			rules{{When: a, Actions: model.Actions{Pool: "q", Transfer: slow}}, {Actions: model.Actions{Pool: "p", Transfer: slow}}},
			model.Site{Default: model.Actions{Pool: "p", Transfer: slow}, Rules: rules{{When: a, Actions: model.Actions{Pool: "q"}}}},
		},
	} {
		var got model.Site
		new(Report).SetRules(&got, row.in)
		if !cmp.Equal(row.want, got, samePrefix) {
			t.Errorf("%s (-want +got):\n%s", row.name, cmp.Diff(row.want, got, samePrefix))
		}
	}
}
