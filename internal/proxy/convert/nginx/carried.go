package nginx

import (
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// carriedInto returns the variables that other locations may set before they send a request to l. reset has those of
// the server's script, which nginx runs again only after an internal redirect to a path.
func (sv *server) carriedInto(l *location, reset map[string]model.Template) (names []string) {
	for _, other := range sv.setters {
		if other == l {
			continue
		}

		keepsAll := other.rewrites() || l.kind == "@" && other.redirects()
		if !keepsAll && !other.redirectsTo(l) {
			continue
		}

		for _, name := range other.variables() {
			if _, isReset := reset[name]; keepsAll || !isReset {
				names = append(names, name)
			}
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

// redirectsTo reports whether another location is internal, or may have the last path of l's try_files.
func (l *location) redirectsTo(other *location) bool {
	if other.settings.internal != nil {
		return l.redirects()
	}
	if l.try == nil {
		return false
	}

	last := l.try.args[len(l.try.args)-1]
	switch {
	case strings.HasPrefix(last, "="), strings.HasPrefix(last, "@"):
		return false
	case !strings.HasPrefix(last, "/") || other.kind == "~":
		return true
	}

	return strings.HasPrefix(last, other.text)
}
