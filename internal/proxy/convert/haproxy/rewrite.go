package haproxy

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A trail is a rule while it is built: the conditions that lead to a step, and what the earlier steps have done.
type trail struct {
	model.Rule
	target
}

// A target has the parts of the URI that rules have replaced, other than with one ReplacePrefix.
type target struct {
	path     model.Template
	query    *model.Template // with its question mark
	rewriter *line
}

func (t *trail) rewritten() bool { return t.rewriter != nil || t.Actions.ReplacePrefix != nil }

func (t *trail) edits(header string) bool {
	return slices.ContainsFunc(t.Actions.RequestHeaders, func(e model.HeaderEdit) bool {
		return strings.EqualFold(e.Name, header)
	})
}

// currentPath returns the raw path after the earlier rules.
func (s scope) currentPath() model.Template {
	if p := s.before.Actions.ReplacePrefix; p != nil {
		return s.newMap("{path}", "{path}", model.Case{
			Pattern: "^" + regexp.QuoteMeta(p.From) + "(.*)",
			Regex:   true,
			Value:   route.QuoteTemplate(p.To) + "{1}",
		})
	}

	return cmp.Or(s.before.path, "{path}")
}

func (s scope) currentURI() model.Template { return s.before.uri(s.currentPath()) }

func (t *target) uri(path model.Template) model.Template {
	if t.query != nil {
		return path + *t.query
	} else if path == "{path}" {
		return "{uri}"
	}
	return path + "{query_suffix}"
}

// The ways to replace a prefix. Each has the old prefix and the new one as its groups.
var prefixForms = []*lazy.Regexp{
	lazy.Compile(`^replace-path \^(/[\w/-]*)\(\.\*\)\$? (/[\w/.-]*)\\1$`),
	lazy.Compile(`^set-path %\[path,regsub\(\^(/[\w/-]*),(/[\w/.-]*)\)\]$`),
	lazy.Compile(`^set-path ()(/[\w/.-]*)%\[path\]$`),
}

// rewrite translates a change of the path or the query.
func (s scope) rewrite(st *step, verb string, args []string) (err error) {
	for _, form := range prefixForms {
		m := form.FindStringSubmatch(verb + " " + strings.Join(args, " "))
		if m != nil && !s.before.rewritten() {
			st.actions.ReplacePrefix = (&model.Prefix{From: m[1], To: m[2], OneWay: true})
			if m[1] == "" {
				st.actions.ReplacePrefix.From = "/"
				st.actions.ReplacePrefix.To = m[2] + "/"
			}
			return nil
		}
	}

	to := target{s.currentPath(), s.before.query, st.line}
	var text model.Template
	switch verb {
	case "replace-path":
		text, err = s.replace(to.path, at(args, 0), at(args, 1))
	case "replace-pathq", "replace-uri":
		text, err = s.replace(s.currentURI(), at(args, 0), at(args, 1))
	default:
		text, err = s.template(at(args, 0))
	}

	switch format := at(args, len(args)-1); {
	case verb == "set-query":
		to.query = new("?" + text)
	case format == "" || !strings.Contains(`/%\`, format[:1]):
		return errors.New("expected a new path that begins with /")
	case strings.HasSuffix(verb, "-path"):
		to.path = text
	default:
		to.path = s.newMap(text, text, model.Case{Pattern: `^([^?]*)\?`, Regex: true, Value: "{1}"})
		to.query = new(s.newMap(text, "", model.Case{Pattern: `(\?.*)`, Regex: true, Value: "{1}"}))
	}

	st.target = to
	return err
}

// see returns conditions as they must be written after the earlier rules, or false if they can't.
func (s scope) see(term []model.Condition) (_ []model.Condition, ok bool) {
	term = slices.Clone(term)
	for i, c := range term {
		name := map[model.Property]string{model.Header: c.Name, model.Host: "Host", model.Cookie: "Cookie"}[c.On]
		reads := func(e model.HeaderEdit) bool {
			return strings.EqualFold(e.Name, name) || c.On == model.Value && readsHeader(model.Template(c.Name), e.Name)
		}
		switch {
		case slices.ContainsFunc(s.before.Actions.RequestHeaders, reads), c.On == model.Query && s.before.query != nil,
			c.On == model.Value && s.before.rewritten() && ofPath.MatchString(c.Name):
			return nil, false
		case c.On == model.Path && s.before.rewritten():
			term[i].On = model.Value
			term[i].Name = string(s.currentPath())
		}
	}

	return term, true
}

func readsHeader(t model.Template, name string) bool {
	return strings.Contains(strings.ToLower(string(t)), strings.ToLower(string(headerVariable(name)))) ||
		strings.EqualFold(name, "Host") && strings.Contains(string(t), "{host}")
}

// finishRewrite writes the target into the actions. After a Rewrite, the variables of the path have the new one.
func (t *trail) finishRewrite() {
	if t.rewriter == nil {
		return
	}

	a := &t.Actions
	a.Rewrite = t.uri(t.path)
	a.RequestHeaders = slices.Clone(a.RequestHeaders)
	a.ResponseHeaders = slices.Clone(a.ResponseHeaders)
	for _, list := range [][]model.HeaderEdit{a.RequestHeaders, a.ResponseHeaders} {
		for i := range list {
			e := &list[i]
			e.Value = model.Template(strings.ReplaceAll(string(e.Value), "{uri}", "{original_uri}"))
			if ofPath.MatchString(string(e.Value)) {
				t.rewriter.Refuse("the header %s would get the wrong path, and is removed", e.Name)
				e.Op = model.Remove
				e.Value = ""
			}
		}
	}
}
