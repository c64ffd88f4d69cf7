package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A step is one translated rule of HAProxy.
type step struct {
	*line
	phase   int
	when    choice
	actions model.Actions // a Redirect or an Answer ends the request; the rest is added
	deny    bool
	allow   bool // skips the rest of the phase
	backend *proxy
}

var errNoEffect = errors.New("no effect")

// action translates the words of a rule before its condition.
func (s scope) action(st *step, words []string) (err error) {
	verb, args := at(words, 1), words[min(2, len(words)):]
	switch words[0] {
	case "use_backend":
		if st.backend = s.backends[verb]; st.backend == nil {
			return fmt.Errorf("no backend has the name %q", verb)
		}
	case "block":
		st.deny = true
	case "monitor-uri":
		path, _ := convert.Path(false, route.QuoteGlob(verb))
		noQuery := model.Condition{On: model.Query, Not: true, Patterns: []string{"?*"}}
		if st.when, st.actions.Answer = (choice{{path, noQuery}}), (&model.Answer{Status: 200}); path.Patterns == nil {
			st.when = yes
			return errors.New("expected a path")
		}
	case "tcp-request":
		switch action := strings.Join(args, " "); {
		case verb == "inspect-delay":
			_, err = duration(action)
			return cmp.Or(err, errNoEffect)
		case action == "accept" && verb == "connection":
			st.allow = true
		case action == "reject" && has("connection session content", verb):
			st.deny = true
			st.Note("Drover answers 403 instead of closing the connection")
		default:
			return errUnknown
		}
	case "redirect":
		st.actions.Redirect, err = redirect(words[1:])
	case "http-request":
		return st.request(verb, args)
	case "http-response", "http-after-response":
		st.actions.ResponseHeaders, err = edit(verb, args)
	default:
		return st.oldAction(words[0], verb, at(args, 0))
	}
	return err
}

func (st *step) request(verb string, args []string) (err error) {
	switch verb {
	case "allow":
		st.allow = true
	case "deny", "tarpit", "reject", "silent-drop":
		if verb != "deny" {
			st.Note("Drover answers 403 at once")
		}
		if len(args) > 0 {
			st.actions.Answer, err = answer(403, args)
		}
		st.deny = len(args) == 0
	case "return":
		st.actions.Answer, err = answer(200, args)
	case "redirect":
		st.actions.Redirect, err = redirect(args)
	case "replace-path":
		st.actions.ReplacePrefix, err = prefix(replacePath, at(args, 0)+" "+at(args, 1))
	case "set-path":
		if at(args, 0) == "" || !addPrefix.MatchString(args[0]) {
			st.actions.ReplacePrefix, err = prefix(setPath, at(args, 0))
		} else {
			st.actions.ReplacePrefix = &model.Prefix{From: "/", To: strings.TrimSuffix(args[0], "%[path]") + "/", OneWay: true}
		}
	default:
		st.actions.RequestHeaders, err = edit(verb, args)
	}
	return err
}

// The ways to replace a prefix. Each has the old prefix and the new one as its groups.
var (
	replacePath = lazy.Compile(`^\^(/[\w/-]*)\(\.\*\)\$? (/[\w/.-]*)\\1$`)
	setPath     = lazy.Compile(`^%\[path,regsub\(\^(/[\w/-]*),(/[\w/.-]*)\)\]$`)
	requestLine = lazy.Compile(`^\^\(\[\^ :?\]\*\) (/[\w/-]*)\(\.\*\) \\1 (/[\w/.-]*)\\2$`)
	addPrefix   = lazy.Compile(`^/[\w/.-]*%\[path\]$`)
)

func prefix(form *lazy.Regexp, text string) (*model.Prefix, error) {
	m := form.FindStringSubmatch(text)
	if m == nil {
		return nil, errors.New("the proxy can replace only a prefix of the path")
	}
	return &model.Prefix{From: m[1], To: m[2], OneWay: true}, nil
}

var wholeHeader = lazy.Compile(`^\^([\w-]+):(?: ?\.\*\$?)?$`)

