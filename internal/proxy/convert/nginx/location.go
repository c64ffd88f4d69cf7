package nginx

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A location is a location block.
type location struct {
	*directive
	kind, text        string // kind is "", "=", "^~", "~" or "@"
	pattern           pattern
	path              []model.Condition
	settings          settings
	pass, try, except *directive
	script            []*directive
	nested            []*location
	status, gif       bool // it has stub_status, or empty_gif
}

func isPass(d *directive) bool {
	return d.name == "proxy_pass" || d.name == "grpc_pass" || d.name == "fastcgi_pass"
}

func (sv *server) readLocations(list []*directive, parent settings) (locations []*location) {
	for _, d := range list {
		l := &location{directive: d}
		possible, err := l.readPath()
		if !possible {
			d.walk(func(d *directive) { d.Ignore("no request has this location's path") })
			continue
		}

		sv.readLocation(l, parent)
		d.Translate()
		if err != nil {
			d.Close("%v", err)
			l.settings.closed = true
			l.nested = nil
			l.script = nil
		}

		if l.kind == "@" {
			sv.named = append(sv.named, l)
		} else {
			locations = append(locations, l)
		}
	}

	return locations
}

func (sv *server) readLocation(l *location, parent settings) {
	var rest, nested []*directive
	for _, child := range l.block {
		switch {
		case isPass(child):
			l.pass = child
		case isScript(child):
			l.script = append(l.script, child)
		case child.name == "try_files":
			l.try = child
		case child.name == "stub_status":
			child.Refuse("Drover has no such page, and answers 404; its figures are in metrics")
			l.status = true
		case child.name == "empty_gif":
			child.Note("Drover sends the image where nginx answers 304")
			l.gif = true
		case child.name == "limit_except":
			l.except = child
		case child.name == "location":
			nested = append(nested, child)
		default:
			rest = append(rest, child)
		}
	}

	parent.inLocation = true
	l.settings = sv.importer.settings(parent, rest)
	if l.settings.root != parent.root {
		l.settings.rootOf = l
	}

	l.nested = sv.readLocations(nested, l.settings)
	breaksOrder := func(n *location) bool { return n.kind == "^~" || l.kind == "~" && n.kind != "~" }
	if slices.ContainsFunc(l.nested, breaksOrder) {
		l.Close("the proxy can't try the locations in it in the same order")
		l.settings.closed = true
		l.nested = nil
		l.script = nil
	}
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

// readPath parses the arguments. With an error, the conditions match more paths than nginx does.
func (l *location) readPath() (possible bool, err error) {
	kind, text := l.locationPath()
	l.kind = strings.TrimSuffix(kind, "*")
	l.text = text

	globs := []string{route.QuoteGlob(text)}
	switch {
	case kind == "" && len(text) > 1 && text[0] == '@':
		l.kind = "@"
		l.text = labelOf(text)
		return true, nil
	case l.kind == "~":
		l.pattern, err = readPattern(text, kind == "~*")
		if err == nil {
			l.path = l.pattern.on(cleanPath, l.pattern.usedIn(l.directive))
			return true, nil
		}
		globs, _ = convert.Globs(text)
	case l.kind != "=":
		globs[0] += "*"
	}

	path, possible := convert.Path(kind == "~*", globs...)
	l.path = []model.Condition{path}
	return possible, err
}

var ownLabel = lazy.Compile(`^(` + model.Internal + `$|` + rewritten + `|` + tested + `-|named-)`)

// labelOf returns the label of a named location.
func labelOf(name string) string {
	label := strings.Map(func(c rune) rune {
		if strings.ContainsRune(`*?[]\`, c) {
			return '_'
		}
		return c
	}, name[1:])
	if ownLabel.MatchString(label) {
		return "named-" + label
	}

	return label
}

// An entry is a location with the conditions under which it is chosen, if no earlier entry is.
type entry struct {
	when []model.Condition
	*location
	addSlash bool // the request is for the location's prefix without its final slash
}

// order sorts the locations of one level as nginx searches them. The final entries end the search:
// exact paths, prefixes with ^~, and regular expressions. The others count only if no regular
// expression of an outer level matches.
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
			add(&final, l, false, l.path...)
		case "~":
			expressions = append(expressions, l)
		default:
			prefixes = append(prefixes, l)
		}
	}

	for _, l := range level {
		bare, slash := strings.CutSuffix(l.text, "/")
		named := slices.ContainsFunc(level, func(other *location) bool {
			return other.kind != "~" && other.text == bare
		})

		path, ok := convert.Path(false, route.QuoteGlob(bare))
		if ok && slash && l.kind != "~" && l.pass != nil && !named {
			add(&final, l, true, path)
		}
	}

	slices.SortStableFunc(prefixes, func(a, b *location) int { return len(b.text) - len(a.text) })

	for i, l := range prefixes {
		own := slices.Clone(l.path)
		stops := l.kind == "^~" && len(expressions) > 0
		for _, longer := range prefixes[:i] {
			extendsPrefix := longer.text != l.text && strings.HasPrefix(longer.text, l.text)
			if (stops || l.nested != nil) && extendsPrefix {
				own = append(own, convert.Not(longer.path[0]))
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
			add(&others, l, false, l.path...)
		}
	}

	for _, l := range expressions {
		if inner, ok := convert.And(outer, l.path...); ok {
			nested, _ := order(l.nested, inner)
			final = append(final, nested...)
		}
		add(&final, l, false, l.path...)
	}

	return final, others
}
