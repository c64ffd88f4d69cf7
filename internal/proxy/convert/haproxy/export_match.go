package haproxy

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// maxWords is how many patterns one test gets. A line of HAProxy has at most 64 words.
const maxWords = 4

// source returns the test for the client's address. For a long list, it first adds the lines of an ACL.
func (e *exporter) source(networks []netip.Prefix) string {
	words := make([]string, len(networks))
	for i, n := range networks {
		words[i] = n.String()
	}

	if len(words) <= maxWords {
		return "{ src " + strings.Join(words, " ") + " }"
	}

	e.lists++
	for some := range slices.Chunk(words, 2*maxWords) {
		e.line("acl networks%d src %s", e.lists, strings.Join(some, " "))
	}

	return fmt.Sprint("networks", e.lists)
}

// match returns the test of a fetch against globs. No globs mean that the value is present.
func match(fetch string, globs []string, ignoreCase bool) string {
	if len(globs) == 0 {
		return "{ " + fetch + " -m found }"
	}
	if ignoreCase {
		fetch += " -i"
	}

	for _, method := range []string{"str", "beg", "end", "sub"} {
		before, after, _ := strings.Cut(shapes[method], "%")
		var words []string
		for _, glob := range globs {
			text := strings.TrimSuffix(strings.TrimPrefix(glob, before), after)
			if text != "" && before+route.QuoteGlob(text)+after == glob && text[0] != '-' && text != "}" {
				words = append(words, quote(text))
			}
		}

		if len(words) == len(globs) && len(words) <= maxWords {
			return fmt.Sprintf("{ %s -m %s %s }", fetch, method, strings.Join(words, " "))
		}
	}

	expressions := make([]string, len(globs))
	for i, glob := range globs {
		expressions[i] = convert.Regexp(glob)
	}

	return fmt.Sprintf("{ %s -m reg %s }", fetch, quote(`(?s)^(`+strings.Join(expressions, "|")+`)\z`))
}

// A reading says how tests see a request.
type reading struct {
	path     string // the variable that has it
	covering bool   // a path also stands for what a guard on it covers
	loose    bool   // queries and cookies are decoded as in PHP, and a repeated header or cookie may have any value
	parts    bool   // one parameter of a query, one element of a header, or a host without its port may match
	bareHost bool   // the Host header is read in lower case, and without its port
}

// rule returns the variable that has the first block which matches with the reading's path and host.
func (r reading) rule() string {
	if r.bareHost {
		return ruleBy[r.path] + "_by_host"
	}
	return ruleBy[r.path]
}

func isHostHeader(c model.Condition) bool {
	return c.On == model.Header && strings.EqualFold(c.Name, "Host")
}

// demandsHost reports whether a block needs a certain Host header.
func (b *block) demandsHost() bool {
	return slices.ContainsFunc(b.When, func(c model.Condition) bool { return isHostHeader(c) && !c.Not })
}

// Converters of HAProxy. url_dec fails on a malformed escape, so decodeForm first escapes its percent sign.
const (
	unquote    = `,regsub("^\x22(.*)\x22$","\1")`
	decodeForm = `,regsub("%(?![0-9A-Fa-f]{2})",%25,g),url_dec(1)`
)

