package nginx

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A location is a location block.
type location struct {
	*directive
	kind, text string // kind is "", "=", "^~" or "~"
	path       model.Condition
	settings   settings
	pass, try  *directive
	script     []*directive // if, return and rewrite
	nested     []*location
}

func (sv *server) readLocations(list []*directive, parent settings) (locations []*location) {
	for _, d := range list {
		l := &location{directive: d}
		exact, possible := l.readPath()
		if !possible {
			d.walk(func(d *directive) { d.Ignore("no request has this location's path") })
			continue
		}
		var rest, nested []*directive
		internal := parent.internal
		for _, child := range d.block {
			switch child.name {
			case "proxy_pass", "grpc_pass":
				l.pass = child
			case "try_files":
				l.try = child
			case "location":
				nested = append(nested, child)
			case "if", "return", "rewrite":
				l.script = append(l.script, child)
			case "internal":
				child.Translate()
				internal = child
			default:
				rest = append(rest, child)
			}
		}
		l.settings = sv.importer.settings(parent, rest)
		if l.settings.internal = internal; internal != nil {
			l.script = slices.Insert(l.script, 0, internal)
		}
		l.nested = sv.readLocations(nested, l.settings)
		unordered := slices.ContainsFunc(l.nested, func(n *location) bool { return n.kind == "^~" || l.kind == "~" })
		if d.Translate(); !exact || unordered {
			d.Close("globs can't say this regular expression, or the order of the locations in it")
			l.settings.closed, l.nested, l.script = true, nil, nil
		}
		locations = append(locations, l)
	}
	return locations
}

// locationPath returns the modifier of a location, and its path. nginx needs no blank between them.
func (d *directive) locationPath() (kind, text string) {
	if len(d.args) == 2 {
		return d.args[0], d.args[1]
	}
	for _, kind := range []string{"=", "^~", "~*", "~"} {
		if text, ok := strings.CutPrefix(d.arg(0), kind); ok {
			return kind, text
		}
	}
	return "", d.arg(0)
}

// readPath parses the arguments. The condition matches more paths than nginx does if exact is false.
func (l *location) readPath() (exact, possible bool) {
	kind, text := l.locationPath()
	l.kind, l.text = strings.TrimSuffix(kind, "*"), text
	globs, exact := []string{route.QuoteGlob(l.text)}, true
	if l.kind == "~" {
		globs, exact = convert.Globs(l.text)
	} else if l.kind != "=" {
		globs[0] += "*"
	}
	l.path, possible = convert.Path(kind == "~*", globs...)
	return exact, possible
}

// An entry is a location with the conditions under which it is chosen, if no earlier entry is.
type entry struct {
	when []model.Condition
	*location
	addSlash bool // the request is for the location's prefix without its final slash
}

// order sorts the locations of one level as nginx searches them. The final entries end the search: exact paths, prefixes
// with ^~, and regular expressions. The others count only if no regular expression of an outer level matches.
func order(level []*location, outer []model.Condition) (final, others []entry) {
	add := func(list *[]entry, l *location, slash bool, when ...model.Condition) {
		if all, ok := convert.And(outer, when...); ok {
			*list = append(*list, entry{all, l, slash})
		}
	}
	var prefixes, expressions []*location
	for _, l := range level {
		switch l.kind {
		case "=":
			add(&final, l, false, l.path)
		case "~":
			expressions = append(expressions, l)
		default:
			prefixes = append(prefixes, l)
		}
	}
	for _, l := range level {
		bare, slash := strings.CutSuffix(l.text, "/")
		named := slices.ContainsFunc(level, func(other *location) bool { return other.kind != "~" && other.text == bare })
		if path, ok := convert.Path(false, route.QuoteGlob(bare)); ok && slash && l.kind != "~" && l.pass != nil && !named {
			add(&final, l, true, path)
		}
	}
	slices.SortStableFunc(prefixes, func(a, b *location) int { return len(b.text) - len(a.text) })
	for i, l := range prefixes {
		own := []model.Condition{l.path}
		stops := l.kind == "^~" && len(expressions) > 0
		for _, longer := range prefixes[:i] {
			if (stops || l.nested != nil) && longer.text != l.text && strings.HasPrefix(longer.text, l.text) {
				own = append(own, convert.Not(longer.path))
			}
		}
		inner, ok := convert.And(outer, own...)
		if !ok {
			continue
		}
		nestedFinal, nestedOthers := order(l.nested, inner)
		final = append(final, nestedFinal...)
		if stops {
			final = append(final, nestedOthers...)
			add(&final, l, false, own...)
		} else {
			others = append(others, nestedOthers...)
			add(&others, l, false, l.path)
		}
	}
	for _, l := range expressions {
		add(&final, l, false, l.path)
	}
	return final, others
}

