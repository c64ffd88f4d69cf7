package route

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// CompileRegex compiles a regular expression of RE2. A dot matches a line break too, or %0a would lead past a guard.
func CompileRegex(text string, ignoreCase bool) (*regexp.Regexp, error) {
	flags := "(?s)"
	if ignoreCase {
		flags = "(?si)"
	}

	re, err := regexp.Compile(flags + text)
	if bad, ok := errors.AsType[*syntax.Error](err); ok {
		if strings.Contains(text, "(?!") ||
			strings.Contains(text, "(?=") ||
			strings.Contains(text, "(?<!") ||
			strings.Contains(text, "(?<=") {
			return nil, fmt.Errorf("%q: RE2 has no lookahead or lookbehind: use a second condition", text)
		}

		return nil, fmt.Errorf("%q: %v: expected a regular expression of RE2", text, bad.Code)
	}

	return re, err
}

func compileEither(text string, regex, ignoreCase bool) (pattern, error) {
	if !regex {
		return compilePattern(text, ignoreCase)
	}
	re, err := CompileRegex(text, ignoreCase)
	return pattern{text: text, regex: re}, err
}

// groups are the values of {1} to {9}.
type groups struct {
	text    string   // that they are parts of
	of      Template // which has made the text
	offsets []int    // two for each group; the whole match comes first
}

// bounds returns the offsets of the group with a digit as its name. They are equal if it has not matched.
func (g *groups) bounds(name string) (start, end int) {
	i := 2 * int(name[0]-'0')
	if i >= len(g.offsets) || g.offsets[i] < 0 {
		return 0, 0
	}
	return g.offsets[i], g.offsets[i+1]
}

// isQuery reports whether a group lies in the query of a URI.
func (g *groups) isQuery(name string) bool {
	start, _ := g.bounds(name)
	return (g.of.Is("uri") || g.of.Is("original_uri")) && strings.Contains(g.text[:start], "?")
}

var cleanPathTemplate = Template{parts: []part{{variable: "clean_path"}}}

// Groups returns how many of the variables {1} to {9} a condition can fill.
func Groups(c model.Condition) (most int) {
	if !c.Regex || c.Not {
		return 0
	}

	for _, text := range c.Patterns {
		if re, err := syntax.Parse(text, syntax.Perl); err == nil {
			most = max(most, re.MaxCap())
		}
	}

	return most
}

// capture keeps the groups of a pattern that matches the text, if it has any. It reports whether the pattern matches.
func (r *Request) capture(p *pattern, text string, of Template) bool {
	if p.regex == nil || p.regex.NumSubexp() == 0 {
		return p.match(text)
	}

	offsets := p.regex.FindStringSubmatchIndex(text)
	if offsets != nil {
		r.groups = groups{text, of, offsets}
	}

	return offsets != nil
}

// capture keeps the groups of a rule that holds.
func (r *rule) capture(v *view) {
	for i := range r.when {
		c := &r.when[i]
		if !c.regex || c.not {
			continue
		}

		text := v.path
		of := cleanPathTemplate
		if c.on == model.Value {
			text = c.value.Expand(v.Request)
			of = c.value
		}

		c.patterns.first(text, func(j int) bool { return v.capture(&c.patterns.all[j], text, of) })
	}
}
