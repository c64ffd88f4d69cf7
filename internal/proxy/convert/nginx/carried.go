package nginx

import (
	"slices"
	"strings"
)

// carriedInto returns the variables that other locations set before they send a request to l. nginx does not run the
// server's script again after a rewrite, or for a named location.
func (sv *server) carriedInto(l *location) (names []string) {
	for _, other := range sv.setters {
		if other != l && other.leadsTo(l) {
			names = append(names, other.variables()...)
		}
	}
	return names
}

// variables returns the names that the location's script sets.
func (l *location) variables() (names []string) {
	(&directive{block: l.script}).walk(func(d *directive) {
		if d.name == "set" {
			names = append(names, variableName(d.arg(0)))
		}
	})
	return names
}

// leadsTo reports whether the location names another one, or has a rewrite that may lead there.
func (l *location) leadsTo(other *location) (leads bool) {
	if other.kind == "@" {
		return slices.ContainsFunc(append([]*directive{l.try}, l.settings.lists["error_page"]...), func(d *directive) bool {
			return d != nil && slices.ContainsFunc(d.args, func(arg string) bool { return strings.HasPrefix(arg, "@") && labelOf(arg) == other.text })
		})
	}

	(&directive{block: l.script}).walk(func(d *directive) {
		leads = leads || d.name == "rewrite" && !d.redirects() && d.arg(2) != "break"
	})
	return leads
}
