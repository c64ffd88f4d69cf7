package haproxy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

func headerEdit(op model.HeaderOp, name string, value model.Template) (model.HeaderEdit, error) {
	if !httpguts.ValidHeaderFieldName(name) || has("content-length transfer-encoding", strings.ToLower(name)) {
		return model.HeaderEdit{}, fmt.Errorf("%q: expected the name of a header that may be changed", name)
	}
	return model.HeaderEdit{Op: op, Name: name, Value: value}, nil
}

var editOps = map[string]model.HeaderOp{
	"set-header":     model.Set,
	"add-header":     model.Add,
	"del-header":     model.Remove,
	"replace-header": model.Set,
	"replace-value":  model.Set,
}

// edit translates a change of a header. With an error in the value, it returns an edit that removes the header.
func (s scope) edit(verb string, args []string) ([]model.HeaderEdit, error) {
	e, err := headerEdit(editOps[verb], at(args, 0), "")
	replaces := strings.HasPrefix(verb, "replace-")
	isHost := strings.EqualFold(e.Name, "Host")
	switch {
	case editOps[verb] == "" || verb == "replace-value" && !isHost:
		return nil, errUnknown
	case err != nil:
		return nil, err
	case e.Op == model.Remove && len(args) == 1:
	case replaces && len(args) == 3 && isHost && args[1] == ".*" && !strings.Contains(args[2], `\`):
		e.Value, err = s.template(args[2])
	case replaces && len(args) == 3:
		e.Value, err = s.sample("hdr(" + e.Name + ")")
		if err == nil {
			e.Value, err = s.replace(e.Value, args[1], args[2])
		}
	case e.Op == model.Remove || replaces || len(args) != 2:
		return nil, errors.New("expected a name, and one value unless the header is removed")
	default:
		e.Value, err = s.template(args[1])
	}

	skipIfEmpty := e.Op == model.Add || isHost && e.Op == model.Set
	if err == nil && e.Value == "" && skipIfEmpty {
		return nil, nil
	} else if err != nil || e.Value == "" {
		e.Op = model.Remove
		e.Value = ""
	}

	return []model.HeaderEdit{e}, err
}

var (
	// These match the user's regular expressions: "^Server:.*", and "^([^ ]*) /old(.*) \1 /new\2".
	wholeHeader = lazy.Compile(`^\^([\w-]+):(?: ?\.\*\$?)?$`)
	requestLine = lazy.Compile(`^\^\(\[\^ :?\]\*\) (/[\w/-]*)\(\.\*\) \\1 (/[\w/.-]*)\\2$`)
)

// oldAction translates the rules that HAProxy 2.1 removed.
func (s scope) oldAction(st *step, keyword, first, second string) (err error) {
	list := &st.actions.RequestHeaders
	if s.response {
		list = &st.actions.ResponseHeaders
	}

	header := wholeHeader.FindStringSubmatch(first)
	prefix := requestLine.FindStringSubmatch(first + " " + second)
	switch {
	case strings.HasSuffix(keyword, "add"):
		name, value, _ := strings.Cut(first, ":")
		*list, err = s.edit("add-header", []string{name, strings.ReplaceAll(strings.TrimSpace(value), "%", "%%")})
	case header != nil && strings.HasSuffix(keyword, "del"):
		*list, err = s.edit("del-header", header[1:2])
	case strings.EqualFold(at(header, 1), "Host") && strings.HasPrefix(strings.ToLower(second), "host:") && !strings.Contains(second, `\`):
		*list, err = s.edit("set-header", []string{"Host", strings.TrimSpace(second[len("host:"):])})
	case strings.HasSuffix(keyword, "rep") && prefix != nil:
		return s.rewrite(st, "replace-path", []string{"^" + prefix[1] + "(.*)", prefix[2] + `\1`})
	default:
		err = errors.New("expected ^NAME: for a whole header, or a prefix of the path")
	}

	return err
}

// afterResponse returns the changes of http-after-response, which unlike http-response also apply
// to HAProxy's own answers.
func (s scope) afterResponse(when []model.Condition) (edits []model.HeaderEdit) {
	steps := s.steps[s.proxy]
	if s.proxy != s.own {
		steps = slices.Concat(steps, s.steps[s.own])
	}

	for _, st := range steps {
		switch {
		case st.word(0) != "http-after-response":
		case slices.ContainsFunc(st.when, func(term []model.Condition) bool { return convert.Implies(when, term) }):
			edits = append(edits, st.actions.ResponseHeaders...)
		case st.when != nil:
			st.Note("with a condition, Drover may leave it out of redirects and fixed responses")
		}
	}

	return edits
}

// setVariable lets a variable stand for the value that a rule gives it. Only this rule may set it,
// and for every request. It returns errDone on success, because the rule needs no step.
func (s scope) setVariable(st *step, verb string, args []string) error {
	name := at(setter.FindStringSubmatch(verb), 1)
	value, err := s.sample(strings.Join(args, " "))
	if err != nil {
		return err
	}

	mayChange := func(l *line) bool {
		if l.Line.Line >= st.Line.Line {
			return false
		}
		if l.word(1) == "allow" || readsHeader(value, l.word(2)) {
			return true
		}

		rewritesURI := has("set-path* set-uri set-query replace-path* replace-uri", l.word(1))
		return rewritesURI && ofPath.MatchString(string(value))
	}

	setOnce := strings.HasPrefix(name, "txn.") && s.setters[name] <= 1
	setAlways := st.when.always() && s.proxy == s.own
	if !setOnce || !setAlways || slices.ContainsFunc(s.rules[requesting], mayChange) {
		return errors.New("expected a txn variable that only this rule of a frontend sets, from what the client sent, and always")
	}

	s.variables[name] = value
	return errDone
}

var setter = lazy.Compile(`set-var(?:-fmt)?\(([^(),]+)[,)]`)

// countSetters returns how often the rules set or unset each variable.
func countSetters(sections []*section) map[string]int {
	counts := map[string]int{}
	for _, s := range sections {
		for _, l := range s.lines {
			for _, m := range setter.FindAllStringSubmatch(strings.Join(l.words, " "), -1) {
				counts[m[1]]++
			}
		}
	}

	return counts
}
