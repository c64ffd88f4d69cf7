package glob

import (
	"path"
	"strings"
	"testing"
)

var matches = []struct{ pattern, yes, no string }{
	{"*.php", ".php", "a/b.php"},
	{"[!i]*.php", "config.php", "index.php"},
	{"[^i]*.php", "config.php", "index.php"},
	{`\[!i]`, "[!i]", "[^i]"},
	{"[a[!]", "!", "^"},
	{"[]a]", "]", "b"},
	{"[!]]", "a", "]"},
	{"[a-]", "-", "b"},
	{"[-a]", "-", "b"},
	{"log.[[:digit:]]", "log.1", "log.d]"},
	{"[[:digits:]]", "d]", "1"},
	{"[![:upper:][:punct:]]", "a", "_"},
	{"a[!x]b", "a-b", "a/b"},
	{"cache/[^/]*", "cache/a", "cache/a/b"},
	{"?.txt", "图.txt", "ab.txt"},
	{"*??.txt", "图片.txt", "图.txt"},
	{"图[[:punct:]]", "图_", "图a"},
	{"*[!片]", "片图", "图片"},
	{"*/*[!片]*", "图/片图片", "图/片片"},
	{strings.Repeat("*a", 100) + "b", strings.Repeat("a", 254) + "b", strings.Repeat("a", 255)},
}

func TestMatch(t *testing.T) {
	for _, row := range matches {
		p, err := Parse(row.pattern)
		if err != nil || !p.Match(row.yes) || p.Match(row.no) {
			t.Errorf("%q, read as %q, %v: want it to match %q and not %q", row.pattern, p, err, row.yes, row.no)
		}
	}

	if !MatchBytes("???.txt", "图.txt") || MatchBytes("?.txt", "图.txt") {
		t.Error("MatchBytes: want ? to match one byte")
	}
}

func TestMalformed(t *testing.T) {
	for _, text := range []string{"[", "a[b", "[]", "[!]", "[a-", `a\`, `[a\`, "[\xd6]", strings.Repeat("a", 4097)} {
		if p, err := Parse(text); err == nil {
			t.Errorf("%q: got %q, want an error", text, p)
		}
	}
}

func TestDoubt(t *testing.T) {
	for want, texts := range map[string][]string{
		"quotes":     {"“config.php”", "'*.log'"},
		"separator":  {"config.php,", "*.log,*.tmp", "a.log;b.log", "a.log|b.log", "cache，"},
		"braces":     {"*.{log,tmp}"},
		"blank":      {"*.log *.tmp", "/a /b"},
		"full-width": {"＊.log"},
		"regular":    {`\.log$`, "^cache"},
		"every name": {"*"},
		"home":       {"~/cache"},
		"only":       {"--exclude=a", "="},
		"one folder": {"/a/**/b"},
		"backwards":  {"[9-0]"},
		"class":      {"[:digit:]", "[[=a=]]", "[[:digits:]]", "[[:Digit:]]"},
		"":           {"*,v", "*~", "~$*", "My Files", "Copy of *.doc", "it's", `a\,`, `\“a\”`, "*[,;]", "[a-]", "[[:punct:]]", "缓存"},
	} {
		for _, text := range texts {
			if got := Doubt(text); !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("%q: got %q, want %q", text, got, want)
			}
		}
	}

	if DoubtBytes("[图片]*") == "" {
		t.Error("DoubtBytes accepts a set of characters beyond ASCII")
	}
}

// FuzzParse checks that path.Match takes each translation, and that a pattern which it always read
// correctly stays as it is.
func FuzzParse(f *testing.F) {
	for _, row := range matches {
		f.Add(row.pattern, row.yes)
	}

	f.Fuzz(func(t *testing.T, text, name string) {
		p, err := Parse(text)
		_, malformed := path.Match(text, "")
		same := malformed == nil &&
			len(text) <= maxLength &&
			!strings.Contains(text, "[!") &&
			!strings.Contains(text, "[:")
		if same && (err != nil || string(p) != text) {
			t.Errorf("got %q, %v; want it unchanged", p, err)
		}
		if _, err := path.Match(string(p), name); err != nil {
			t.Errorf("%q: %v", p, err)
		}
		if match := p.Match(name); err == nil && isASCII(name) && match != p.matchCharacters(name) {
			t.Errorf("%q and %q: Match returns %t, and matchCharacters does not", p, name, match)
		}

		MatchBytes(text, name)
		DoubtBytes(text)
	})
}
