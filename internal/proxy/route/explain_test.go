package route

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestExplainNamesEachReason(t *testing.T) {
	post := model.Condition{On: model.Method, Patterns: []string{"POST"}}
	table := compile(t, model.Site{Hosts: []string{"*.com"}, Canonical: "http://example.com", Guards: model.Guards{MaxBody: 1}, Rules: []model.Rule{
		{At: syntax.Position{Line: 3}, When: append(paths("/a"), post), Guards: office},
		{At: syntax.Position{Line: 4}, When: paths("/b"), Guards: office},
	}})

	for url, want := range map[string][]string{
		"example.net/":          nil,
		"example.com/%":         nil,
		"example.com/a":         {"no method POST", "no path /b", "line 0 false"},
		"EXAMPLE。com/b#c":       {"no path /a", "line 0 false", "line 4 true"},
		"https://example.com/b": {"line 0 false", "line 4 true"},
	} {
		r, err := ParseURL(url)
		if err != nil {
			t.Fatal(err)
		}

		r.Listener = ":80"
		var got []string
		e := table.Explain(&r)
		for _, step := range e.Rules {
			if step.Failed != nil {
				got = append(got, "no "+Describe([]model.Condition{*step.Failed}))
			}
		}

		for _, step := range e.Guards {
			got = append(got, fmt.Sprint("line ", step.At.Line, step.Refuses, step.Reading))
		}

		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", url, diff)
		}
	}
}
