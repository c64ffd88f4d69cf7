package prefilter

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

const browser = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/120.0.0.0 Safari/537.36"

func TestOfRegexp(t *testing.T) {
	for expression, want := range map[string][]string{
		`(?i)(?:\b)AhrefsBot(?:\b)`:  {"AHREFSBOT"},
		`^/api/(\d+)/orders/.*$`:     {"/ORDERS/"},
		`\.(jpe?g|png)$`:             {".JPEG", ".JPG", ".PNG"},
		`abc|abd.*x`:                 {"ABC", "ABD"},
		`[Ww]get/[12]`:               {"WGET/1", "WGET/2"},
		`a.*(crawler)+`:              {"CRAWLER"},
		`(spider){2,}`:               {"SPIDER"},
		`a(spider){0,2}`:             {"A"},
		`curl|\d+`:                   {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "CURL"},
		`[^\x00-\x{10ffff}][^a]bot`:  {"BOT"},
		`curl|.`:                     {"", "CURL"},
		`agent[a-z]x`:                {"AGENT"},
		`internal[ab].*external`:     {"EXTERNAL"},
		`external.*internal[ab]`:     {"EXTERNAL"},
		`(?i)Ärger\x{212a}`:          {"ÄRGERK"},
		`[ab][ab][ab][ab][ab]search`: {"SEARCH"},
	} {
		if diff := cmp.Diff(want, OfRegexp(regexp.MustCompile(expression)).anyOf); diff != "" {
			t.Errorf("%s (-want +got):\n%s", expression, diff)
		}
	}
}

// candidates returns the patterns that the filter tries for a text.
func candidates(f *Filter, text string) (tried []int) {
	f.First(text, func(pattern int) bool {
		tried = append(tried, pattern)
		return false
	})
	return tried
}

func TestCandidates(t *testing.T) {
	f := New([]Literals{OfText("bot"), {}, OfText("Spider"), OfText("ab"), OfText("\xa9xyz"), OfText("robot")})
	for text, want := range map[string][]int{
		"":             {1, 3, 4},
		browser:        {1, 3, 4},
		"BOT":          {0, 1, 3, 4},
		"robo spide":   {1, 3, 4},
		"obot":         {0, 1, 3, 4},
		"robot ſpider": {0, 1, 2, 3, 4, 5},
	} {
		if diff := cmp.Diff(want, candidates(f, text)); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
}

func robots(count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprintf("crawler%xbot", i*7919))
	}
	return names
}

func TestLongLists(t *testing.T) {
	names := robots(3000)
	var list []Literals
	for _, name := range names {
		list = append(list, OfRegexp(regexp.MustCompile(`(?i)\b`+name+`\b`)))
	}

	list = append(list, OfRegexp(regexp.MustCompile(`(?i)(`+strings.Join(names[:300], "|")+`)`)))
	f := New(list)

	if tried := candidates(f, browser+" crawler bot"); tried != nil {
		t.Errorf("a browser is tried against the patterns %v", tried)
	}

	for i, name := range names {
		want := []int{i}
		if i < 300 {
			want = append(want, len(names))
		}

		if tried := candidates(f, browser+name); !slices.Equal(tried, want) {
			t.Fatalf("%s is tried against the patterns %v, want %v", name, tried, want)
		}
	}

	// All literals begin alike, and yet no bucket is long.
	for _, e := range f.buckets {
		size := 0
		for ; e != nil; e = e.next {
			size++
		}

		if size > 10 {
			t.Fatalf("a bucket has %d literals", size)
		}
	}
}

func TestFirstAllocatesNothing(t *testing.T) {
	f := New([]Literals{OfText("gecko")})
	if n := testing.AllocsPerRun(10, func() { f.First(browser, func(int) bool { return true }) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

// letters has those that fold oddly, and bytes that are not UTF-8.
var letters = []string{"a", "a", "b", "b", "A", "k", "\u212a", "S", "ſ", "é", "É", " ", "\ufffd"}

func words(pieces []string, most int) *rapid.Generator[string] {
	return rapid.Map(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, most), func(s []string) string { return strings.Join(s, "") })
}

// drawRegexp returns an expression, and a text that is likely to match it.
func drawRegexp(t *rapid.T, depth int) (expression, text string) {
	kind := rapid.IntRange(0, 7).Draw(t, "kind")
	if depth == 0 || kind == 0 {
		word := words(letters, 4).Draw(t, "word")
		return word, word
	}

	left, leftText := drawRegexp(t, depth-1)
	right, rightText := drawRegexp(t, depth-1)

	switch kind {
	case 1:
		return "(?:" + left + "|" + right + ")", rapid.SampledFrom([]string{leftText, rightText}).Draw(t, "branch")
	case 2:
		repeat := rapid.SampledFrom([]string{"?", "*", "+", "{2}", "{0,2}", "{1,}"}).Draw(t, "repeat")
		return "(" + left + ")" + repeat + right, strings.Repeat(leftText, rapid.IntRange(0, 2).Draw(t, "times")) + rightText
	case 3:
		return "(?i:" + left + ")" + right, strings.ToUpper(leftText) + rightText
	case 4:
		class := rapid.SampledFrom([]string{"[ab]", "[a-k]", "[^b]", ".", `\w`, `\b`, "$", `[^\x00-\x{10ffff}]`}).Draw(t, "class")
		return left + class + right, leftText + words(letters, 1).Draw(t, "member") + rightText
	}

	return left + right, leftText + rightText
}

// findsAsRegexp holds the filter against trying each expression in turn.
func findsAsRegexp(t *rapid.T) {
	var list []*regexp.Regexp
	var literals []Literals
	var texts []string
	for range rapid.IntRange(1, 4).Draw(t, "patterns") {
		expression, text := drawRegexp(t, 3)
		re := regexp.MustCompile(expression)

		list = append(list, re)
		literals = append(literals, OfRegexp(re))
		texts = append(texts, text, strings.ToLower(text), "\xc3"+strings.ReplaceAll(text, "\ufffd", "\xff")+"b")
	}

	f := New(literals)
	for _, text := range texts {
		tried := candidates(f, text)
		for i, re := range list {
			if re.MatchString(text) && !slices.Contains(tried, i) {
				t.Fatalf("%q matches %q, but lacks its literals %q", text, re, literals[i].anyOf)
			}
		}

		want := slices.IndexFunc(list, func(re *regexp.Regexp) bool { return re.MatchString(text) })
		if got := f.First(text, func(i int) bool { return list[i].MatchString(text) }); got != want {
			t.Fatalf("the first of %q that matches %q is %d, want %d", list, text, got, want)
		}
	}
}

func TestFindsAsRegexp(t *testing.T) { rapid.Check(t, findsAsRegexp) }
