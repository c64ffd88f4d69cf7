package syntax

import (
	"math"
	"slices"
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
		"a # b\u2028c":         "the text after U+2028 or U+2029 is still part of the comment: use a plain line end",
		"a # b\u2029c":         "the text after U+2028 or U+2029 is still part of the comment: use a plain line end",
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

	findings = append(slices.Repeat([]Finding{{Severity: Warning, Advice: true}}, MaxShown), Finding{Severity: Warning})
	if Shown(findings)[MaxShown-1].Advice {
		t.Error("advice has displaced a warning")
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

func TestNoText(t *testing.T) {
	t.Parallel()

	for file, want := range map[string]string{
		"a\x00 \x00\n\x00":              "UTF-16 without",
		"\xff\xfe\x00\x00a\x00\x00\x00": "UTF-32",
	} {
		_, _, err := Read(writeFile(t, file), Options{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", file, err, want)
		}
		if got, err := Format(file); err == nil {
			t.Errorf("%q is formatted to %q", file, got)
		}
	}
}