// oldAction translates the rules that HAProxy 2.1 removed.
func (st *step) oldAction(keyword, first, second string) (err error) {
	list := &st.actions.RequestHeaders
	if strings.HasPrefix(keyword, "rsp") {
		list = &st.actions.ResponseHeaders
	}
	m := wholeHeader.FindStringSubmatch(first)
	switch {
	case strings.HasSuffix(keyword, "add"):
		name, value, _ := strings.Cut(first, ":")
		*list, err = edit("add-header", []string{name, strings.ReplaceAll(strings.TrimSpace(value), "%", "%%")})
	case m != nil && strings.HasSuffix(keyword, "del"):
		*list, err = edit("del-header", m[1:2])
	case m != nil && strings.EqualFold(m[1], "Host") && strings.HasPrefix(strings.ToLower(second), "host:") && !strings.Contains(second, `\`):
		*list, err = edit("set-header", []string{"Host", strings.TrimSpace(second[len("host:"):])})
	case strings.HasSuffix(keyword, "rep"):
		st.actions.ReplacePrefix, err = prefix(requestLine, first+" "+second)
	default:
		err = errors.New("expected ^NAME: for a whole header")
	}
	return err
}

// edit translates a change of a header. With an error in the value, it returns an edit that removes the header.
func edit(verb string, args []string) ([]model.HeaderEdit, error) {
	if has("replace-value replace-header", verb) && len(args) == 3 && strings.EqualFold(args[0], "Host") && args[1] == ".*" && !strings.Contains(args[2], `\`) {
		verb, args = "set-header", []string{"Host", args[2]}
	}
	e := model.HeaderEdit{Op: map[string]model.HeaderOp{"set-header": model.Set, "add-header": model.Add, "del-header": model.Remove}[verb], Name: at(args, 0)}
	switch {
	case e.Op == "":
		return nil, errUnknown
	case !httpguts.ValidHeaderFieldName(e.Name) || has("content-length transfer-encoding", strings.ToLower(e.Name)):
		return nil, fmt.Errorf("%q: expected the name of a header that may be changed", e.Name)
	case e.Op == model.Remove && len(args) == 1:
		return []model.HeaderEdit{e}, nil
	case e.Op == model.Remove || len(args) != 2:
		return nil, errors.New("expected a name, and one value unless the header is removed")
	}
	var err error
	if e.Value, err = template(args[1]); err != nil {
		e.Op, e.Value = model.Remove, ""
	}
	return []model.HeaderEdit{e}, err
}

var (
	formatPart  = lazy.Compile(`%(%|\[[^\]]*\]|\{[^}]*\}\w*|\w*)`)
	headerFetch = lazy.Compile(`^\[(?:req\.)?f?hdr\(([\w-]+)\)\]$`)
	variables   = map[string]model.Template{
		"%": "%", "[src]": "{client_ip}", "ci": "{client_ip}", "[src_port]": "{client_port}", "cp": "{client_port}",
		"[dst]": "{local_ip}", "fi": "{local_ip}", "[dst_port]": "{local_port}", "fp": "{local_port}",
		"[path]": "{path}", "[query]": "{query}", "[pathq]": "{uri}", "[capture.req.uri]": "{uri}", "[method]": "{method}",
		"[ssl_fc,iif(https,http)]": "{scheme}", "[uuid()]": "{request_id}", "[uuid]": "{request_id}",
	}
)

// template translates a log format.
func template(text string) (out model.Template, err error) {
	if !httpguts.ValidHeaderFieldValue(text) {
		return "", fmt.Errorf("%q has a control character", text)
	}
	for {
		at := formatPart.FindStringIndex(text)
		if at == nil {
			return out + route.QuoteTemplate(text), nil
		}
		name := text[at[0]+1 : at[1]]
		value := variables[name]
		if m := headerFetch.FindStringSubmatch(name); m != nil {
			value = model.Template("{header." + m[1] + "}")
		}
		if value == "" {
			return "", fmt.Errorf("the proxy has no variable like %%%s", name)
		}
		out, text = out+route.QuoteTemplate(text[:at[0]])+value, text[at[1]:]
	}
}

func redirect(args []string) (*model.Redirect, error) {
	to, err := template(at(args, 1))
	r, rest := &model.Redirect{Status: 302}, model.Template("{uri}")
	for i := 2; i < len(args) && err == nil; i++ {
		switch {
		case args[i] == "code" && has("301 302 303 307 308", at(args, i+1)):
			i++
			r.Status, err = number(args[i], 301, 308)
		case args[i] == "drop-query":
			rest = "{path}"
		default:
			err = fmt.Errorf("the proxy's redirect has nothing like %q", args[i])
		}
	}
	switch kind := at(args, 0); {
	case to == "" || !has("location prefix scheme", kind):
		err = cmp.Or(err, errors.New("expected location, prefix or scheme, and its value"))
	case kind == "location":
		r.To = to
	case kind == "scheme":
		r.To = to + "://{http_host}" + rest
	case to == "/":
		r.To = rest
	default:
		r.To = to + rest
	}
	return r, err
}

func answer(status int, args []string) (a *model.Answer, err error) {
	a = &model.Answer{Status: status}
	for i := 0; i < len(args) && err == nil; i += 2 {
		switch value := at(args, i+1); args[i] {
		case "status", "deny_status":
			a.Status, err = number(value, 200, 599)
		case "content-type":
			a.ContentType = value
		case "string":
			a.Text = value
		default:
			err = fmt.Errorf("the proxy's fixed response has nothing like %q", args[i])
		}
	}
	if err == nil && (len(args)%2 == 1 || a.Text != "" && a.ContentType == "") {
		err = errors.New("expected a value after each option, and a content-type with a string")
	}
	return a, err
}
