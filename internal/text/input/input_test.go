package input

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"
)

var textRows = []struct{ name, data, want string }{
	{"CRLF", "a\r\nb\r\n", "a\nb\n"},
	{"CR", "# it's\r  a\r\rb", "# it's\n  a\n\nb"},
	{"a CR file joined to an LF file", "a {\r  b\r}\rc\nd\n", "a {\n  b\n}\nc\nd\n"},
	{"CR, indented, with a last LF", "# a\r b\r\n", "# a\n b\n"},
	{"a value from a CRLF file", "server 192.0.2.1\r 80\n", "server 192.0.2.1\r 80\n"},
	{"CR in quotes", "pass \"a\rb\"\n", "pass \"a\rb\"\n"},
	{"joined files with marks", "\ufeffa\n\ufeffb\n", "a\nb\n"},
	{"GBK", "\xd6\xd0\r\n", "\xd6\xd0\n"},
}

func TestText(t *testing.T) {
	for _, row := range textRows {
		if got := Text(row.data); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

func TestFind(t *testing.T) {
	for text, want := range map[string]Lookalike{
		"plain -d \"x\"": 0, "成功，欢迎“光临”": 0, "\xc2\xad\xd6\xd0": 0, "a\u00a0b": 0,
		"“/srv/网站”": '“', "网站 –d": '–', "网站\u200b": '\u200b', "192。0": '。', "＃注释": '＃',
	} {
		if got, found := Find(text); found != (want != 0) || found && got != want {
			t.Errorf("%q: got %U, %t; want %U", text, rune(got), found, rune(want))
		}
	}

	const want = "bad; U+FF1A (：) is a full-width character: type : instead"
	if got := Explain(errors.New("bad"), "a：80"); fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestReadAllAtTheLimit(t *testing.T) {
	if got, err := ReadAll(iotest.OneByteReader(strings.NewReader("abc")), 3); got != "abc" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := ReadAll(strings.NewReader("abcd"), 3); fmt.Sprint(err) != "too large: expected at most 3 bytes" {
		t.Errorf("one byte more: got %v", err)
	}
}

func TestClip(t *testing.T) {
	got := Clip("f:1: " + strings.Repeat("网", MaxMessage) + ": expected a number")
	if len(got) > MaxMessage || !utf8.ValidString(got) || !strings.HasPrefix(got, "f:1: 网") || !strings.HasSuffix(got, "网: expected a number") {
		t.Errorf("got %q", got)
	}
	if got := ClipLines(strings.Repeat("a\n", 5000)); got != strings.Repeat("a\n", 1000)+"..." {
		t.Errorf("got %d lines", strings.Count(got, "\n"))
	}
}

// FuzzText checks that LineEnds changes nothing but CRs, that line ends don't matter, and that nothing panics.
func FuzzText(f *testing.F) {
	for _, row := range textRows {
		f.Add(row.data)
	}

	f.Fuzz(func(t *testing.T, data string) {
		plain := strings.ReplaceAll(data, "\r", "\n")
		if got := LineEnds(data); strings.ReplaceAll(got, "\r", "\n") != plain {
			t.Errorf("LineEnds(%q) = %q", data, got)
		}

		for _, end := range []string{"\r", "\r\n"} {
			if got, want := Text("a"+strings.ReplaceAll(plain, "\n", end)), Text("a"+plain); got != want {
				t.Errorf("with %q: got %q, want %q", end, got, want)
			}
		}

		if l, found := FindInValue(Blanks(data)); found && IsWideBlank(rune(l)) {
			t.Errorf("Blanks(%q) leaves %U", data, rune(l))
		}
	})
}

func TestArguments(t *testing.T) {
	args := SplitArguments([]string{"", "--reason=it’s", "--reason\u00a0it’s", "-A\u3000–t", "“"})
	var out strings.Builder
	WarnOfArguments(&out, "ipvsadm", args)
	if want := "ipvsadm: warning: argument 6: U+2013 (–) is a long dash: type - instead\n"; out.String() != want {
		t.Errorf("%q: got %q, want %q", args, &out, want)
	}
}
