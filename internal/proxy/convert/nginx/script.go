package nginx

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A passage is a location, and the actions for the requests that its script does not answer.
type passage struct {
	*location
	actions *model.Actions
}

// scriptRules translates if, return and rewrite, which nginx runs before any guard. It reports whether they answer all
// requests. next is nil for the script of a server.
func (sv *server) scriptRules(script []*directive, when []model.Condition, s *settings, next *passage) (rules []model.Rule, ended bool) {
	for _, d := range script {
		if ended {
			d.walk(func(d *directive) { d.Ignore("no request gets this far") })
			continue
		}
		var more []model.Condition
		var a model.Actions
		var err error
		own := *s
		switch d.name {
		case "internal":
			a = fixed(404)
		case "return":
			a, err = s.answer(d)
		case "if":
			more, a, err = own.branch(d)
		case "rewrite":
			if next != nil && next.replacePrefix(d) {
				d.Translate()
				continue
			}
			more, a, err = s.rewrite(d)
		}
		all, possible := convert.And(when, more...)
		if err == nil && next != nil && next.actions.ReplacePrefix != nil {
			err = errors.New("it follows a rewrite with break")
		}
		switch d.Translate(); {
		case !possible:
			continue
		case err != nil:
			d.walk(func(d *directive) { d.Close("%v", err) })
			rules = append(rules, convert.Forbidden(d.At(), all))
		case s.closesScript():
			rules = append(rules, convert.Forbidden(d.At(), all))
		default:
			own.responseActions(&a)
			sv.errorPages(&own, &a)
			rules = append(rules, model.Rule{At: d.At(), When: all, Actions: a})
		}
		ended = convert.Implies(when, more)
	}
	return rules, ended
}

// answer translates a return.
func (s *settings) answer(d *directive) (model.Actions, error) {
	code, text := d.arg(0), d.arg(1)
	if isURL(code) {
		code, text = "302", code
	}
	status, err := number(code, 200, 599)
	switch {
	case err != nil:
		return model.Actions{}, err
	case status == 444:
		d.Note("Drover answers 403 instead of closing the connection")
		return fixed(403), nil
	case slices.Contains([]int{301, 302, 303, 307, 308}, status):
		to, err := template(text, s.vars)
		if to == "" && err == nil {
			err = errors.New("expected a URL")
		}
		return model.Actions{Redirect: &model.Redirect{To: to, Status: status}}, err
	case variable.MatchString(text):
		return model.Actions{}, errors.New("the text of a fixed response can't have variables")
	}
	a := fixed(status)
	if a.Answer.Text = text; text != "" && s.defaultType != "text/plain" {
		a.Answer.ContentType = s.defaultType
	}
	return a, nil
}

func isURL(text string) bool {
	return strings.HasPrefix(text, "http://") || strings.HasPrefix(text, "https://") || strings.HasPrefix(text, "$scheme")
}

// branch translates an if that ends in a return, and applies its add_header lines to s. With an error, it returns
// conditions that hold at least where the if does.
func (s *settings) branch(d *directive) (when []model.Condition, a model.Actions, err error) {
	if when, err = test(d.args); err != nil {
		return nil, a, err
	}
	var headers []*directive
	err = errors.New("only an if with return, and with add_header at most, can be translated")
	var answer *directive
	for _, child := range d.block {
		switch {
		case child.name == "add_header":
			headers = append(headers, child)
		case child.name == "return" && answer == nil:
			answer = child
		default:
			return when, a, err
		}
	}
	if answer == nil {
		return when, a, err
	}
	if headers != nil {
		s.lists = maps.Clone(s.lists)
		s.lists["add_header"] = headers
	}
	answer.Translate()
	a, err = s.answer(answer)
	return when, a, err
}

var tested = map[string]model.Property{
	"$request_method": model.Method, "$host": model.Host, "$scheme": model.Scheme, "$uri": model.Path, "$args": model.Query, "$query_string": model.Query,
}