// tests returns conditions as HAProxy's tests.
func (e *exporter) tests(when []model.Condition, r reading) string {
	var words []string
	for _, c := range when {
		var test string
		counter := map[model.Property]string{model.Header: "req.fhdr_cnt", model.Cookie: "req.cook_cnt"}[c.On]
		if r.loose && c.Not && counter != "" && c.Patterns != nil {
			words = append(words, fmt.Sprintf("{ %s gt 1 }", quote(counter+"("+c.Name+")")))
			continue
		}

		switch c.On {
		case model.Source:
			test = e.source(c.Networks)

		case model.Path:
			if r.covering && !c.Not && !c.Regex {
				c.Patterns = covered(c.Patterns)
			}
			test = matchText("var("+r.path+")", c)

		case model.Value:
			if c.Patterns == nil {
				c.Patterns = []string{"?*"}
			}
			test = matchText("var("+valueOf(c.Name)+")", c)

		case model.Host, model.Scheme:
			test = match("var(txn."+string(c.On)+")", c.Patterns, true)

		case model.Method:
			test = match("method,concat()", c.Patterns, true)

		case model.Query:
			fetch := "var(txn.query)"
			if r.loose {
				fetch += decodeForm
			}
			if r.parts && !c.Not {
				c.Patterns = amongParameters(c.Patterns)
			}

			test = match(quote(fetch), c.Patterns, c.IgnoreCase)
			if c.Patterns == nil {
				test = match("var(txn.query)", []string{"?*"}, false)
			}

		case model.Cookie:
			fetch := "req.cook(" + c.Name + ")" + unquote
			if r.loose {
				fetch += decodeForm
			}
			test = match(quote(fetch), c.Patterns, c.IgnoreCase)

		default:
			fetch := "req.fhdr(" + c.Name + ")"
			if byParts := r.parts && !c.Not; isHostHeader(c) && (byParts || r.bareHost) {
				fetch = "var(txn.host)"
			} else if byParts {
				fetch = "req.hdr(" + c.Name + ")"
			}

			test = match(quote(fetch), c.Patterns, c.IgnoreCase)
		}

		if c.Not {
			test = "!" + test
		}

		words = append(words, test)
	}

	return strings.Join(words, " ")
}

// amongParameters lets other parameters stand around what each glob matches.
func amongParameters(globs []string) (all []string) {
	for _, glob := range globs {
		all = append(all, glob)
		if glob != "" && !strings.Contains(glob, "&") {
			all = append(all, glob+"&*", "*&"+glob, "*&"+glob+"&*")
		}
	}

	return all
}

// covered adds what lies below each path, and a folder's name without its slash.
func covered(globs []string) []string {
	all := slices.Clone(globs)
	for _, glob := range globs {
		if !strings.HasSuffix(glob, "/") && !strings.HasSuffix(glob, "*") {
			all = append(all, glob+"/*")
		} else if folder, ok := strings.CutSuffix(strings.TrimSuffix(glob, "*"), "/"); ok && folder != "" && !strings.HasSuffix(folder, "*") {
			all = append(all, folder)
		}
	}

	return all
}

// own returns the tests of a block's guards. Exclusive ones spare the requests of earlier blocks.
func (e *exporter) own(b *block, when []model.Condition, r reading) string {
	if !b.Guards.Exclusive {
		return e.tests(when, r)
	}

	noEarlier := func(r reading) string { return fmt.Sprintf("{ var(%s) -m int ge %d }", r.rule(), b.id) }
	tests := both(e.tests(when, r), noEarlier(r))
	if r.parts && b.demandsHost() {
		tests = both(tests, noEarlier(reading{path: r.path, bareHost: true}))
	}

	return tests
}

// valueOf returns the variable that has the text of a condition's template.
func valueOf(template string) string { return "txn.when_" + cookieValue("", template) }

// matchText is match for a condition that may have regular expressions.
func matchText(fetch string, c model.Condition) string {
	if !c.Regex {
		return match(fetch, c.Patterns, c.IgnoreCase)
	}

	flags := "(?s)"
	if c.IgnoreCase {
		flags = "(?si)"
	}

	return fmt.Sprintf("{ %s -m reg %s }", fetch, quote(flags+"(?:"+strings.Join(c.Patterns, ")|(?:")+")"))
}

// guarded returns the tests for the requests that a block's guards apply to, one for each reading.
func (e *exporter) guarded(b *block) (all []string) {
	when := b.When
	ambiguous := slices.ContainsFunc(when, func(c model.Condition) bool {
		negatedHeader := c.On == model.Header && c.Not && c.Name != "Host"
		return c.On == model.Query || c.On == model.Cookie || negatedHeader
	})

	meant := slices.Clone(when)
	for i := range meant {
		meant[i], _ = route.Doubts(when[i])
	}

	for _, loose := range slices.Compact([]bool{false, ambiguous}) {
		for _, path := range []string{"txn.path", "txn.loose"} {
			for _, parts := range []bool{false, true} {
				r := reading{path: path, covering: true, loose: loose, parts: parts}
				all = append(all, e.own(b, when, r), e.own(b, meant, r))
			}
		}
	}

	slices.Sort(all)
	return slices.Compact(all)
}
