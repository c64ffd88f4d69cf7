package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A step is one translated rule of HAProxy.
type step struct {
	*line
	phase   int
	when    choice
	actions model.Actions // a Redirect or an Answer ends the request; the rest is added
	guards  model.Guards
	target
	deny    bool
	allow   bool // skips the rest of the phase
	backend *proxy
}

// errDone is the result of a rule that needs no step.
var errDone = errors.New("done")

const exporterService = "prometheus-exporter"

// action translates the words of a rule before its condition.
func (s scope) action(st *step, words []string) (err error) {
	verb := at(words, 1)
	args := words[min(2, len(words)):]
	switch words[0] {
	case "use_backend":
		st.backend, err = s.backend(verb)

	case "block":
		st.deny = true

	case "monitor-uri":
		path, _ := convert.Path(false, route.QuoteGlob(verb))
		noQuery := model.Condition{On: model.Query, Not: true, Patterns: []string{"?*"}}
		st.when = (choice{{path, noQuery}})
		st.actions.Answer = (&model.Answer{Status: 200})

		if path.Patterns == nil {
			st.when = yes
			return errors.New("expected a path")
		}

	case "tcp-request":
		return s.connectionAction(st, verb, args)

	case "redirect":
		return s.redirect(st, words[1:])

	case "http-request":
		return s.requestAction(st, verb, args)

	case "http-response", "http-after-response":
		if verb == "cache-store" && st.when.always() {
			return errDone // cache-use translates it
		}
		return s.editResponse(st, verb, args)

	default:
		return s.oldAction(st, words[0], verb, at(args, 0))
	}

	return err
}

func (s scope) connectionAction(st *step, verb string, args []string) error {
	switch action := strings.Join(args, " "); {
	case verb == "inspect-delay":
		st.Note("where a rule needs a ClientHello, Drover waits for it until header_timeout")
		_, err := duration(action)
		return cmp.Or(err, errDone)

	case !has("connection session content", verb):

	case action == "accept":
		st.allow = true
		return nil

	case action == "reject" || action == "silent-drop":
		st.deny = true
		if s.http {
			st.Note("Drover answers 403 instead of closing the connection")
		} else if action != "reject" {
			st.Note("Drover closes the connection")
		}

		return nil

	case action == expectProxy && s.expectedProxies() != nil:
		return errDone

	case strings.HasPrefix(action, "track-sc"):
		return s.track(st, args)

	case at(args, 0) == "capture":
		st.Ignore(ownLog)
		return errDone
	}

	return errUnknown
}

func (s scope) requestAction(st *step, verb string, args []string) (err error) {
	switch verb {
	case "allow":
		st.allow = true

	case "deny", "tarpit", "reject", "silent-drop":
		if verb != "deny" {
			st.Note("Drover answers 403 at once")
		}

		st.deny = len(args) == 0
		if !st.deny {
			return s.answer(st, 403, args)
		}

	case "return":
		return s.answer(st, 200, args)

	case "use-service":
		st.actions.Answer = (&model.Answer{Status: 404})
		if at(args, 0) != exporterService {
			return errUnknown
		}
		st.Note("these requests get 404: Drover has metrics of its own, at the address of metrics in the proxy block")

	case "redirect":
		return s.redirect(st, args)

	case "auth":
		return s.authenticate(st, args)

	case "cache-use":
		st.actions.Cache, err = s.cache(st.line, at(args, 0))

	case "set-src":
		return s.setSource(st, args)

	case "set-timeout":
		return st.setTimeout(args)

	case "set-path", "set-pathq", "set-uri", "set-query", "replace-path", "replace-pathq", "replace-uri":
		return s.rewrite(st, verb, args)

	default:
		if strings.HasPrefix(verb, "track-sc") {
			return s.track(st, append([]string{verb}, args...))
		} else if strings.HasPrefix(verb, "set-var(") {
			return s.setVariable(st, verb, args)
		}
		st.actions.RequestHeaders, err = s.edit(verb, args)
	}

	return err
}

func (st *step) setTimeout(args []string) error {
	t, err := duration(at(args, 1))
	switch {
	case err != nil || t == 0 || len(args) != 2:
	case args[0] == "server":
		st.actions.Timeout = t
		return nil
	case args[0] == "tunnel":
		st.actions.Transfer.Tunnel = t
		return nil
	}

	return errors.New("expected server or tunnel, and a time")
}

// backend returns the backend with this name, if the frontend can use it.
func (s scope) backend(name string) (*proxy, error) {
	b := s.backends[name]
	if b == nil {
		return nil, fmt.Errorf("no backend has the name %q", name)
	} else if b.http != s.own.http {
		return nil, errors.New("the backend has another mode than the frontend")
	}

	return b, nil
}
