package route

import (
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

var (
	whenTeam = []model.Condition{{On: model.Value, Name: "{header.Team}", Regex: true, Patterns: []string{"(.*)"}}}
	teamMaps = []model.Map{
		{Name: "team", Of: "{host}", Default: "a=1&b={header.Team}"},
		{Name: "rest", Of: "{query}", Cases: []model.Case{{Pattern: "(.*)", Regex: true, Value: "?{1}"}}},
		{Name: "parts", Of: "{uri}", Cases: []model.Case{{Pattern: `(.*)\?(.*)`, Regex: true, Value: "{1}&{2}"}}},
	}
)

// TestEscapes also checks that a Scope makes a template raw wherever that changes its text.
func TestEscapes(t *testing.T) {
	const asJSON = "application/problem+json"

	scope := NewScope(teamMaps).In(whenTeam)

	for _, row := range []struct {
		text                 model.Template
		mediaType, want, raw string
	}{
		{text: "/?a={header.Team}", want: "/?a=R%26D?%20+%3B", raw: "/?a=R&D?%20+;"},
		{text: "/?a={1}", want: "/?a=R%26D?%20+%3B", raw: "/?a=R&D?%20+;"},
		{text: "/?a={path}", want: "/?a=/a%26b%22", raw: "/?a=/a&b%22"},
		{text: "/?a={uri}", want: "/?a=/a%26b%22?n=1%26s=x%26y", raw: "/?a=/a&b%22?n=1&s=x%26y"},
		{text: "/?{map.team}", want: "/?a=1&b=R%26D?%20+%3B", raw: "/?a=1&b=R&D?%20+;"},
		{text: "/{map.rest}&a={path}", want: "/?n=1&s=x%26y&a=/a%26b%22", raw: "/?n=1&s=x%26y&a=/a&b%22"},
		{text: "/{query_suffix}&a={path}", want: "/?n=1&s=x%26y&a=/a%26b%22", raw: "/?n=1&s=x%26y&a=/a&b%22"},
		{text: "/?a={map.parts}", want: "/?a=/a%26b%22&n=1&s=x%26y", raw: "/?a=/a&b%22&n=1&s=x%26y"},
		{text: "{1}{path}", want: "R&D?%20+;/a%26b%22", raw: "R&D?%20+;/a&b%22"},
		{text: "{path}{header.Team}", want: "/a&b%22R&D%3F%20+;", raw: "/a&b%22R&D?%20+;"},
		{text: "/teams/{header.Team}", want: "/teams/R&D%3F%20+;", raw: "/teams/R&D?%20+;"},
		{text: "https://{host}{header.Team}", want: "https://example.comR&D?%20+;"},
		{text: "/?{query}&a={query.s}&b={clean_path}", want: "/?n=1&s=x%26y&a=x%26y&b=/a%26b%22"},
		{text: "/new{uri}", want: "/new/a&b%22?n=1&s=x%26y"},
		{text: `["\"{clean_path}"]`, mediaType: asJSON, want: `["\"/a&b\""]`, raw: `["\"/a&b""]`},
		{text: `["", {query.n}, {query.s}]`, mediaType: asJSON, want: `["", 1, "x%26y"]`, raw: `["", 1, x%26y]`},
		{text: "{clean_path} {clean_path:raw}", mediaType: "text/html", want: `/a&amp;b&#34; /a&b"`},
	} {
		t.Run(string(row.text), func(t *testing.T) {
			if got := expandInScope(row.text, row.mediaType); got != row.want {
				t.Errorf("got %s, want %s", got, row.want)
			}

			raw := scope.RawURL(row.text)
			if row.mediaType != "" {
				raw = scope.RawJSON(row.text, row.mediaType)
			}

			if row.raw == "" && raw != row.text {
				t.Errorf("got %s, want no :raw", raw)
			}
			if got := expandInScope(raw, row.mediaType); row.raw != "" && got != row.raw {
				t.Errorf("%s: got %s, want %s", raw, got, row.raw)
			}
		})
	}
}

// expandInScope expands a template as a body, or without a media type as a URL.
func expandInScope(text model.Template, mediaType string) string {
	actions := model.Actions{Rewrite: text, Answer: &model.Answer{Text: string(text), Expand: true, ContentType: mediaType}}
	table := must.Get(Compile(&model.Config{Sites: []model.Site{{
		Hosts:  []string{"*"},
		Listen: []model.Listener{{}},
		Maps:   teamMaps,
		Rules:  []model.Rule{{When: whenTeam, Actions: actions}},
	}}}))

	r := must.Get(ParseURL("example.com/a&b%22?n=1&s=x%26y"))
	r.Header.Add("Team", "R&D?%20+;")

	match := table.Lookup(&r)
	if mediaType == "" {
		return match.Actions.RewriteTo.Expand(&r)
	}

	return match.Actions.AnswerText.Expand(&r)
}

func TestReadingsOfVariables(t *testing.T) {
	r := Request{Query: "a:first=1"}
	r.Header.Add("A", "1, 2")
	r.Header.Add("A", `3, "4\", 5"`)
	r.Header.Add("Cookie", `id; x=1, ID = "2",3; id=4`)

	for text, want := range map[model.Template]string{
		"{header.a:first}":    "1, 2",
		"{header.a:last:raw}": `"4\", 5"`,
		"{cookie.id:lax}":     `"2",3`,
		"{cookie.i:lax}":      "",
		"{query.a:first}":     "1",
	} {
		if got := must.Get(ParseTemplate(text)).Expand(&r); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestRawURLFollowsGroupsAndMaps(t *testing.T) {
	ofPath := []model.Case{{Pattern: "(.*)", Regex: true, Value: "{1}"}}
	maps := []model.Map{
		{Name: "loop", Of: "{host}", Default: "{map.loop}{header.A}"},
		{Name: "decoded", Of: "{clean_path}", Cases: ofPath},
	}

	// Only the first condition has groups.
	scope := NewScope(maps).In(append(whenTeam[:1:1], model.Condition{On: model.Path, Patterns: []string{"/*"}}))

	for text, want := range map[model.Template]model.Template{
		"/?a={1}":                     "/?a={1:raw}",
		"/?a={map.loop}&b={map.loop}": "/?a={map.loop:raw}&b={map.loop:raw}",
		"/?a={map.decoded}":           "/?a={map.decoded}",
		"/?a={map.missing}":           "/?a={map.missing}",
	} {
		if got := scope.RawURL(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestGroupsThatStayEmpty(t *testing.T) {
	if got := expandInScope("/a{2}", ""); got != "/a" {
		t.Errorf("a group that the expression lacks: got %s", got)
	}

	for _, c := range []model.Condition{{Patterns: []string{"(a)"}}, {Patterns: []string{"(a)"}, Regex: true, Not: true}} {
		if got := Groups(c); got != 0 {
			t.Errorf("%+v: got %d groups", c, got)
		}
	}
}
