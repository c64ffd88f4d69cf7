package route

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A Scope has what the variables of a block's templates may refer to.
type Scope struct {
	Maps []model.Map
	When []model.Condition
}

// RawURL adds :raw to each variable of a URL's template on which that has an effect.
func (s Scope) RawURL(text model.Template) model.Template { return s.raw(text, inURL) }

// RawJSON is RawURL for a body. It changes nothing unless the media type is JSON.
func (s Scope) RawJSON(text model.Template, mediaType string) model.Template {
	if contextOf(mediaType) != inJSON {
		return text
	}
	return s.raw(text, inJSON)
}

func (s Scope) raw(text model.Template, c context) model.Template {
	if !strings.Contains(string(text), "{") {
		return text
	}

	var subject Template
	for _, when := range s.When {
		if Groups(when) == 0 {
			continue
		}

		subject = cleanPathTemplate
		if when.On == model.Value {
			subject, _ = ParseTemplate(model.Template(when.Name)) // Compile reports the error
		}
	}

	m := marker{maps: s.Maps, seen: map[mapUse]mapEffect{}}
	marked, _ := m.mark(text, c, subject)
	return marked
}

// A marker finds the variables that are escaped, without a request.
type marker struct {
	maps []model.Map
	seen map[mapUse]mapEffect
}

type mapUse struct {
	name string
	in   context
}

type mapEffect struct {
	escaped bool
	end     context
}

var templateToken = lazy.Compile(`\{\{|\{[^{}]*\}|[^{]+`)

// mark adds :raw to the escaped variables of a template. It also returns the furthest context that the text may reach.
func (m marker) mark(text model.Template, c context, subject Template) (marked model.Template, end context) {
	var literals []byte
	for _, token := range templateToken.FindAllString(string(text), -1) {
		t, err := ParseTemplate(model.Template(token))
		if err != nil {
			return text, c
		}

		p := t.parts[0]
		here := c.after(literals)
		effect := mapEffect{p.mayBreakOut(here, subject), c}

		switch p.variable {
		case "":
			literals = append(literals, p.text...)
		case "path", "clean_path":
			literals = append(literals, '/')
		case "uri", "original_uri", "query_suffix":
			literals = append(literals, '?')
		case "map":
			effect = m.effectOf(mapUse{p.text, here}, subject)
		}

		if effect.escaped && !p.raw {
			token = strings.TrimSuffix(token, "}") + ":raw}"
		}

		marked += model.Template(token)
		c = effect.end
	}

	return marked, c.after(literals)
}

func (m marker) effectOf(use mapUse, subject Template) mapEffect {
	if effect, ok := m.seen[use]; ok {
		return effect
	}

	effect := mapEffect{end: use.in}
	m.seen[use] = effect // in case the map uses itself

	i := slices.IndexFunc(m.maps, func(other model.Map) bool { return other.Name == use.name })
	if i < 0 {
		return effect
	}

	of, _ := ParseTemplate(m.maps[i].Of) // Compile reports the error
	for _, line := range append([]model.Case{{Value: m.maps[i].Default}}, m.maps[i].Cases...) {
		groupsOf := subject
		if line.Regex {
			groupsOf = of
		}

		marked, end := m.mark(line.Value, use.in, groupsOf)
		effect.escaped = effect.escaped || marked != line.Value
		effect.end = max(effect.end, end)
	}

	m.seen[use] = effect
	return effect
}
