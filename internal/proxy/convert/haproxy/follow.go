package haproxy

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// maxWork bounds the steps that are followed for one frontend. Each conditional change of a header can double them.
const maxWork = 100_000

// proxySteps returns the steps of the scope's proxy, in the order in which they take effect.
func (s scope) proxySteps() []step {
	steps, ok := s.steps[s.proxy]
	if ok {
		return steps
	}
	if s.closed {
		steps = append(steps, step{line: s.head, when: yes, deny: true})
	}
	// HAProxy edits only the responses of servers, so these steps come after all that may answer a request.
	for _, phase := range []int{connecting, monitoring, requesting, rewriting, redirecting, responding, switching} {
		if phase == rewriting && s.statsPath != nil {
			steps = append(steps, s.statsStep())
		}
		for _, l := range s.rules[phase] {
			if st, ok := s.step(l, phase, steps); ok {
				steps = append(steps, st)
			}
		}
	}
	s.steps[s.proxy] = steps
	return steps
}

// statsStep keeps the path of the statistics page away from the servers.
func (s scope) statsStep() step {
	uri := "/haproxy?stats"
	if s.statsPath.word(1) == "uri" {
		uri = s.statsPath.word(2)
	}
	path, query, hasQuery := strings.Cut(uri, "?")
	when := []model.Condition{{On: model.Path, Patterns: []string{"/" + route.QuoteGlob(strings.TrimPrefix(path, "/"))}}}
	if hasQuery {
		when = append(when, model.Condition{On: model.Query, Patterns: []string{route.QuoteGlob(query) + "*"}})
	} else {
		when[0].Patterns[0] += "*"
	}
	return step{line: s.statsPath, phase: rewriting, when: choice{when}, actions: model.Actions{Answer: &model.Answer{Status: 404}}}
}

// responseEdits are the actions that never withhold a response.
const responseEdits = "set-* add-* del-* replace-* unset-var* sc-* track-* allow cache-store capture strict-mode wait-for-body"

// step translates one rule. A rule that is refused and may be a guard becomes a step that denies.
func (s scope) step(l *line, phase int, earlier []step) (st step, ok bool) {
	action, _ := l.cutCondition()
	st = step{line: l, phase: phase}
	var unsure error
	st.when, unsure = s.condition(l)
	if unsure == nil && slices.ContainsFunc(earlier, st.readsChangeOf) {
		st.when, unsure = yes, errors.New("its condition tests what an earlier rule changes")
	}
	if s.testsPeer(st) {
		st.when, unsure = yes, errors.New("it tests the balancer's address: name the balancers after accept_proxy")
	}
	err := s.action(&st, action)
	if err == nil && slices.ContainsFunc(action, copiesLastValue) {
		l.Note("Drover copies all values of the header, not only the last")
	}
	if phase == responding && err == nil && st.readsResponse() {
		err = errors.New("the proxy's rules and variables can't read the response")
	}
	if errors.Is(err, errNoEffect) {
		l.Ignore(tuning)
		return st, false
	}
	removes := len(st.actions.RequestHeaders) > 0
	switch err = cmp.Or(unsure, err); {
	case err == nil:
		l.Translate()
	case phase == responding && !has("rsp*", l.word(0)) && !has(responseEdits, l.word(1)):
		l.Close("%v", err)
		st = step{line: l, phase: phase, when: yes, deny: true}
	case phase == responding || strings.HasPrefix(l.word(1), "set-var") || has("cache-use", l.word(1)):
		l.Refuse("%v", err)
		return st, false
	case removes && !strings.EqualFold(st.actions.RequestHeaders[0].Name, "Host"):
		l.Refuse("%v; the header is removed", err) // or a client could supply what the server trusts
		st.actions.RequestHeaders = []model.HeaderEdit{{Op: model.Remove, Name: st.actions.RequestHeaders[0].Name}}
	default:
		l.Close("%v", err)
		st = step{line: l, phase: phase, when: st.when, deny: true}
	}
	return st, true
}

// readsResponse reports whether a step of the response tests or copies more than the connection and the method.
func (st step) readsResponse() bool {
	for _, c := range slices.Concat(st.when...) {
		if c.On != model.Source && c.On != model.Scheme && c.On != model.Method {
			return true
		}
	}
	return slices.ContainsFunc(st.actions.ResponseHeaders, func(e model.HeaderEdit) bool { return strings.Contains(string(e.Value), "{header.") })
}

// readsChangeOf reports whether the step's condition tests something that the other step changes.
func (st step) readsChangeOf(other step) bool {
	return slices.ContainsFunc(st.when, func(term []model.Condition) bool { return changes(&other.actions, term) })
}