// rules returns the rules of a server, of which only the first match counts.
func (sv *server) rules() []model.Rule {
	if len(sv.block.block) > convert.MaxRules {
		sv.block.Close("expected at most %d directives in a server", convert.MaxRules)
		return []model.Rule{convert.Forbidden(sv.block.At(), nil)}
	}
	if sv.usurps {
		sv.block.walk(func(d *directive) { d.Ignore("no request gets this far") })
		return []model.Rule{convert.Forbidden(sv.block.At(), nil)}
	}
	final, others := order(sv.top, nil)
	rest := entry{location: &location{directive: sv.block, text: "/", settings: sv.settings}}
	sv.entries = slices.Concat(final, others, []entry{rest})
	rules, ended := sv.scriptRules(sv.script, nil, &sv.settings, nil)
	for _, e := range sv.entries {
		if ended {
			break
		}
		rules, ended = append(rules, sv.entryRules(e)...), len(e.when) == 0
	}
	for _, e := range sv.entries { // a line that no rule has needed is behind a return
		if e.directive != sv.block {
			e.walk(func(d *directive) { d.Ignore("no request gets this far") })
		}
	}
	sv.closeSharedLimits(rules)
	sv.refuseAccelTargets()
	return rules
}

// refuseAccelTargets refuses the internal locations that only a server's X-Accel-Redirect header can lead to.
func (sv *server) refuseAccelTargets() {
	if !slices.ContainsFunc(sv.entries, func(e entry) bool { return e.pass != nil }) {
		return
	}
	for _, e := range sv.entries {
		if d := e.settings.internal; d != nil && !sv.entered[d] {
			d.Refuse("Drover does not follow X-Accel-Redirect: let the server send the response itself")
		}
	}
}

// entryRules returns the rules of one location.
func (sv *server) entryRules(e entry) []model.Rule {
	s := &e.settings
	r := model.Rule{At: e.At(), When: e.when}
	if e.addSlash && s.closesScript() {
		return []model.Rule{convert.Forbidden(e.At(), e.when)}
	} else if e.addSlash && s.internal == nil {
		r.Actions.Redirect = &model.Redirect{To: "{path}/{query_suffix}", Status: 301}
		s.responseActions(&r.Actions)
		return []model.Rule{r}
	}
	rules, ended := sv.scriptRules(e.script, e.when, s, &passage{e.location, &r.Actions})
	if ended {
		return rules
	}
	if s.maxBody != sv.settings.maxBody {
		if r.Guards.MaxBody = s.maxBody; s.maxBody == 0 {
			r.Guards.MaxBody = noLimit
		}
	}
	ok := access(s.lists["access"], &r.Guards) && sv.limit(s, &r.Guards)
	ok = sv.knowsClient(s) && ok
	if e.pass != nil {
		ok = sv.proxy(e.location, &r.Actions) && ok
	} else {
		ok = sv.files(e.location, &r.Actions) && ok
	}
	s.responseActions(&r.Actions)
	sv.errorPages(s, &r.Actions)
	if !ok || s.isClosed() || slices.Equal(r.Guards.Deny, convert.Everyone) {
		r = convert.Forbidden(e.At(), e.when)
	}
	return append(rules, r)
}
