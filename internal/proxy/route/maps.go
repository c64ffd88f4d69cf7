package route

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A valueMap is a compiled model.Map.
type valueMap struct {
	of, fallback Template
	patterns     []pattern
	values       []Template
	exact        map[string]int // 1 + the first case for each text without wildcards, in lower case, so that a long list is quick
	others       patternList
	otherCases   []int // the case of each pattern in others

	needsResponse bool
}

// compileMaps compiles a site's maps. Each may use only those above it, so none depends on itself.
func (t *Table) compileMaps(s *Site) (err error) {
	s.maps = map[string]*valueMap{}
	for _, from := range s.Maps {
		if s.maps[from.Name] != nil {
			return fmt.Errorf("map %s: the site already has it", from.Name)
		}
		if s.maps[from.Name], err = t.compileMap(s, &from); err != nil {
			return fmt.Errorf("map %s: %w", from.Name, err)
		}
	}

	return nil
}

func (t *Table) compileMap(s *Site, from *model.Map) (*valueMap, error) {
	c := templates{table: t, site: s}
	m := &valueMap{of: c.text(from.Of), fallback: c.text(from.Default), exact: map[string]int{}}
	for i, line := range from.Cases {
		p, err := compileEither(line.Pattern, line.Regex, line.IgnoreCase)
		if err != nil {
			return nil, err
		}

		if line.Networks != nil {
			p = pattern{networks: networkSet(line.Networks)}
		}

		m.patterns = append(m.patterns, p)
		m.values = append(m.values, c.text(line.Value))

		if line.Regex || len(p.tokens) != 1 || p.tokens[0].literal == "" {
			m.otherCases = append(m.otherCases, i)
		} else if key := lowerASCII(p.tokens[0].literal); m.exact[key] == 0 {
			m.exact[key] = i + 1
		} else {
			m.otherCases = append(m.otherCases, i)
		}
	}

	others := make([]pattern, len(m.otherCases))
	for j, i := range m.otherCases {
		others[j] = m.patterns[i]
	}

	m.others = newPatternList(others)
	m.needsResponse = slices.ContainsFunc(append([]Template{m.of, m.fallback}, m.values...), s.NeedsResponse)
	return m, c.err
}

// NeedsResponse reports whether a template has its value only once a response begins.
func (s *Site) NeedsResponse(t Template) bool {
	return slices.ContainsFunc(t.parts, func(p part) bool {
		switch p.variable {
		case "response", "upstream", "server", "cache_status":
			return true
		}
		return p.variable == "map" && s.maps[p.text] != nil && s.maps[p.text].needsResponse
	})
}

// mapValue returns the value of {map.NAME}.
func (s *Site) mapValue(name string, r *Request, c context, raw bool) string {
	if s == nil || s.maps[name] == nil {
		return ""
	}

	m := s.maps[name]
	outer := r.groups
	defer func() { r.groups = outer }()

	text := m.of.Expand(r)
	found := len(m.patterns)
	if i := m.exact[lowerASCII(text)] - 1; i >= 0 && m.patterns[i].match(text) {
		found = i
	}

	matchesEarlier := func(j int) bool { return m.otherCases[j] < found && r.capture(&m.others.all[j], text, m.of) }
	if j := m.others.first(text, matchesEarlier); j >= 0 {
		found = m.otherCases[j]
	}

	if found == len(m.patterns) {
		return m.fallback.expand(r, c, raw)
	}

	return m.values[found].expand(r, c, raw)
}

func lowerASCII(text string) string {
	lower := []byte(text)
	for i, c := range lower {
		if isLetter(rune(c)) {
			lower[i] |= 0x20
		}
	}

	return string(lower)
}
