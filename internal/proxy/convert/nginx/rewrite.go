package nginx

import (
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// answer translates a return.
func (s *scope) answer(d *directive, set *settings, a *model.Actions) error {
	code, text := d.arg(0), d.arg(1)
	if isURL(code) {
		code, text = "302", code
	}

	status, err := number(code, 200, 599)
	switch {
	case err != nil:
		return err
	case status == 444 && text == "":
		a.Answer = &model.Answer{Close: true}
		return nil
	case slices.Contains([]int{301, 302, 303, 307, 308}, status):
		a.Redirect = &model.Redirect{Status: status}
		a.Redirect.To, err = s.template(text)
		if a.Redirect.To == "" && err == nil {
			err = errors.New("expected a URL")
		}
		return err
	}

	t, err := s.expand(text)
	a.Answer = &model.Answer{Status: status, Text: string(s.need(t)), Expand: true}
	if text, rest := literal(t); rest == "" {
		a.Answer.Text = text
		a.Answer.Expand = false
	}

	if text != "" && set.defaultType != "text/plain" {
		a.Answer.ContentType = set.defaultType
	}

	return err
}

func isURL(text string) bool {
	return strings.HasPrefix(text, "http://") ||
		strings.HasPrefix(text, "https://") ||
		strings.HasPrefix(text, "$scheme")
}

func (d *directive) redirects() bool {
	return d.arg(2) == "permanent" || d.arg(2) == "redirect" || isURL(d.arg(1))
}

// rewrite translates a rewrite. With an error, it returns the ways as they were.
func (sc *script) rewrite(d *directive, ways []way) ([]way, error) {
	p, err := readPattern(d.arg(0), false)
	if err != nil {
		return ways, err
	}

	if prefix := sc.replacedPrefix(d); prefix != nil {
		for _, w := range ways {
			sc.serve(w, model.Actions{ReplacePrefix: prefix})
		}
		return nil, nil
	}

	if d.arg(0) == "^" && d.arg(1) == "$request_uri" && d.arg(2) == "" && sc.passesRawURI() {
		sc.define("uri", "{original_uri}")
		return ways, nil
	}

	subject, _ := sc.value("uri")
	sc.match(subject, p)
	defer sc.match("", pattern{})

	to := d.arg(1)
	passUsesGroups := func() bool { return sc.top.pass != nil && p.usedIn(sc.top.pass) }
	needsGroups := p.usedIn(d) || d.arg(2) == "break" && passUsesGroups()
	when := p.on(subject, needsGroups)
	whole := strings.Trim(d.arg(0), "^$")
	groupIsPath := whole == "(.*)" || whole == "/(.*)" && strings.Count(to, "$1") == strings.Count(to, "/$1")
	if groupIsPath && !passUsesGroups() {
		to = strings.ReplaceAll(to, strings.TrimSuffix(whole, "(.*)")+"$1", "${uri}")
		when = nil
	}

	inside, rest := narrow(ways, when)
	uri, err := sc.template(withQuery(to, d.redirects() || subject == cleanPath && !strings.HasSuffix(to, "$request_uri")))
	switch {
	case err == nil && uri == "":
		return ways, errors.New("expected a path or a URL")

	case err != nil:
		return ways, err

	case d.redirects():
		redirect := &model.Redirect{To: uri, Status: 302}
		if d.arg(2) == "permanent" {
			redirect.Status = 301
		}

		return rest, sc.each(d, inside, func(_ *location, r *model.Rule) error {
			r.Actions.Redirect = redirect
			return nil
		})
	}

	return sc.move(d, asPath(uri), inside, rest), nil
}

// withQuery returns the replacement of a rewrite, with the request's query where nginx appends it.
func withQuery(to string, appends bool) string {
	switch to, bare := strings.CutSuffix(to, "?"); {
	case bare || !appends:
		return to
	case strings.Contains(to, "?"):
		return to + "$and_args"
	}

	return to + "$is_args$args"
}

func asPath(t model.Template) model.Template {
	if strings.HasPrefix(string(t), "/") || strings.HasPrefix(string(t), "{") && !strings.HasPrefix(string(t), "{{") {
		return t
	}
	return "/" + t
}

// move adds the rules that give requests another path. It returns the ways to the next line.
func (sc *script) move(d *directive, uri model.Template, inside, rest []way) []way {
	switch flag := d.arg(2); {
	case flag == "break" && !sc.inServer():
		for _, w := range inside {
			sc.serve(w, model.Actions{Rewrite: uri})
		}
	case flag == "" && sc.left > 0 && len(inside) > 0:
		label, next := sc.label(rewritten, way{changed: true, branches: inside[0].branches[:1]})
		sc.reroute(d, inside, model.Target{URI: uri, Label: label})
		return join(rest, next)
	case strings.HasPrefix(string(uri), "/"+cleanPath):
		sc.reroute(d, inside, model.Target{URI: uri[1:], Label: doubled})
		d.Note("the path begins with two slashes, so it leaves its location; Drover passes it on with one")
		sc.doubles = true
	default:
		sc.reroute(d, inside, model.Target{URI: uri, Label: rewritten})
	}

	return rest
}

// doubled is the label of a request whose path begins with two slashes in nginx, where no longer
// prefix than / matches it.
const doubled = rewritten + "-doubled"

// join adds the way of a changed path to others. All such ways are one, or each rewrite would need
// a rule for each before it.
func join(ways []way, w way) []way {
	i := slices.IndexFunc(ways, func(have way) bool {
		return have.changed && len(have.when) == 1 && have.when[0].On == model.Label
	})
	ways = slices.Clone(ways)
	if i < 0 {
		return append(ways, w)
	}

	labels := slices.Concat(ways[i].when[0].Patterns, w.when[0].Patterns)
	slices.Sort(labels)
	ways[i].when = []model.Condition{{On: model.Label, Patterns: slices.Compact(labels)}}

	return ways
}

// passesRawURI reports whether the location uses "rewrite ^ $request_uri", a rewrite with break and
// "proxy_pass ...$uri" to keep the escapes of a path. $uri then has the query too.
func (sc *script) passesRawURI() bool {
	l := sc.top
	return l.pass != nil &&
		strings.HasSuffix(l.pass.arg(0), "$uri") &&
		len(l.script) == 2 &&
		l.script[1].name == "rewrite" &&
		l.script[1].arg(2) == "break"
}

var prefixRewrite = lazy.Compile(`^\^?(/[\w/-]*?)(/\??)?\(/?\.\*\)\$?$`)

// replacedPrefix translates a rewrite such as "^/api/(.*)$ /$1 break" that matches all paths of a
// proxied location, or returns nil.
func (sc *script) replacedPrefix(d *directive) *model.Prefix {
	l := sc.top
	m := prefixRewrite.FindStringSubmatch(d.arg(0))
	to, ok := strings.CutSuffix(d.arg(1), "$1")
	if m == nil || !ok || d.arg(2) != "break" || l.pass == nil || l.pass.name != "proxy_pass" || l.kind == "~" || len(l.script) > 1 || l.script[0] != d ||
		l.try != nil || strings.ContainsAny(to+l.pass.arg(0), "$?") || l.mentions("uri") {
		return nil
	}

	from := m[1] + strings.TrimSuffix(m[2], "?")
	if strings.Contains(d.arg(0), "(/") {
		from, to = from+"/", to+"/"
	}
	if !strings.HasPrefix(l.text, from) || !strings.HasPrefix(to, "/") {
		return nil
	}

	return &model.Prefix{From: from, To: to, OneWay: true}
}

// mentions reports whether a header of the location has a variable.
func (l *location) mentions(name string) bool {
	return slices.ContainsFunc(slices.Concat(l.settings.lists["proxy_set_header"], l.settings.lists["add_header"]), func(d *directive) bool {
		return slices.ContainsFunc(variable.FindAllString(d.arg(1), -1), func(text string) bool {
			return variableName(text) == name
		})
	})
}
