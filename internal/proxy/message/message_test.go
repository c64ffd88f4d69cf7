package message

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/textproto"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/net/http/httpguts"
)

// Each pair of bytes stands at each place of a word of eight.
func TestNamesAndValuesAsNetHTTP(t *testing.T) {
	var text Text
	for pair := range 1 << 16 {
		at := pair % 11
		s := "Abc-Defghijk"[:at] + string([]byte{byte(pair >> 8), byte(pair)}) + "lmnop"[:pair%6]
		if got := IsValue(s); got != httpguts.ValidHeaderFieldValue(s) {
			t.Fatalf("IsValue(%q) is %v", s, got)
		}

		got, ok := text.Canonical(s)
		if ok != httpguts.ValidHeaderFieldName(s) || ok && got != textproto.CanonicalMIMEHeaderKey(s) {
			t.Fatalf("Canonical(%q) is %q, %v", s, got, ok)
		}

		text.Reset()
	}
}

func TestStringsLastUntilReset(t *testing.T) {
	var text Text
	var numbers []string
	for i := range int64(20_000) {
		numbers = append(numbers, text.Number(i, 10))
	}

	for i, s := range numbers {
		if s != fmt.Sprint(i) {
			t.Fatalf("%d has become %q", i, s)
		}
	}

	h := Header{{text.Concat("A"), text.Concat("b", "c"), text.Concat("a")}}
	clone := h.Clone()
	text.Reset()
	if diff := cmp.Diff(Header{{"\x00", "\x00\x00", "\x00"}, {"A", "bc", "a"}}, append(h, clone...)); diff != "" {
		t.Errorf("the header and its clone (-want +got):\n%s", diff)
	}
}

func TestEdits(t *testing.T) {
	for want, edit := range map[string]func(*Header){
		"a=9 b=2":         func(h *Header) { h.Set("A", "9") },
		"a=1 b=2 a=3 C=9": func(h *Header) { h.Set("C", "9") },
		"b=2":             func(h *Header) { h.Del("A") },
		"b=2 A=8 A=9":     func(h *Header) { h.Update(Header{{Name: "A", Value: "8"}, {Name: "A", Value: "9"}}) },
	} {
		h := Header{{"A", "1", "a"}, {"B", "2", "b"}, {"A", "3", "a"}}
		edit(&h)

		var got []string
		for _, f := range h {
			got = append(got, f.Spelled()+"="+f.Value)
		}

		if strings.Join(got, " ") != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestHeadLimits(t *testing.T) {
	const text = "A: 1\r\nB: 2\n\r\n"
	for _, row := range []struct {
		bytes, lines int
		want         error
	}{{len(text), 2, nil}, {len(text) - 1, 2, ErrTooLarge}, {len(text), 1, ErrTooLarge}} {
		in := bufio.NewReader(strings.NewReader(text))
		head := Head{In: in, Text: new(Text), Bytes: row.bytes, Lines: row.lines}
		if err := head.Fields(new(Header)); !errors.Is(err, row.want) {
			t.Errorf("with %d bytes and %d lines: got %v, want %v", row.bytes, row.lines, err, row.want)
		}
	}
}

func TestLenientHead(t *testing.T) {
	for _, text := range []string{"A: 1\r\r\n\r\n", "stray\r\nA: 1\r\n\r\n"} {
		for _, lenient := range []bool{false, true} {
			head := Head{In: bufio.NewReader(strings.NewReader(text)), Text: new(Text), Bytes: 99, Lines: 9, Lenient: lenient}

			var h Header
			err := head.Fields(&h)
			if accepted := err == nil && len(h) == 1 && h.Get("A") == "1"; accepted != lenient {
				t.Errorf("%q, lenient %t: got %v, %v", text, lenient, h, err)
			}
		}
	}
}

func TestBadChunkIsFinal(t *testing.T) {
	b := Body{In: bufio.NewReader(strings.NewReader("zz\r\n0\r\n\r\n")), Chunked: true}
	for range 2 {
		if _, err := io.ReadAll(&b); err == nil || b.Ended() {
			t.Errorf("got %v, and ended is %v", err, b.Ended())
		}
	}
}

// A result is the body and its trailers, or the error's first word. In the texts, | stands for CRLF.
func TestBodies(t *testing.T) {
	extended := "1;" + strings.Repeat("x", 2000) + "|a|"
	for _, row := range []struct {
		name, text      string
		length          int64 // 0 for chunks
		client, lenient string
	}{
		{"a length", "abc", 2, "ab", "ab"},
		{"a cut length", "a", 2, "unexpected", "unexpected"},
		{"until the end", "abc", -1, "abc", "abc"},
		{"chunks", "1;a=b|a|2|bc|0|A: 1||d", 0, "abc1", "abc1"},
		{"cut chunks", "2|a", 0, "unexpected", "unexpected"},
		{"a long chunk", "1|ab|0||", 0, "bad", "bad"},
		{"a blank before an extension", "1 ;a|a|0||", 0, "bad", "a"},
		{"17 digits", "00000000000000001|a|0||", 0, "bad", "a"},
		{"a long line", "1;" + strings.Repeat("x", maxChunkLine) + "|a|0||", 0, "bad", "bad"},
		{"some extensions", strings.Repeat(extended, 8) + "0||", 0, "aaaaaaaa", "aaaaaaaa"},
		{"mostly extensions", strings.Repeat(extended, 9) + "0||", 0, "bad", "aaaaaaaaa"},
		{"large trailers", "0|B: " + strings.Repeat("x", maxChunkLine) + "||", 0, "the", ""},
		{"a bare LF in trailers", "0|A: 1\n|", 0, "trailers", "1"},
		{"a bare LF after a size", "1\na\n0||", 0, "bad", "a"},
		{"a bare LF in an extension", "1;b\na|0||", 0, "bad", "bad"},
	} {
		for lenient, want := range map[bool]string{false: row.client, true: row.lenient} {
			in := bufio.NewReaderSize(strings.NewReader(strings.ReplaceAll(row.text, "|", "\r\n")), 16<<10)
			b := &Body{In: in, Left: row.length, Chunked: row.length == 0, Lenient: lenient}

			body, err := io.ReadAll(b)
			got := string(body) + b.Trailer().Get("A")
			if err != nil {
				got, _, _ = strings.Cut(err.Error(), " ")
			}
			if got != want || b.Ended() != (err == nil) {
				t.Errorf("%s, lenient %v: got %q and ended %v, want %q", row.name, lenient, got, b.Ended(), want)
			}
		}
	}
}

func TestLists(t *testing.T) {
	h := Header{{Name: "A", Value: "b ,, Keep"}, {Name: "B", Value: "c"}, {Name: "A", Value: "d"}}
	got := fmt.Sprint(slices.Collect(h.Tokens("A")), h.Count("A"), h.HasToken("A", "keep"), h.HasToken("A", "c"), IsWord("\u212a", "k"), " ", h.Join("A", "+"))
	if want := "[b Keep d] 2 true false false b ,, Keep+d"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestIsStray(t *testing.T) {
	for line, want := range map[string]bool{"stray": true, "HTTP/1.1 200 OK": true, "Content-Length : 1": false, ": 1": false} {
		if IsStray(line) != want {
			t.Errorf("%q: want %t", line, want)
		}
	}
}
