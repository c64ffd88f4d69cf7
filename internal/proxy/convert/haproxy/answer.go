package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func (s scope) redirect(st *step, args []string) error {
	to, err := s.template(at(args, 1))
	r := &model.Redirect{Status: 302}
	rest := s.currentURI()
	slash := false
	for i := 2; i < len(args) && err == nil; i++ {
		switch {
		case args[i] == "code" && has("301 302 303 307 308", at(args, i+1)):
			i++
			r.Status, err = number(args[i], 301, 308)
		case args[i] == "drop-query":
			rest = s.currentPath()
		case args[i] == "append-slash":
			slash = true
		default:
			err = fmt.Errorf("the proxy's redirect has nothing like %q", args[i])
		}
	}

	if slash {
		rest = s.newMap(rest, rest+"/", model.Case{Pattern: "*/", Value: rest})
	}

	switch kind := at(args, 0); {
	case to == "" || !has("location prefix scheme", kind):
		err = cmp.Or(err, errors.New("expected location, prefix or scheme, and its value"))
	case kind == "location":
		r.To = to
	case kind == "scheme":
		host, unknown := s.before.header("Host")
		r.To = to + "://" + host + rest
		err = cmp.Or(err, unknown)
	case to == "/":
		r.To = rest
	default:
		r.To = to + rest
	}

	if first, _, _ := strings.Cut(string(r.To), "/"); first != "" && !strings.ContainsAny(first, ":{?") {
		r.To = s.newMap("{path}", "/", model.Case{Pattern: "^(.*/)", Regex: true, Value: "{1}"}) + r.To
		st.Note("Drover resolves the relative URL for the client")
	}

	st.actions.Redirect = r
	return err
}

// answer translates the arguments of return or deny.
func (s scope) answer(st *step, status int, args []string) (err error) {
	a := &model.Answer{Status: status}
	for st.actions.Answer = a; len(args) > 0 && err == nil; args = args[min(2, len(args)):] {
		value := at(args, 1)
		switch args[0] {
		case "status", "deny_status":
			a.Status, err = number(value, 200, 599)
		case "content-type":
			a.ContentType = value
		case "string":
			a.Text = value
		case "lf-string":
			var text model.Template
			text, err = expandFormat(value, s.variable)
			a.Text = string(text)
			a.Expand = true
		case "file":
			a.File = s.path("", value)
		case "hdr":
			var edits []model.HeaderEdit
			edits, err = s.edit("add-header", []string{value, at(args, 2)})
			st.actions.ResponseHeaders = append(st.actions.ResponseHeaders, edits...)
			args = args[1:]
		default:
			err = fmt.Errorf("the proxy's fixed response has nothing like %q", args[0])
		}

		if err == nil && len(args) < 2 {
			err = errors.New("expected a value after each option")
		}
	}

	_, paged := s.pages[a.Status]
	if body := a.Text + a.File; body != "" && !strings.Contains(a.ContentType, "/") {
		err = cmp.Or(err, errors.New("expected a content-type, such as text/plain, with a body"))
	} else if body == "" && paged && (st.word(1) == "return" || st.actions.ResponseHeaders != nil) {
		st.Note("Drover sends the error page of this status")
	}

	return err
}
