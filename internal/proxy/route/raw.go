package route

import (
	"cmp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A Scope has what the variables of a block's templates may refer to. It finds those that are escaped, without a request.
type Scope struct {
	maps    []model.Map
	seen    map[mapUse]partEffect // shared by the blocks of a site
	subject model.Template        // the text that groups are taken from
}

type mapUse struct {
	name    string
	in      span
	subject model.Template
}

type partEffect struct {
	escaped  bool
	furthest context
}

// A span has the contexts that a place in a URL may have. Values can bring a slash or a question mark.
type span struct{ nearest, furthest context }

// NewScope returns the scope of a site.
func NewScope(maps []model.Map) Scope { return Scope{maps: maps, seen: map[mapUse]partEffect{}} }

// In returns the scope of a block with these conditions.
func (s Scope) In(conditions []model.Condition) Scope {
	for _, c := range conditions {
		if Groups(c) > 0 {
			s.subject = model.Template(cmp.Or(c.Name, "{clean_path}"))
		}
	}
	return s
}

// RawURL adds :raw to each variable of a URL's template on which that may have an effect.
func (s Scope) RawURL(text model.Template) model.Template { return s.raw(text, inURL) }

// RawJSON is RawURL for a body. It changes nothing unless the media type is JSON.
func (s Scope) RawJSON(text model.Template, mediaType string) model.Template {
	if contextOf(mediaType) != inJSON {
		return text
	}
	return s.raw(text, inJSON)
}

func (s Scope) raw(text model.Template, c context) model.Template {
	marked, _ := s.mark(text, span{c, c})
	return marked
}

var templateToken = lazy.Compile(`\{\{|\{[^{}]*\}|[^{]+`)

// mark adds :raw to the escaped variables of a template. It also returns the furthest context that the text may reach.
func (s Scope) mark(text model.Template, start span) (marked model.Template, furthest context) {
	subject, _ := ParseTemplate(s.subject) // Compile reports the error
	here := start

	var literals []byte
	for _, token := range templateToken.FindAllString(string(text), -1) {
		t, err := ParseTemplate(model.Template(token))
		if err != nil {
			return text, here.furthest
		}

		p := t.parts[0]
		effect := p.effect(here, subject)
		switch p.variable {
		case "":
			literals = append(literals, p.text...)
		case "map":
			effect = s.effectOfMap(mapUse{p.text, here, s.subject})
		}

		if effect.escaped && !p.raw {
			token = strings.TrimSuffix(token, "}") + ":raw}"
		}

		marked += model.Template(token)
		here.nearest = start.nearest.after(literals)
		here.furthest = max(here.furthest, here.nearest, effect.furthest)
	}

	return marked, here.furthest
}

// effect returns what a part other than a map may do at a place.
func (p part) effect(at span, subject Template) (e partEffect) {
	for c := at.nearest; c <= at.furthest; c++ {
		e.escaped = e.escaped || p.mayBreakOut(c, subject)
	}

	switch {
	case at.nearest < inURL || p.variable == "" || p.isSetByProxy():
	case p.variable == "host", p.variable == "http_host", p.variable == "method":
	case p.variable == "path", p.isDecoded(subject), p.variable == "group" && subject.Is("path"):
		e.furthest = inPath
	default:
		e.furthest = inQuery
	}

	return e
}

func (s Scope) effectOfMap(use mapUse) partEffect {
	effect, known := s.seen[use]
	i := slices.IndexFunc(s.maps, func(m model.Map) bool { return m.Name == use.name })
	if known || i < 0 {
		return effect
	}

	s.seen[use] = effect // in case the map uses itself

	m := &s.maps[i]
	for _, line := range append([]model.Case{{Value: m.Default}}, m.Cases...) {
		inner := s
		if line.Regex {
			inner.subject = m.Of
		}

		marked, furthest := inner.mark(line.Value, use.in)
		effect.escaped = effect.escaped || marked != line.Value
		effect.furthest = max(effect.furthest, furthest)
	}

	s.seen[use] = effect
	return effect
}
