package haproxy

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// maxWork bounds the steps that are followed for one frontend. Each conditional change of a header can double them.
const maxWork = 100_000

func (f *frontend) overworked() bool {
	return f.work > maxWork || len(f.out) > convert.MaxRules || len(f.site.Maps) > convert.MaxRules
}

// follow adds first-match rules for all requests that meet r.When, and that have come along r to these steps.
func (s scope) follow(steps []step, r trail) {
	s.before = r

	for i, st := range steps {
		for _, term := range st.when {
			s.work++
			if s.overworked() {
				return
			}

			if seen, ok := s.see(term); st.phase != responding && ok {
				term = seen
			} else if st.phase != responding {
				s.forbid(st.line, r, "it depends on what an earlier rule changes")
				return
			}

			taken := r
			var possible bool
			taken.When, possible = convert.And(r.When, term...)
			if !possible {
				continue
			}

			s.take(st, steps[i+1:], taken)
			if convert.Implies(r.When, term) {
				return
			}
		}
	}

	s.finish(r)
}

// forbid refuses a line, and the requests that have come to it.
func (s scope) forbid(l *line, r trail, reason string) {
	l.Close("%s", reason)
	s.out = append(s.out, convert.Forbidden(l.At(), r.When))
}

// again translates a step anew, if its variables depend on what the earlier rules have changed.
func (s scope) again(st step) (step, error) {
	action, _ := st.cutCondition()
	changesURL := st.rewriter != nil || st.actions.ReplacePrefix != nil || st.actions.Redirect != nil
	editsHeaders := st.actions.RequestHeaders != nil
	answersRequest := st.actions.Answer != nil && st.is("http-request")
	reads := changesURL || st.phase != responding && (editsHeaders || answersRequest)
	refusedEdit := st.Outcome == convert.Refused && editsHeaders
	if !reads || refusedEdit {
		return st, nil
	}
	if !s.before.rewritten() && s.before.Actions.RequestHeaders == nil {
		return st, nil
	}

	fresh := step{line: st.line, phase: st.phase, when: st.when}
	err := s.action(&fresh, action)
	edits := fresh.actions.RequestHeaders
	if err != nil && edits != nil && !strings.EqualFold(edits[0].Name, "Host") {
		st.Refuse("%v; the header is removed", err)
		return fresh, nil
	}

	return fresh, err
}

// take follows the requests to which a step applies.
func (s scope) take(st step, rest []step, r trail) {
	r.At = st.At()
	st, err := s.again(st)
	switch g := &r.Guards; {
	case err != nil:
		s.forbid(st.line, r, err.Error())
	case st.deny && g.BasicAuth != nil:
		// HAProxy has asked for the password first, and the guard deny would come before it.
		r.Actions = model.Actions{Answer: &model.Answer{Status: 403}}
		s.keeper = cmp.Or(s.keeper, st.line)
		s.end(r)
	case st.deny:
		r = trail{Rule: convert.Forbidden(r.At, r.When)}
		s.end(r)
	case st.actions.Redirect != nil || st.actions.Answer != nil:
		r.Actions = st.actions
		if st.keepsOut() {
			s.keeper = cmp.Or(s.keeper, st.line)
		}
		r.Actions.ResponseHeaders = slices.Concat(st.actions.ResponseHeaders, s.afterResponse(r.When))
		s.end(r)
	case st.allow:
		s.follow(slices.DeleteFunc(slices.Clone(rest), func(next step) bool {
			return next.phase == st.phase && (st.phase != connecting || next.word(1) == st.word(1))
		}), r)
	case st.backend != nil:
		s.enter(st.backend, r)
	case clash(g.BasicAuth, st.guards.BasicAuth) || clash(g.Limit, st.guards.Limit):
		s.forbid(st.line, r, "an earlier rule asks these requests for another password, or limits them too")
	default:
		r.add(&st)
		s.follow(rest, r)
	}
}

func clash[T any](a, b *T) bool { return a != nil && b != nil && !reflect.DeepEqual(a, b) }

// add applies a step that lets the request go on.
func (t *trail) add(st *step) {
	a, more := &t.Actions, &st.actions
	a.RequestHeaders = slices.Concat(a.RequestHeaders, more.RequestHeaders)
	a.ResponseHeaders = slices.Concat(a.ResponseHeaders, more.ResponseHeaders)
	a.Locations = slices.Concat(a.Locations, more.Locations)
	a.Cache = cmp.Or(more.Cache, a.Cache)
	a.Timeout = cmp.Or(more.Timeout, a.Timeout)
	a.Transfer = more.Transfer.Or(a.Transfer)
	t.Guards.BasicAuth = cmp.Or(st.guards.BasicAuth, t.Guards.BasicAuth)
	t.Guards.Limit = cmp.Or(st.guards.Limit, t.Guards.Limit)
	a.ReplacePrefix = cmp.Or(more.ReplacePrefix, a.ReplacePrefix)
	if st.rewriter != nil {
		a.ReplacePrefix = nil
		t.target = st.target
	}
}

// enter follows the requests that a frontend passes to a backend. The backend edits a response
// before the frontend does.
func (s scope) enter(backend *proxy, r trail) {
	s.collect(&r.Actions)
	outer := r.Actions.ResponseHeaders
	first := len(s.out)
	r.Actions.ResponseHeaders = nil

	inner := scope{importer: s.importer, proxy: backend, frontend: s.frontend, entered: true}
	backend.head.Translate()

	if backend == s.proxy {
		inner.finish(r)
	} else {
		inner.follow(slices.DeleteFunc(slices.Clone(inner.proxySteps()), step.forFrontends), r)
	}

	for i := range s.out[first:] {
		if a := &s.out[first+i].Actions; a.Pool != "" {
			a.ResponseHeaders = slices.Concat(a.ResponseHeaders, outer)
		}
	}
}

// finish adds the rule for the requests that no step has answered or passed on.
func (s scope) finish(r trail) {
	if !s.entered && s.fallback != nil {
		backend, err := s.backend(s.fallback.word(1))
		if err == nil {
			s.enter(backend, r)
			return
		} else if s.backends[s.fallback.word(1)] != nil {
			s.forbid(s.fallback, r, err.Error())
			return
		}

		s.fallback.Refuse("%v", err)
	}

	a := &r.Actions
	s.collect(a)
	setTimeouts(a, s.own, s.proxy)
	a.Pool = s.poolName()
	a.FastCGI = s.proxy.fastCGI

	switch {
	case a.Pool != "" && !s.disabled:
		r.finishRewrite()
	case s.http:
		*a = model.Actions{Answer: &model.Answer{Status: 503}}
	default:
		r.Rule = convert.Forbidden(r.At, r.When)
	}

	for i, e := range a.RequestHeaders { // Drover sends these by itself, so one more value would repeat them
		if e.Op == model.Add && has("x-forwarded-proto x-forwarded-host x-forwarded-for", strings.ToLower(e.Name)) {
			a.RequestHeaders = slices.Clone(a.RequestHeaders)
			a.RequestHeaders[i].Op = model.Set
		}
	}

	s.end(r)
}

// end adds a finished rule, with the error pages of its backend.
func (s scope) end(r trail) {
	if r.Actions.Redirect == nil {
		r.Actions.ErrorPages = errorPages(s.pages, s.own.pages)
	}
	s.out = append(s.out, r.Rule)
}