func changes(a *model.Actions, term []model.Condition) bool {
	return slices.ContainsFunc(term, func(c model.Condition) bool {
		name := map[model.Property]string{model.Header: c.Name, model.Host: "Host", model.Cookie: "Cookie"}[c.On]
		return c.On == model.Path && a.ReplacePrefix != nil ||
			slices.ContainsFunc(a.RequestHeaders, func(e model.HeaderEdit) bool { return strings.EqualFold(e.Name, name) })
	})
}

// follow adds first-match rules for all requests that meet r.When, and that have collected r.Actions before these steps.
func (s scope) follow(steps []step, r model.Rule) {
	for i, st := range steps {
		for _, term := range st.when {
			if s.work++; s.work > maxWork || len(s.out) > convert.MaxRules {
				return
			}
			taken := r
			var possible bool
			if taken.When, possible = convert.And(r.When, term...); !possible && !changes(&r.Actions, term) {
				continue
			}
			if changes(&r.Actions, term) || st.actions.ReplacePrefix != nil && r.Actions.ReplacePrefix != nil {
				st.Close("it depends on what an earlier rule changes")
				s.out = append(s.out, convert.Forbidden(st.At(), r.When))
				return
			}
			if s.take(st, steps[i+1:], taken); convert.Implies(r.When, term) {
				return
			}
		}
	}
	s.finish(r)
}

// take follows the requests to which a step applies.
func (s scope) take(st step, rest []step, r model.Rule) {
	r.At = st.At()
	switch a := &r.Actions; {
	case st.deny:
		s.out = append(s.out, convert.Forbidden(r.At, r.When))
	case st.actions.Redirect != nil || st.actions.Answer != nil:
		if st.actions.Redirect != nil && changes(a, []model.Condition{{On: model.Path}, {On: model.Host}}) {
			st.Refuse("Drover's redirect uses the host and path that the client sent")
		}
		if to := st.actions.Redirect; to != nil {
			if resolved, _ := st.resolve(to.To, a); resolved != to.To {
				st.Refuse("Drover's redirect uses the headers that the client sent")
			}
		}
		st.actions.ResponseHeaders = s.afterResponse(r.When)
		s.out = append(s.out, model.Rule{At: r.At, When: r.When, Actions: st.actions})
	case st.allow:
		s.follow(slices.DeleteFunc(slices.Clone(rest), func(next step) bool {
			return next.phase == st.phase && (st.phase != connecting || next.word(1) == "connection")
		}), r)
	case st.backend != nil:
		s.enter(st.backend, r)
	default:
		a.RequestHeaders = slices.Concat(a.RequestHeaders, st.requestEdits(a))
		a.ReplacePrefix = cmp.Or(st.actions.ReplacePrefix, a.ReplacePrefix)
		a.ResponseHeaders = slices.Concat(a.ResponseHeaders, st.actions.ResponseHeaders)
		s.follow(rest, r)
	}
}

// collect adds the settings of the scope's proxy to the actions.
func (s scope) collect(a *model.Actions) {
	if s.clientHeader != "" {
		edits, _ := edit("set-header", []string{s.clientHeader, "%ci"})
		if !slices.ContainsFunc(a.RequestHeaders, func(e model.HeaderEdit) bool { return slices.Contains(edits, e) }) {
			a.RequestHeaders = slices.Concat(a.RequestHeaders, edits)
		}
	}
	if s.compress {
		a.Compress = new(true)
	}
}

// enter follows the requests that a frontend passes to a backend. The backend edits a response before the frontend does.
func (s scope) enter(backend *proxy, r model.Rule) {
	s.collect(&r.Actions)
	outer, first := r.Actions.ResponseHeaders, len(s.out)
	r.Actions.ResponseHeaders = nil
	inner := scope{s.importer, backend, s.frontend, true}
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
func (s scope) finish(r model.Rule) {
	if !s.entered && s.fallback != nil {
		if backend := s.backends[s.fallback.word(1)]; backend != nil {
			s.enter(backend, r)
			return
		}
		s.fallback.Refuse("no backend has the name %q", s.fallback.word(1))
	}
	s.collect(&r.Actions)
	if r.Actions.Pool, r.Actions.Timeout = s.poolName(s.proxy, s.port), s.timeout; r.Actions.Pool == "" || s.disabled {
		r.Actions = model.Actions{Answer: &model.Answer{Status: 503}}
	}
	for i, e := range r.Actions.RequestHeaders { // Drover sends these by itself, so one more value would repeat them
		if e.Op == model.Add && has("x-forwarded-proto x-forwarded-host x-forwarded-for", strings.ToLower(e.Name)) {
			r.Actions.RequestHeaders = slices.Clone(r.Actions.RequestHeaders)
			r.Actions.RequestHeaders[i].Op = model.Set
		}
	}
	s.out = append(s.out, r)
}
