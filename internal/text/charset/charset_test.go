package charset

import (
	"io"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestReadable(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"UTF-8", "网站 münchen", "网站 münchen"},
		{"GBK", "VI_\xcd\xf8\xd5\xbe", "VI_网站"},
		{"GBK beside UTF-8", "主站: /\xcd\xf8\xd5\xbe.sh", "主站: /网站.sh"},
		{"Latin-1", "m\xfcnchen", `m\xfcnchen`},
		{"half a character", "\xcd\xf8\xd5", `\xcd\xf8\xd5`},
	} {
		if got := Readable(c.text); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func FuzzReadable(f *testing.F) {
	f.Add("\xcd\xf8 \xff\xfe")
	f.Fuzz(func(t *testing.T, text string) {
		if got := Readable(text); !utf8.ValidString(got) {
			t.Errorf("%q is not UTF-8", got)
		}
	})
}

func TestDecode(t *testing.T) {
	for _, c := range []struct{ name, file, text, form string }{
		{"empty", "", "", ""},
		{"GBK keeps its bytes", "a\xcd\xf8", "a\xcd\xf8", ""},
		{"also after a mark", BOM + "a\xcd\xf8", "a\xcd\xf8", "UTF-8 with a byte-order mark"},
		{"little-endian", "\xff\xfea\x00\x51\x7f", "a网", "UTF-16"},
		{"big-endian", "\xfe\xff\x00a\x7f\x51", "a网", "UTF-16"},
	} {
		if text, form := Decode(c.file); text != c.text || form != c.form {
			t.Errorf("%s: got %q, %q; want %q, %q", c.name, text, form, c.text, c.form)
		}

		text, err := io.ReadAll(NewReader(strings.NewReader(c.file)))
		if err != nil || string(text) != c.text {
			t.Errorf("%s: read %q, %v; want %q", c.name, text, err, c.text)
		}
	}
}
