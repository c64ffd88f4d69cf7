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
	texts []string // the whole match comes first
	of    Template // the text that they are parts of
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

	texts := p.regex.FindStringSubmatch(text)
	if texts != nil {
		r.groups = groups{texts, of}
	}

	return texts != nil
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

		for j := range c.patterns {
			if v.capture(&c.patterns[j], text, of) {
				break
			}
		}
	}
}