// test translates the condition of an if.
func test(args []string) ([]model.Condition, error) {
	text := strings.TrimSuffix(strings.TrimPrefix(strings.Join(args, "\x00"), "("), ")")
	words := strings.Split(strings.TrimSuffix(strings.TrimPrefix(text, "\x00"), "\x00"), "\x00")
	if len(words) != 3 {
		return nil, errors.New("expected a variable, =, !=, ~ or ~*, and a text")
	}
	words[0] = strings.ToLower(words[0])
	op, not := strings.CutPrefix(words[1], "!")
	c := model.Condition{On: tested[words[0]], Not: not, Patterns: []string{route.QuoteGlob(words[2])}}
	if name, ok := strings.CutPrefix(words[0], "$http_"); ok && name != "" {
		c.On, c.Name = model.Header, strings.ReplaceAll(name, "_", "-")
	}
	exact := op == "=" && !strings.Contains(words[2], "$")
	if op == "~" || op == "~*" {
		c.Patterns, exact = convert.Globs(words[2])
		c.IgnoreCase = op == "~*" && (c.On == model.Path || c.On == model.Header || c.On == model.Query)
	}
	if c.On == model.Path {
		path, ok := convert.Path(c.IgnoreCase, c.Patterns...)
		c.Patterns, exact = path.Patterns, exact && ok
	}
	absent := c.On == model.Header && slices.Contains(c.Patterns, "*") // nginx reads a missing header as an empty one
	if c.On == "" || !exact || absent || op != "~*" && convert.InOtherCase(c) || slices.Contains(c.Patterns, "") {
		return nil, fmt.Errorf("the proxy has no condition like %q", strings.Join(words, " "))
	}
	return []model.Condition{c}, nil
}

var prefixRewrite = lazy.Compile(`^\^?(/[\w/-]*?)(/\??)?\(/?\.\*\)\$?$`)

// replacePrefix translates a rewrite such as "^/api/(.*)$ /$1 break" that matches all paths of a proxied location.
func (p *passage) replacePrefix(d *directive) bool {
	m := prefixRewrite.FindStringSubmatch(d.arg(0))
	to, ok := strings.CutSuffix(d.arg(1), "$1")
	if m == nil || !ok || d.arg(2) != "break" || p.pass == nil || p.kind == "~" || p.actions.ReplacePrefix != nil || strings.ContainsAny(to, "$?") {
		return false
	}
	from := m[1] + strings.TrimSuffix(m[2], "?")
	if strings.Contains(d.arg(0), "(/") {
		from, to = from+"/", to+"/"
	}
	if !strings.HasPrefix(p.text, from) || !strings.HasPrefix(to, "/") {
		return false
	}
	p.actions.ReplacePrefix = &model.Prefix{From: from, To: to, OneWay: true}
	return true
}

// rewrite translates a rewrite that redirects. With an error, it returns conditions that hold at least where it matches.
func (s *settings) rewrite(d *directive) (when []model.Condition, a model.Actions, err error) {
	globs, exact := convert.Globs(d.arg(0))
	if path, ok := convert.Path(false, globs...); ok {
		when = []model.Condition{path}
	}
	to, status := d.arg(1), 302
	if d.arg(2) == "permanent" {
		status = 301
	} else if d.arg(2) != "redirect" && !isURL(to) {
		exact = false
	}
	switch strings.Trim(d.arg(0), "^$") {
	case "(.*)":
		to = strings.ReplaceAll(to, "$1", "${uri}")
	case "/(.*)":
		to = strings.ReplaceAll(to, "/$1", "${uri}")
	}
	to, bare := strings.CutSuffix(to, "?")
	if !exact || when == nil || to == "" || !bare && strings.Contains(to, "?") {
		return when, a, errors.New("only a rewrite that redirects or replaces a prefix can be translated")
	}
	if !bare {
		to += "$is_args$args"
	}
	a.Redirect = &model.Redirect{Status: status}
	a.Redirect.To, err = template(to, s.vars)
	return when, a, err
}
