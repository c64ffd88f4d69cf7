package proxyconf

import (
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

var sameMeaning = cmp.Options{
	cmpopts.IgnoreTypes(syntax.Position{}), cmpopts.EquateEmpty(), cmpopts.IgnoreUnexported(checker.Regex{}),
	cmpopts.EquateComparable(netip.Addr{}, netip.Prefix{}, netip.AddrPort{}),
}

func written(t interface{ Fatal(...any) }, c *model.Config) string {
	var out strings.Builder
	if err := Write(&out, c); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// markSet records which of the model's fields are set anywhere in v.
func markSet(v reflect.Value, set map[string]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		markSet(v.Elem(), set)
	case reflect.Slice:
		for i := range v.Len() {
			markSet(v.Index(i), set)
		}
	case reflect.Struct:
		for i := 0; strings.HasSuffix(v.Type().PkgPath(), "proxy/model") && i < v.NumField(); i++ {
			name := v.Type().Name() + "." + v.Type().Field(i).Name
			set[name] = set[name] || !v.Field(i).IsZero()
			markSet(v.Field(i), set)
		}
	}
}

// TestEveryField checks that the files all*.conf are printed as they were read, and that they set
// each field of the model.
func TestEveryField(t *testing.T) {
	set := map[string]bool{}
	files, _ := filepath.Glob("testdata/all*.conf")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		c, findings, err := Load(file, syntax.Options{})
		if err != nil || len(findings) > 0 {
			t.Fatal(findings, err)
		}
		if diff := cmp.Diff(string(text), written(t, c)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", file, diff)
		}
		if formatted, _ := syntax.Format(string(text)); string(formatted) != string(text) {
			t.Errorf("config format changes %s:\n%s", file, formatted)
		}

		markSet(reflect.ValueOf(c), set)
	}

	// The default of these fields is not 0.
	set["Pool.Retries"] = true
	set["Pool.Queue"] = true

	// No import sets these fields, and Write refuses them.
	set["Pool.Discover"] = true
	set["Server.Found"] = true
	set["Server.Leaving"] = true
	set["Config.Warnings"] = true
	for name, ok := range set {
		if !ok {
			t.Errorf("%s: give it a keyword, and use that in all.conf", name)
		}
	}
}

// textStaysText puts awkward texts wherever a user can, and reads the printed file back, also after formatting.
func textStaysText(t *rapid.T) {
	pieces := []string{
		"a", " ", "#", "!", `"`, "'", `\`, "$", "${_PWD}", "$_PWD", "@x", "~SEQ(i,2)", "{", "}", "=", "*", "[", "not", "--", "text",
		"x41", "n", "é", "中", "\u00a0", "\u3000", "“", "\ufeff", "\xff", "include",
	}

	draw := func(more ...string) string {
		return strings.Join(rapid.SliceOfN(rapid.SampledFrom(append(more, pieces...)), 0, 5).Draw(t, "text"), "")
	}
	server := NewServer(rapid.SampledFrom([]string{"192.0.2.1", "app"}).Draw(t, "host"), 80)
	check := NewCheck(checker.KindHTTP, server)
	check.Delay = time.Duration(rapid.IntRange(1, 1e6).Draw(t, "delay")) * time.Millisecond
	check.HTTP.URLs[0].Path = "/" + strings.Map(func(c rune) rune { return min(c, '~') }, draw())
	server.Checks = []checker.Check{check}

	c := NewConfig()
	pool := NewPool("p")
	pool.Servers = []model.Server{server}
	pool.SorryPage = "/x" + draw()
	c.Pools = []model.Pool{pool}
	c.CacheSize = rapid.Int64Min(0).Draw(t, "size")

	c.Sites = []model.Site{{Hosts: []string{"*"}, Listen: []model.Listener{{Address: ":80"}}, Rules: []model.Rule{{
		When: []model.Condition{
			{On: model.Path, Patterns: []string{"/" + route.QuoteGlob(draw())}},
			{On: model.Query, Patterns: []string{route.QuoteGlob(draw())}, Not: rapid.Bool().Draw(t, "not")},
			{On: model.Cookie, Name: rapid.SampledFrom([]string{"not", "a!#$'"}).Draw(t, "name"), Patterns: []string{route.QuoteGlob(draw())}},
		},
		Guards: model.Guards{Limit: &model.Limit{Requests: 1, Per: time.Duration(rapid.Int64Min(1).Draw(t, "per"))}},
		Actions: model.Actions{
			Answer:         &model.Answer{Status: 200, Text: draw("\n", "\r", "\t", "\x00", "\x1a")},
			RequestHeaders: []model.HeaderEdit{{Op: model.Set, Name: "A", Value: route.QuoteTemplate(draw()) + "{host}" + route.QuoteTemplate(draw())}},
			Locations:      []model.Prefix{{From: "x" + draw(), To: draw()}},
		},
	}}}}

	text := written(t, c)
	formatted, _ := syntax.Format(text)
	for _, text := range []string{text, string(formatted)} {
		got, _, err := Parse("f", text)
		if diff := cmp.Diff(c, got, sameMeaning); err != nil || diff != "" {
			t.Fatalf("%s\n%v (-want +got):\n%s", text, err, diff)
		}
	}
}

func TestTextStaysText(t *testing.T) { rapid.Check(t, textStaysText) }

// FuzzLoad checks that no text makes the reader panic, and that each site that it accepts can be
// written and read again.
func FuzzLoad(f *testing.F) {
	f.Add("path not /a* {\n limit 1/s\n cookie a=b { status 200 text \"\\x41\" }\n}")
	f.Add("listen [::1]:443\ncertificate /a\nredirect https://a\nheader A \"{uri}\"")

	f.Fuzz(func(t *testing.T, body string) {
		if strings.Contains(body, "include") || strings.ContainsAny(body, "~$") || strings.Contains(body, "_CHECK") {
			t.Skip("it may read other files, or expand for long")
		}

		c, _, err := Parse("f", "drover {\nsite a {\n"+body+"\n}\n}\n")
		if err != nil {
			return
		}

		again, _, err := Parse("f", written(t, c))
		if diff := cmp.Diff(c, again, sameMeaning); err != nil || diff != "" {
			t.Errorf("%v (-want +got):\n%s", err, diff)
		}
	})
}
