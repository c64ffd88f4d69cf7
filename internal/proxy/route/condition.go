package route

import (
	"fmt"
	"net/textproto"
	"strings"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A condition is a compiled model.Condition.
type condition struct {
	on         model.Property
	name       string
	not, regex bool
	value      Template
	patterns   patternList
	covered    patternList // for a guard: the patterns of a path, and all that lies below them
	networks   *netipx.IPSet
	meant      []condition // for a guard: none, or what Doubts takes it to mean
}

func (t *Table) compileConditions(s *Site, list []model.Condition) ([]condition, error) {
	compiled := make([]condition, len(list))
	for i, from := range list {
		c := condition{on: from.On, name: from.Name, not: from.Not, regex: from.Regex}
		fold := from.IgnoreCase
		switch from.On {
		case model.Host, model.Method, model.Scheme:
			fold = true

		case model.Header:
			c.name = textproto.CanonicalMIMEHeaderKey(from.Name)

		case model.Source:
			c.networks = networkSet(from.Networks)

		case model.Value:
			compiler := templates{table: t, site: s}
			c.value = compiler.text(model.Template(from.Name))
			if compiler.err != nil {
				return nil, compiler.err
			} else if c.value.Uses("group") {
				return nil, fmt.Errorf("%q: a condition can't use the groups {1} to {9}", from.Name)
			}

		case model.Path, model.Cookie, model.Query, model.Label:

		default:
			return nil, fmt.Errorf("%q: a rule can't test this", from.On)
		}

		var patterns, covered []pattern
		for _, text := range from.Patterns {
			p, err := compileEither(text, from.Regex, fold)
			if err != nil {
				return nil, err
			}

			patterns = append(patterns, p)
			if c.on == model.Path && !c.not && !c.regex {
				covered = append(covered, coveredBy(p)...)
			}
		}

		c.patterns = newPatternList(patterns)
		c.covered = newPatternList(covered)
		compiled[i] = c
	}

	return compiled, nil
}

// coveredBy returns the patterns that a guard on a path covers: the path, what lies below it,
// because a script takes that as an argument, and a folder's name without its slash.
func coveredBy(p pattern) []pattern {
	var texts []string
	if !strings.HasSuffix(p.text, "/") && !strings.HasSuffix(p.text, "/*") {
		texts = append(texts, p.text+"/*")
	} else if folder := p.text[:strings.LastIndexByte(p.text, '/')]; folder != "" && !strings.HasSuffix(folder, "*") {
		texts = append(texts, folder)
	}

	covered := []pattern{p}
	for _, text := range texts {
		if more, err := compilePattern(text, p.fold); err == nil {
			covered = append(covered, more)
		}
	}

	return covered
}

// accepts reports whether one value that is present matches.
func (c *condition) accepts(value string) bool {
	return c.patterns.isEmpty() || c.patterns.match(value)
}

// holds reports whether the condition holds under our reading of the request.
func (c *condition) holds(v *view) bool { return c.matches(v) != c.not }

func (c *condition) matches(v *view) bool {
	switch c.on {
	case model.Path:
		return c.accepts(v.path)

	case model.Host:
		return c.accepts(v.host)

	case model.Method:
		return c.accepts(v.Method)

	case model.Scheme:
		return c.accepts(v.Scheme)

	case model.Label:
		return v.Label != "" && c.accepts(v.Label)

	case model.Value:
		text := c.value.Expand(v.Request)
		return text != "" && c.patterns.isEmpty() || c.patterns.match(text)

	case model.Source:
		return c.networks.Contains(v.client)

	case model.Query:
		return v.Query != "" && c.patterns.isEmpty() || c.patterns.match(v.Query)

	case model.Cookie:
		cookies := cookieScanner{fields: v.Header}
		for value, ok := cookies.next(c.name); ok; value, ok = cookies.next(c.name) {
			if c.accepts(value) {
				return true
			}
		}

		return false
	}

	if c.name == "Host" { // an absolute target or HTTP/2 may have it instead
		return c.accepts(v.Host)
	}

	for value := range v.Header.Values(c.name) {
		if c.accepts(value) {
			return true
		}
	}

	return false
}

// mayHold reports whether the condition holds under any reading of the request's headers and query,
// with this reading of its path.
func (c *condition) mayHold(v *view, path string) bool {
	switch {
	case c.meant != nil && c.meant[0].mayHold(v, path):
		return true
	case c.on == model.Path && !c.covered.isEmpty():
		return c.covered.match(path)
	case c.on == model.Path:
		return c.holdsFor(path)
	case c.holds(v):
		return true
	case c.on == model.Value:
		if c.value.Is("clean_path") && c.holdsFor(path) {
			return true
		}
		return c.value.Is("path") && !c.not && c.accepts(path)
	case c.on == model.Query:
		return v.Query != "" && c.mayHoldForQuery(v.Query)
	case c.on == model.Cookie:
		cookies := cookieScanner{fields: v.Header}
		for value, ok := cookies.next(c.name); ok; value, ok = cookies.next(c.name) {
			if c.holdsFor(value) || !c.not && c.holdsFor(decodeForm(value)) {
				return true
			}
		}
	case c.on == model.Header && c.name == "Host":
		return !c.not && (c.accepts(v.host) || c.accepts(strings.ToLower(v.Host)))
	case c.on == model.Header:
		return c.mayHoldForHeader(v.Header)
	}

	return false
}

func (c *condition) holdsFor(value string) bool { return c.accepts(value) != c.not }

// decodeForm decodes a query or cookie as PHP does: a plus is a space, and a malformed escape stays.
func decodeForm(text string) string {
	if !strings.ContainsAny(text, "%+") {
		return text
	}

	var out strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] == '%' && i+3 <= len(text) && len(decode(text[i:i+3])) == 1 {
			out.WriteString(decode(text[i : i+3]))
			i += 2
		} else if text[i] == '+' {
			out.WriteByte(' ')
		} else {
			out.WriteByte(text[i])
		}
	}

	return out.String()
}

// holds reports whether the rule matches under our reading of the request.
func (r *rule) holds(v *view) bool {
	for i := range r.when {
		if !r.when[i].holds(v) {
			return false
		}
	}
	return true
}

// mayHold reports whether the rule matches under any reading. It returns the reading of the path that matched.
func (r *rule) mayHold(v *view, otherPaths []string) (string, bool) {
	if r.mayHoldAt(v, v.path) {
		return v.path, true
	}

	for _, path := range otherPaths {
		if r.mayHoldAt(v, path) {
			return path, true
		}
	}

	return "", false
}

func (r *rule) mayHoldAt(v *view, path string) bool {
	for i := range r.when {
		if !r.when[i].mayHold(v, path) {
			return false
		}
	}
	return !r.exclusive || !r.yields(v, path)
}
