package config

import (
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestValuesKeepTheirBytes(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a\u00a0\"b\u00a0c\"":           "b\u00a0c",
		"$V=b\u3000c\na \"${V}\"":       "b\u3000c",
		"@one a \"b\tc\"":               "b\tc",
		"a \"b\rc\"\n":                  "b\rc",
		"a “b”":                         "“b”",
		"\u3000a\u3000欢迎\u3000光临\u3000": "欢迎\u3000光临",
	} {
		statements, _, err := Read(writeFile(t, text), Options{ID: "one"})
		if err != nil || len(statements) != 1 {
			t.Fatalf("%q: %v, %v", text, statements, err)
		}
		if diff := cmp.Diff([]string{"a", want}, statements[0].Escaped()); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
}

func TestPastedWarnings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a b # it’s – fine":    "",
		"@other a “b”":         "",
		"@one\u200b a":         "@one\u200b: U+200B is a zero-width space: delete it",
		"a \"/bin/test –d /\"": "a: U+2013 (–) is a long dash: type - instead",
		"a \"b\u00a0-c\"":      "a: U+00A0 is a non-breaking or wide blank: type a space instead",
		"include *.conf\u2060": "include: U+2060 is an invisible character: delete it",
	} {
		file := writeFile(t, text)
		_, findings, err := Read(file, Options{ID: "one"})
		got := ""
		for _, f := range findings {
			got += strings.TrimPrefix(f.String(), file+":1: ")
		}
		if err != nil || got != want {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestShownKeepsTheWorst(t *testing.T) {
	t.Parallel()
	findings := make([]Finding, MaxShown+10, MaxShown+11)
	findings = append(findings, Finding{Severity: Error, Reason: "last"})
	want := []Finding{{Severity: Error, Reason: "last"}, {Severity: Note, Reason: "at least 11 more findings are not shown: fix the others first"}}
	if diff := cmp.Diff(want, Shown(findings)[MaxShown-1:]); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestManyErrorsStillLoad checks that a large site starts although each of its servers has a faulty line.
func TestManyErrorsStillLoad(t *testing.T) {
	t.Parallel()
	text := "virtual_server 2001:db8:1::1 80 {\nlb_algo rr\nlb_kind DR\nprotocol TCP\n~SEQ(N, 1000) real_server 2001:db8::${N} 80 { wieght 1 }\n}\n"
	c, findings, err := Load(writeFile(t, text), Options{})
	if err != nil || len(findings) != 1000 || len(c.VirtualServers[0].RealServers) != 1000 {
		t.Errorf("got %d findings, %v", len(findings), err)
	}
}

func TestRandomWithLargestBound(t *testing.T) {
	t.Parallel()
	if _, ok := random([]string{"0", strconv.Itoa(math.MaxInt)}); !ok {
		t.Error("refused")
	}
}

// FuzzFormat checks that formatting never panics, and that its result is plain text.
func FuzzFormat(f *testing.F) {
	f.Add("a\u00a0{ b \"c\" } # d\r$A= \\\r x\r~SEQ(N,2) e\r")
	f.Fuzz(func(t *testing.T, text string) {
		if result, err := Format(text); err == nil && strings.Contains(string(result), "\r\n") {
			t.Errorf("%q is formatted to %q", text, result)
		}
	})
}

func TestPastedExitStatus(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		"path “/health”":           StatusFindings,
		"path /health\u200b":       StatusFindings,
		`misc_path "test –d /etc"`: StatusFindings,
		`regex "it’s up"`:          StatusFine,
		`regex "shop – open"`:      StatusFine,
		`regex "we are “open”"`:    StatusFine,
	} {
		_, findings, err := Read(writeFile(t, text), Options{})
		if got := ExitStatus(&Config{}, findings, false); err != nil || len(findings) != 1 || got != want {
			t.Errorf("%s: status %d with %v, %v; want %d with one warning", text, got, findings, err, want)
		}
	}
}
