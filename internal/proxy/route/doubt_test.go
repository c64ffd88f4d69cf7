package route

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// typed returns a condition from its words. An open box stands for a quoted blank.
func typed(line string) model.Condition {
	words := strings.Fields(line)
	c := model.Condition{On: model.Property(words[0])}
	words = words[1:]
	if c.On == model.Header {
		c.Name = words[0]
		words = words[1:]
	}

	for _, word := range words {
		c.Patterns = append(c.Patterns, strings.ReplaceAll(word, "␣", " "))
	}

	return c
}

func TestDoubtfulConditionsOpenNothing(t *testing.T) {
	r := get("/admin/a%20b.php?debug=1", "A: curl/8")
	for line, want := range map[string]string{
		"method NOT PUT POST":                    "method not PUT POST",
		"host not www.example.com":               "host not www.example.com",
		"when_header Key NOT secret":             "when_header not Key secret",
		"when_header Not Key":                    "when_header not Key",
		"when_header A IGNORE_CASE CURL*":        "when_header ignore_case A CURL*",
		"when_header A -i CURL*":                 "when_header ignore_case A CURL*",
		"when_header A ~* URL":                   "when_header ignore_case A *URL* URL",
		"when_header A ~ url":                    "when_header A *url* url",
		"when_header A ^curl":                    "when_header A curl*",
		"when_header A ^$|.*url":                 "when_header A  **url*",
		"when_header A curl*|Wget*":              "when_header A curl* Wget*",
		"when_header A curl*,Wget*":              "when_header A curl* Wget*",
		"path /admin/*,/secret/*":                "path /admin/* /secret/*",
		"path /admin/*␣/secret/*":                "path /admin/* /secret/*",
		"path /admin/*;":                         "path /admin/*",
		"path /admin/(.*)":                       "path /admin/**",
		"path /(admin|x)/.+$":                    "path /admin/?* /x/?*",
		"path *.{php,sh}":                        "path *.php *.sh",
		"path /admin/a%20b.php":                  "path /admin/a b.php",
		"method GET|POST":                        "method GET POST",
		"query ?debug=*":                         "query debug=*",
		"when_header Host https://example.com/a": "when_header Host example.com",
		"when_header host Example.com":           "when_header host example.com",
	} {
		meant, reasons := Doubts(typed(line))
		if got := Describe([]model.Condition{meant}); got != want || len(reasons) != 1 {
			t.Errorf("%s: got %s for %q, want %s", line, got, reasons, want)
		}

		m := compile(t, model.Site{Rules: []model.Rule{{When: []model.Condition{typed(line)}, Guards: office}}}).Lookup(r)
		if !m.Forbidden || m.Actions.Rule != nil {
			t.Errorf("%s: expected its guards, and not its actions", line)
		}
	}
}

func TestNetmaskAfterAddress(t *testing.T) {
	for list, want := range map[string]string{
		"192.0.2.7/32 255.255.255.0/32":   "[192.0.2.0/24]",
		"192.0.2.7/32 255.255.255.255/32": "[]",
		"192.0.2.7/32 255.0.255.0/32":     "[]",
		"192.0.2.7/32 192.0.0.0/32":       "[]",
		"192.0.2.0/25 255.255.255.0/32":   "[]",
		"255.255.255.0/32":                "[]",
	} {
		c := model.Condition{On: model.Source}
		for word := range strings.FieldsSeq(list) {
			c.Networks = append(c.Networks, netip.MustParsePrefix(word))
		}

		meant, reasons := Doubts(c)
		added := meant.Networks[len(c.Networks):]
		if fmt.Sprint(added) != want || len(reasons) != len(added) {
			t.Errorf("%s: got %v for %q, want %s", list, added, reasons, want)
		}
	}
}

func TestSignsThatAreMeant(t *testing.T) {
	for _, line := range []string{
		"query *|* ?* *$ *a%20b*", `path /a\|b /a\$ /a,b /a␣b /a(1) /app.* */.* *%2e* *%20* /api/*;/* /a[|]b`, `when_header A not \NOT ~`,
		"when_header Accept */*;q=0.8 a,␣b ?1 A a,/b", "when_header Host example.com:8080 *.example.com", "when_header Not",
		"path /" + strings.Repeat("(a|b)", 50),
	} {
		if _, reasons := Doubts(typed(line)); reasons != nil {
			t.Errorf("%s: %q", line, reasons)
		}
	}
}

func TestDoubtsAboutExpressionsAndValues(t *testing.T) {
	regex := func(words ...string) model.Condition {
		return model.Condition{On: model.Path, Regex: true, Patterns: words}
	}
	value := func(name string, words ...string) model.Condition {
		return model.Condition{On: model.Value, Name: name, Patterns: words}
	}

	for _, row := range []struct {
		typed model.Condition
		want  string
	}{
		{regex("^/a", "[NC]"), "path_regex ignore_case ^/a"},
		{regex("!~", "^/a"), "path_regex not ^/a"},
		{regex("~*", "^/a"), "path_regex ignore_case ^/a"},
		{regex("~", "^/a"), "path_regex ^/a"},
		{regex("/^/a/i"), "path_regex ignore_case ^/a"},
		{regex("^/a,", "^/b,"), "path_regex ^/a ^/b,"},
		{value("{query.a}", "~*b"), "when ignore_case {query.a} *b*"},
		{value("{method}", "post"), "when ignore_case {method} post"},
	} {
		meant, reasons := Doubts(row.typed)
		if got := Describe([]model.Condition{meant}); got != row.want || len(reasons) != 1 {
			t.Errorf("%q: got %s for %q, want %s", row.typed.Patterns, got, reasons, row.want)
		}
	}

	if _, reasons := Doubts(value("{method}", "POST", "*")); reasons != nil {
		t.Errorf("a method in capitals: %q", reasons)
	}
}

func TestDoubtsQuoteNoSecret(t *testing.T) {
	for header, quoted := range map[string]bool{"Authorization": false, "User-Agent": true} {
		_, reasons := Doubts(typed("when_header " + header + " ^word"))
		if len(reasons) != 1 || strings.Contains(reasons[0], `"^word"`) != quoted {
			t.Errorf("%s: got %q", header, reasons)
		}
	}
}
