package nginx

import (
	"slices"
	"strings"
)

// In nginx, a variable keeps its value when a request moves to another location. Drover has no such memory, so the
// import refuses each line that may read a value from before the move. A server can name any path or location in
// X-Accel-Redirect, and so each location counts as reachable from each other one.

// carriedInto returns the variables that another location may set before a request enters l.
func (sv *server) carriedInto(l *location) (names []string) {
	for _, other := range sv.setters {
		if other == l { // see afterScript
			continue
		}

		skipsReset := sv.skipsServerScript(other, l)
		for _, name := range variablesOf(other.script) {
			survives := skipsReset || !resets(sv.script, name)
			if survives && !agree(other.script, l.script, name) {
				names = append(names, name)
			}
		}
	}

	return names
}

// skipsServerScript reports whether a request can get from one location to another without the server's script. nginx
// runs that script again after a redirect to a path, but not after a rewrite, or for a named location.
func (sv *server) skipsServerScript(from, to *location) bool {
	byName := to.kind == "@" || slices.ContainsFunc(sv.named, (*location).rewrites)
	return from.rewrites() || from.redirects() && byName
}

// afterScript returns the scope for what follows the script. A variable that only an if sets stays set when the script
// runs again with another path or query, so its value is unknown.
func (sc *script) afterScript() scope {
	s := sc.scope
	for _, name := range variablesOf(sc.top.script) {
		isReset := resets(sc.top.script, name) || resets(sc.server.script, name)
		if !isReset && sc.moves(sc.vars[name]) {
			s.carried = append(slices.Clip(s.carried), name)
		}
	}

	return s
}

// variablesOf returns the names that some lines set.
func variablesOf(lines []*directive) (names []string) {
	(&directive{block: lines}).walk(func(d *directive) {
		if d.name == "set" {
			names = append(names, variableName(d.arg(0)))
		}
	})
	return names
}

// resets reports whether a script first sets a variable outside any if.
func resets(script []*directive, name string) bool {
	i := slices.IndexFunc(script, func(d *directive) bool { return d.setsAny(name) })
	return i >= 0 && script[i].name == "set"
}

func (d *directive) setsAny(names ...string) bool {
	return slices.ContainsFunc(variablesOf([]*directive{d}), func(name string) bool { return slices.Contains(names, name) })
}

// agree reports whether two scripts give a variable the same value, whatever the path and query are.
func agree(a, b []*directive, name string) bool {
	lines, inputs := origin(a, name)
	others, _ := origin(b, name)

	return slices.Equal(lines, others) && !slices.ContainsFunc(inputs, func(input string) bool {
		value, _ := builtIn(input)
		return partOfURI.MatchString(string(value))
	})
}

// origin returns the lines of a script that a variable's value depends on, and the variables in those lines.
func origin(script []*directive, name string) (lines, names []string) {
	names = []string{name}
	for _, statement := range slices.Backward(script) {
		if !statement.setsAny(names...) {
			continue
		}

		statement.walk(func(d *directive) { lines = append(lines, d.name+" "+strings.Join(d.args, " ")) })
		names = append(names, statement.inputs()...)
	}

	return lines, names
}

// inputs returns the variables that a directive and its block name.
func (d *directive) inputs() (names []string) {
	d.walk(func(d *directive) {
		for _, used := range variable.FindAllString(strings.Join(d.args, " "), -1) {
			names = append(names, variableName(used))
		}
	})
	return names
}

// isStale reports whether a script has set a variable by the path or query, or a map reads such a variable. After a
// rewrite, nginx still has the old value, and Drover would compute a new one.
func (s *scope) isStale(name string) bool {
	names := []string{name}
	for i := 0; i < len(names); i++ {
		if s.moves(s.vars[names[i]]) {
			return true
		}

		if table := s.blocks[names[i]]; table != nil {
			isKnown := func(input string) bool { return slices.Contains(names, input) || isGroup(input) }
			names = append(names, slices.DeleteFunc(table.inputs(), isKnown)...)
		}
	}

	return false
}

// rewrites reports whether a rewrite makes nginx pick a location anew.
func (l *location) rewrites() (found bool) {
	(&directive{block: l.script}).walk(func(d *directive) {
		found = found || d.name == "rewrite" && !d.redirects() && d.arg(2) != "break"
	})
	return found
}

// redirects reports whether a request may leave by try_files, an error page or X-Accel-Redirect.
func (l *location) redirects() bool {
	return l.try != nil || l.settings.lists["error_page"] != nil || l.pass != nil
}
