package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A test is the condition of an if.
type test struct {
	not     bool
	op      string // =, ~, -f, -d or -e; a variable alone is an expression
	word    string // the variable, or the file's name
	subject model.Template
	text    string // for =
	pattern pattern

	turnsAway bool // the block only refuses or redirects
}

var isFalse = pattern{text: "^0?$"}

func (s *scope) readTest(d *directive) (t test, err error) {
	text := strings.TrimSuffix(strings.TrimPrefix(strings.Join(d.args, "\x00"), "("), ")")
	words := strings.Split(strings.TrimSuffix(strings.TrimPrefix(text, "\x00"), "\x00"), "\x00")
	t.word = words[0]
	switch len(words) {
	case 1:
		t.op = "~"
		t.not = true
		t.pattern = isFalse
	case 2:
		t.op, t.not = strings.CutPrefix(words[0], "!")
		t.word = words[1]
	case 3:
		t.op, t.not = strings.CutPrefix(words[1], "!")
		t.text = words[2]
	}

	isOneVariable := strings.HasPrefix(t.word, "$") && variable.FindString(t.word) == t.word
	switch {
	case len(words) == 2 && t.onFile():
	case !isOneVariable || len(words) != 1 && len(words) != 3:
		return t, errors.New("expected a variable with =, ~ or ~* and a text, or -f, -d or -e and a file")
	case len(words) == 3 && (t.op == "~" || t.op == "~*"):
		t.pattern, err = readPattern(t.text, t.op == "~*")
		if err == nil && t.not && t.pattern.except != "" {
			err = errors.New("expected no lookahead after !~")
		}
		t.op = "~"
	case len(words) == 3 && t.op != "=":
		err = fmt.Errorf("%q: expected =, ~ or ~*", t.op)
	}

	if err != nil {
		return t, err
	}

	t.subject, err = s.expand(t.word)
	if err == nil && t.op == "=" && variable.MatchString(t.text) {
		err = s.compareWithVariable(&t)
	}

	t.turnsAway = len(d.block) == 1 && d.block[0].name == "return" && !strings.HasPrefix(d.block[0].arg(0), "2")
	t.subject = s.lasting(t.subject)

	// A condition needs a variable, even if the script gives it only one value.
	if _, rest := literal(t.subject); rest == "" && !t.onFile() {
		t.subject = s.add("fixed", model.Map{Of: "{scheme}", Default: t.subject}, nil)
	}

	return t, err
}

// compareWithVariable replaces the text of a comparison by its value, which must be the same for all requests.
func (s *scope) compareWithVariable(t *test) error {
	value, err := s.expand(t.text)
	text, rest := literal(value)
	t.text = text
	if err == nil && rest != "" {
		err = errors.New("the proxy can't compare two variables")
	}

	return err
}

func (t test) onFile() bool { return t.op == "-f" || t.op == "-d" || t.op == "-e" }

var properties = map[model.Template]model.Property{
	"{method}": model.Method,
	"{host}":   model.Host,
	"{scheme}": model.Scheme,
	cleanPath:  model.Path,
	"{query}":  model.Query,
}

// conditions returns the conditions of a test on a text.
func (t test) conditions(groups bool) []model.Condition {
	c := model.Condition{On: properties[t.subject], Not: t.not, Patterns: []string{route.QuoteGlob(t.text)}}
	if t.op == "~" {
		c.Patterns = t.pattern.globs()
	}

	// A condition on a header tests all its lines, and nginx only the first. That may only turn more requests away.
	name, ok := strings.CutPrefix(string(t.subject), "{header.")
	name, firstLine := strings.CutSuffix(name, ":first}")
	if ok && firstLine && t.turnsAway && !t.not && strings.HasPrefix(t.word, "$http_") {
		c.On = model.Header
		c.Name = name
	}

	c.IgnoreCase = t.pattern.fold && (c.On == model.Header || c.On == model.Query)

	// nginx reads a missing header as an empty one, and minds the case of all texts.
	needsText := c.Patterns != nil && !slices.Contains(c.Patterns, "") && !slices.Contains(c.Patterns, "*")
	caseAgrees := t.pattern.fold || !convert.InOtherCase(c)
	needsGroups := groups && len(t.pattern.groups) >= 2

	plain := c.On != "" && c.On != model.Path && needsText && caseAgrees && !needsGroups
	exactPath := t.op == "=" && c.On == model.Path && strings.HasPrefix(t.text, "/")
	switch {
	case plain || exactPath:
		return []model.Condition{c}
	case t.op == "~":
		when := t.pattern.on(t.subject, groups)
		when[0].Not = when[0].Not != t.not
		return when
	case t.text == "":
		return []model.Condition{{On: model.Value, Name: string(t.subject), Not: !t.not}}
	}

	return []model.Condition{{On: model.Value, Name: string(t.subject), Not: t.not, Patterns: c.Patterns}}
}

// choice returns a map that has one value where the test holds, and another elsewhere.
func (t test) choice(value, otherwise model.Template) model.Map {
	if t.not {
		value, otherwise = otherwise, value
	}

	m := model.Map{
		Of:      t.subject,
		Cases:   []model.Case{{Pattern: route.QuoteGlob(t.text), Value: value}},
		Default: otherwise,
	}

	if t.op == "~" {
		m.Cases = t.pattern.cases(value, otherwise)
	}

	return m
}
