package firewall

import (
	"maps"
	"slices"
	"strings"
)

// An interfaceGroup holds interfaces that no rule can tell apart.
type interfaceGroup struct {
	example string   // "" in the first group, which stands for all interfaces that no rule names
	names   []string // empty in the first group
	absent  bool     // a rule names it, but the host does not have it
}

// prepare groups the interfaces, and finds the base chains whose order is unknown and matters.
func (im *importer) prepare() error {
	im.groupInterfaces()
	im.tied = map[*chain]bool{}

	if !testsMark(im.rules...) {
		return nil
	}

	type use struct{ sets, tests bool }
	uses := map[*chain]use{}
	for i, c := range im.base {
		rules := reachable(c)
		if !im.total.spend(i + 8*len(rules)) {
			return errTooComplex
		}

		u := use{slices.ContainsFunc(rules, func(r *rule) bool { return r.mark != nil }), testsMark(rules...)}
		uses[c] = u
		for _, o := range im.base[:i] {
			shareFamily := o.family == c.family || o.family == 0 || c.family == 0
			tie := o.hook == c.hook && o.order() == c.order() && shareFamily
			if !tie {
				continue
			}

			other := uses[o]
			bothSet := u.sets && other.sets
			oneTestsOther := u.sets && other.tests || u.tests && other.sets
			if bothSet || oneTestsOther {
				im.tied[c] = true
				im.tied[o] = true
			}
		}
	}

	return nil
}

func (im *importer) groupInterfaces() {
	patterns := map[string]bool{}
	eachCondition(im.rules, func(c condition) {
		if c.field == inInterface {
			for _, name := range c.names {
				patterns[name] = true
			}
		}
	})

	im.groups = []interfaceGroup{{}}
	index := map[string]int{}
	used := map[string]bool{"*": true}
	for _, name := range slices.Sorted(slices.Values(im.Interfaces)) {
		var matches []string
		if patterns[name] {
			matches = append(matches, name)
		}

		for n := 1; n <= len(name); n++ {
			if patterns[name[:n]+"*"] {
				matches = append(matches, name[:n]+"*")
			}
		}

		for _, pattern := range matches {
			used[pattern] = true
		}

		key := strings.Join(matches, "/")
		switch i, ok := index[key]; {
		case key == "":
		case ok && name != loopback && im.groups[i].example != loopback:
			im.groups[i].names = append(im.groups[i].names, name)
		default:
			index[key] = len(im.groups)
			im.groups = append(im.groups, interfaceGroup{example: name, names: []string{name}})
		}
	}

	for _, pattern := range slices.Sorted(maps.Keys(patterns)) {
		if !used[pattern] {
			im.groups = append(im.groups, interfaceGroup{example: pattern, absent: true})
		}
	}
}

// testsMark reports whether a condition of one of the rules depends on the packet's mark.
func testsMark(rules ...*rule) bool {
	return slices.ContainsFunc(rules, func(r *rule) bool {
		return slices.ContainsFunc(r.conditions, func(c condition) bool { return c.tests(mark) })
	})
}
