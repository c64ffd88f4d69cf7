package haproxy

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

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
	for _, phase := range []int{connecting, inspecting, monitoring, requesting, rewriting, redirecting, responding, switching} {
		if phase == rewriting && s.statsPath != nil {
			steps = append(steps, s.statsStep())
		}

		for i, l := range s.rules[phase] {
			if !slices.ContainsFunc(s.rules[phase][i:], func(next *line) bool { return !next.accepts() }) {
				l.Translate() // it skips no rule, whatever its condition
			} else if st, ok := s.step(l, phase, steps); ok {
				steps = append(steps, st)
			}
		}
	}

	s.steps[s.proxy] = steps
	return steps
}

// statsStep keeps the path of the statistics page away from the servers.
func (s scope) statsStep() step {
	s.statsPath.Note("its path gets 404: " + ownStats)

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

	return step{
		line:    s.statsPath,
		phase:   rewriting,
		when:    choice{when},
		actions: model.Actions{Answer: &model.Answer{Status: 404}},
	}
}

// accepts reports whether a line does no more than end the rules of a connection.
func (l *line) accepts() bool {
	action, _ := l.cutCondition()
	return l.is("tcp-request") && len(action) == 3 && action[2] == "accept"
}

// responseEdits are the actions that never withhold a response. optional are the actions that keep no request out.
const (
	responseEdits = "set-* add-* del-* replace-* unset-var* sc-* track-* allow cache-store capture strict-mode wait-for-body"
	optional      = "set-var* cache-use set-timeout"
)

// step translates one rule. A rule that is refused and may be a guard becomes a step that denies.
func (s scope) step(l *line, phase int, earlier []step) (st step, ok bool) {
	s.response = phase == responding
	s.before = trail{}
	st = step{line: l, phase: phase}

	err := s.translate(&st, earlier)
	switch edits := st.actions.RequestHeaders; {
	case errors.Is(err, errDone):
		if l.Outcome == "" {
			l.Translate()
		}
		return st, false
	case err == nil:
		l.Translate()
	case s.response && !has("rsp*", l.word(0)) && !has(responseEdits, l.word(1)):
		l.Close("%v", err)
		st = step{line: l, phase: phase, when: yes, deny: true}
	case s.response || has(optional, l.word(1)):
		l.Refuse("%v", err)
		return st, false
	case len(edits) > 0 && !strings.EqualFold(edits[0].Name, "Host"):
		l.Refuse("%v; the header is removed", err) // or a client could supply what the server trusts
		st.actions.RequestHeaders = []model.HeaderEdit{{Op: model.Remove, Name: edits[0].Name}}
	default:
		l.Close("%v", err)
		st = step{line: l, phase: phase, when: st.when, deny: true}
	}

	return st, true
}

// translate fills a step. With an error, its condition holds at least where the rule's does.
func (s scope) translate(st *step, earlier []step) (unsure error) {
	action, _ := st.cutCondition()
	st.when, unsure = s.condition(st.line)
	if unsure == nil && !s.response && slices.ContainsFunc(earlier, func(e step) bool { return s.hides(e, st.when) }) {
		st.when = yes
		unsure = errors.New("its condition tests what an earlier rule changes")
	}

	if s.testsPeer(*st) {
		st.when = yes
		unsure = errors.New("it tests the balancer's address: name the balancers after accept_proxy")
	}

	if unsure != nil && has("set-var* set-src", st.word(1)) {
		return unsure
	}

	err := s.action(st, action)
	refuses := st.deny || st.actions.Answer != nil && st.actions.Answer.Status >= 400
	if err == nil && refuses && st.when.has(isPending) {
		err = s.limit(st)
	}

	if st.when.has(isPending) {
		st.dropPending()
		unsure = cmp.Or(unsure, errors.New("the proxy's rules can't test a password or a rate"))
	}

	if st.when.has(func(c model.Condition) bool {
		return slices.Equal(c.Patterns, hasName.Patterns) && c.On == model.Host && c.Not == st.allow
	}) {
		st.Note("a ClientHello without a name counts as no TLS")
		if st.deny || st.allow {
			st.when = yes
			unsure = errors.New("a ClientHello without a name would get past it")
		}
	}

	if strings.HasSuffix(st.word(1), "replace-header") && !has("host "+oneLine, strings.ToLower(st.word(2))) {
		st.Note("Drover takes all values of the header as one")
	}

	return cmp.Or(unsure, err)
}

// hides reports whether a step changes a header that a condition tests.
func (s scope) hides(earlier step, when choice) bool {
	s.before.Actions.RequestHeaders = earlier.actions.RequestHeaders
	_, ok := s.see(slices.Concat(when...))
	return !ok
}
