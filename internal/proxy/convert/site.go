package convert

import (
	"reflect"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// Forbidden returns a rule that answers 403.
func Forbidden(at syntax.Position, when []model.Condition) model.Rule {
	return model.Rule{At: at, When: when, Guards: model.Guards{Deny: Everyone}}
}

func forbids(r *model.Rule) bool { return slices.Equal(r.Guards.Deny, Everyone) }

func isZero(v any) bool { return reflect.ValueOf(v).IsZero() }

// SetRules fills a site from rules of which only the first match counts, guards included, and which
// inherit nothing but the site's body limit. As in the proxy, rules for a label are tried first. It
// moves what the rules share to the site.
func (*Report) SetRules(s *model.Site, rules []model.Rule) {
	s.Rules = reachable(rules)
	if len(s.Rules) == 0 {
		return
	}

	scope := route.NewScope(s.Maps)
	for i := range s.Rules {
		keepMeaning(&s.Rules[i], scope)
	}

	shareGuards(s)
	isolateGuards(s.Rules)

	last := &s.Rules[len(s.Rules)-1]
	takesAll := len(last.When) == 0
	if takesAll && len(s.Rules) == 1 {
		s.Default = last.Actions
		s.Rules = nil
		return
	}

	shareActions(s)
	a, rest := last.Actions, last.Actions
	rest.Pool = ""
	rest.Redirect = nil
	rest.Answer = nil
	rest.Files = nil
	rest.Reroute = nil

	switch d := &s.Default; {
	case !takesAll:
	case isZero(last.Guards) && isZero(rest):
		d.Pool = a.Pool
		d.Redirect = a.Redirect
		d.Answer = a.Answer
		d.Files = a.Files
		d.Reroute = a.Reroute
		s.Rules = s.Rules[:len(s.Rules)-1]
	case s.TCP:
		last.When = []model.Condition{{On: model.Source, Networks: Everyone}}
	default:
		last.When = []model.Condition{{On: model.Path, Patterns: []string{"/*"}}}
	}
}

// shareGuards moves each guard that all rules have to the site.
func shareGuards(s *model.Site) {
	first := s.Rules[0].Guards
	access := true

	limit := true
	body := first.MaxBody > 0
	password := true
	question := true
	for _, r := range s.Rules {
		access = access && slices.Equal(r.Guards.Allow, first.Allow) && slices.Equal(r.Guards.Deny, first.Deny)
		limit = limit && r.Guards.Limit == first.Limit
		body = body && r.Guards.MaxBody == first.MaxBody
		password = password && reflect.DeepEqual(r.Guards.BasicAuth, first.BasicAuth)
		question = question && reflect.DeepEqual(r.Guards.AuthRequest, first.AuthRequest)
	}

	for i := range s.Rules {
		g := &s.Rules[i].Guards
		if access {
			s.Guards.Allow = first.Allow
			s.Guards.Deny = first.Deny
			g.Allow = nil
			g.Deny = nil
		}

		if limit {
			s.Guards.Limit = first.Limit
			g.Limit = nil
		}

		if body {
			s.Guards.MaxBody = first.MaxBody
			g.MaxBody = 0
		}

		if password {
			s.Guards.BasicAuth = first.BasicAuth
			g.BasicAuth = nil
		}

		if question {
			s.Guards.AuthRequest = first.AuthRequest
			g.AuthRequest = nil
		}
	}
}
