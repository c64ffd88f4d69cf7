package syntax

import (
	"bufio"
	"fmt"
	"strings"
	"testing"
)

func readText(t *testing.T, text string) []Statement {
	t.Helper()
	statements, _, err := Read(writeFile(t, text), Options{ID: "one"})
	if err != nil {
		t.Fatal(err)
	}
	return statements
}

func TestCutByComment(t *testing.T) {
	t.Parallel()

	included := writeFile(t, "no included\n")
	text := "yes a#b\nno after\nyes a!b\nno a #b\nno a# b\nno \"a#b\"\nno \"a\"#b\ninclude " + included + "#b\n"

	for _, s := range readText(t, text) {
		if s.CutByComment != strings.HasPrefix(s.Text, "yes") {
			t.Errorf("%s: got %t", s.Text, s.CutByComment)
		}
	}
}

func TestGiven(t *testing.T) {
	t.Parallel()

	const twice = "it is given twice, so line 1 is ignored: remove one of them"
	for text, want := range map[string]string{
		"a 1\na 2": twice, "a 1\nb 2": "", "a 1\na 1": "", "a { b }\na { c }": twice, "a 1\n@one a 2": "", "@one a 1\n@one a 2": twice,
	} {
		s := readText(t, text)
		given := Given{}
		if got := given.Add(&s[0]) + given.Add(&s[1]); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestNearest(t *testing.T) {
	t.Parallel()
	for word, want := range map[string]string{"wieght": "weight", "pory": "port", "retry": "", "weight_by_load": ""} {
		if got := Nearest(word, []string{"port", "pork", "weight"}); got != want {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}

func TestParseNumber(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{"0": 0, "1": 1, "9": 9, "10": 0, "1s": 0} {
		if got, err := ParseNumber(text, 1, 9); got != want || (err != nil) != (want == 0) {
			t.Errorf("%s: got %d, %v; want %d", text, got, err, want)
		}
	}
}

func TestNetworks(t *testing.T) {
	t.Parallel()

	for values, want := range map[string]string{
		"192.0.2.0/24 2001:db8::1 ! the office": "[192.0.2.0/24 2001:db8::1/128] <nil>",
		"192.0.2.0/24 ! 192.0.2.0/24":           "[192.0.2.0/24] <nil>",
		"":                                      "[] expected addresses or networks",
		"192.0.2.1/24":                          "[] expected 192.0.2.1 or 192.0.2.0/24",
		"192.0.2.0 255.255.255.0":               "[192.0.2.0/32] expected a network such as 192.0.2.0/24, not the netmask",
		"::ffff:192.0.2.1":                      "[] expected an address",
		"192.0.2.0/24 ! 192.0.2.9":              "[] ! makes no exception",
		"192.0.2.0/24 !192.0.2.*":               "[] ! makes no exception",
	} {
		networks, err := readText(t, "allow "+values)[0].Networks()
		if got := fmt.Sprint(networks, err); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", values, got, want)
		}
	}
}

func TestReportIsBounded(t *testing.T) {
	t.Parallel()

	var r Report
	s := &Statement{At: Position{"f", 2}, Words: []string{"a"}}
	r.Warn(s.At, "b", "%d", 1)

	for range maxErrors {
		r.Errorf(s, "bad")
	}

	if r.Err() != nil || r.Errors() != maxErrors || r.Findings[0] != (Finding{At: s.At, Severity: Warning, Keyword: "b", Reason: "1"}) {
		t.Errorf("at the limit: %d errors, %v; the first finding is %+v", r.Errors(), r.Err(), r.Findings[0])
	}

	r.Errorf(s, "dropped")
	if !strings.HasPrefix(fmt.Sprint(r.Err()), "f:2: a: bad; that makes more than") {
		t.Errorf("beyond the limit: %v", r.Err())
	}
}

func TestWrite(t *testing.T) {
	t.Parallel()

	var text strings.Builder
	out := bufio.NewWriter(&text)
	readText(t, "a   1 { b { c } }")[0].Write(out, 0, " # d", func() { fmt.Fprintln(out, "e") })

	err := out.Flush()
	want := "a 1 { # d\n    b {\n        c\n    }\ne\n}\n"
	if err != nil || text.String() != want {
		t.Errorf("got %q, %v; want %q", &text, err, want)
	}
}
