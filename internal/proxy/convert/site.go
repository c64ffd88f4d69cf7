package convert

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// Forbidden returns a rule that answers 403.
func Forbidden(at syntax.Position, when []model.Condition) model.Rule {
	return model.Rule{At: at, When: when, Guards: model.Guards{Deny: Everyone}}
}

func forbids(r *model.Rule) bool { return slices.Equal(r.Guards.Deny, Everyone) }

// SetRules fills a site from rules of which only the first match counts, guards included, and which inherit nothing but the
// site's body limit. It moves what the rules share to the site.
func (r *Report) SetRules(s *model.Site, rules []model.Rule) {
	for _, rule := range rules {
		if !slices.ContainsFunc(s.Rules, func(earlier model.Rule) bool { return Implies(rule.When, earlier.When) }) {
			s.Rules = append(s.Rules, rule)
		}
	}
	if len(s.Rules) == 0 {
		return
	}
	shareGuards(s)
	s.Rules = r.isolateGuards(s.Rules)
	shareActions(s)
	last := s.Rules[len(s.Rules)-1]
	rest := last.Actions
	rest.Pool, rest.Redirect, rest.Answer, rest.Files = "", nil, nil, nil
	if len(last.When) == 0 && isZero(last.Guards) && (isZero(rest) || len(s.Rules) == 1) {
		d, a := &s.Default, last.Actions
		d.Pool, d.Redirect, d.Answer, d.Files, d.ReplacePrefix = a.Pool, a.Redirect, a.Answer, a.Files, a.ReplacePrefix
		d.RequestHeaders = append(d.RequestHeaders, a.RequestHeaders...)
		d.ResponseHeaders = append(d.ResponseHeaders, a.ResponseHeaders...)
		d.Locations, d.ErrorPages, d.Cache = append(d.Locations, a.Locations...), append(d.ErrorPages, a.ErrorPages...), a.Cache
		s.Rules = s.Rules[:len(s.Rules)-1]
	}
	for i := range s.Rules {
		if len(s.Rules[i].When) == 0 {
			s.Rules[i].When = []model.Condition{{On: model.Path, Patterns: []string{"/*"}}}
		}
	}
}

func isZero(v any) bool { return reflect.ValueOf(v).IsZero() }

// shareGuards moves each guard that all rules have to the site.
func shareGuards(s *model.Site) {
	first := s.Rules[0].Guards
	access, limit, body := true, true, true
	for _, r := range s.Rules {
		access = access && slices.Equal(r.Guards.Allow, first.Allow) && slices.Equal(r.Guards.Deny, first.Deny)
		limit = limit && r.Guards.Limit == first.Limit
		body = body && r.Guards.MaxBody == first.MaxBody && first.MaxBody > 0
	}
	for i := range s.Rules {
		g := &s.Rules[i].Guards
		if access {
			s.Guards.Allow, s.Guards.Deny, g.Allow, g.Deny = first.Allow, first.Deny, nil, nil
		}
		if limit {
			s.Guards.Limit, g.Limit = first.Limit, nil
		}
		if body {
			s.Guards.MaxBody, g.MaxBody = first.MaxBody, 0
		}
	}
}

// shareActions moves to the site what all rules say, apart from those rules on which it has no effect.
func shareActions(s *model.Site) {
	var all, proxied []*model.Actions
	for i := range s.Rules {
		a := &s.Rules[i].Actions
		if !forbids(&s.Rules[i]) {
			all = append(all, a)
		}
		if a.Pool != "" {
			proxied = append(proxied, a)
		}
	}
	name := func(e model.HeaderEdit) string { return strings.ToLower(e.Name) }
	s.Default.RequestHeaders = share(proxied, func(a *model.Actions) *[]model.HeaderEdit { return &a.RequestHeaders }, name)
	s.Default.ResponseHeaders = share(all, func(a *model.Actions) *[]model.HeaderEdit { return &a.ResponseHeaders }, name)
	s.Default.Locations = share(proxied, func(a *model.Actions) *[]model.Prefix { return &a.Locations }, func(model.Prefix) string { return "" })
	s.Default.ErrorPages = share(all, func(a *model.Actions) *[]model.ErrorPage { return &a.ErrorPages }, func(p model.ErrorPage) string { return p.File })
	if len(proxied) > 0 && !slices.ContainsFunc(proxied, func(a *model.Actions) bool { return a.Timeout == 0 }) {
		s.Default.Timeout = proxied[len(proxied)-1].Timeout
	}
	if len(all) > 0 && !slices.ContainsFunc(all, func(a *model.Actions) bool { return a.Compress == nil }) {
		s.Default.Compress = all[0].Compress
	}
	for _, a := range all {
		if a.Timeout == s.Default.Timeout {
			a.Timeout = 0
		}
		if s.Default.Compress != nil && *cmp.Or(a.Compress, s.Default.Compress) == *s.Default.Compress {
			a.Compress = nil
		}
	}
}

// share removes and returns the items that all lists have. An item stays if a list has another with its key, because their
// order matters.
func share[T any](actions []*model.Actions, list func(*model.Actions) *[]T, key func(T) string) (shared []T) {
	if len(actions) == 0 {
		return nil
	}
	for _, item := range slices.Clone(*list(actions[0])) {
		other := func(have T) bool { return key(have) != key(item) }
		if slices.ContainsFunc(actions, func(a *model.Actions) bool {
			return !reflect.DeepEqual(slices.DeleteFunc(slices.Clone(*list(a)), other), []T{item})
		}) {
			continue
		}
		shared = append(shared, item)
		for _, a := range actions {
			if *list(a) = slices.DeleteFunc(slices.Clone(*list(a)), func(have T) bool { return !other(have) }); len(*list(a)) == 0 {
				*list(a) = nil
			}
		}
	}
	return shared
}
