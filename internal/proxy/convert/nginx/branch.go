package nginx

import (
	"errors"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// branch translates an if. With an error, it returns the ways as they were.
func (sc *script) branch(d *directive, ways []way) ([]way, error) {
	t, err := sc.readTest(d)
	name := variableName(t.word)
	if err != nil {
		return ways, err
	} else if !t.onFile() && sc.rewrites && name != "uri" && !isGroup(name) && sc.isStale(name) {
		return ways, errors.New(staleValue) //nolint:staticcheck // it begins with a name
	}

	l := sc.top.inside(sc.server.importer, d)
	if t.onFile() {
		return sc.branchOnFile(d, t, l, ways)
	}
	if t.pattern.groups != nil {
		sc.match("", pattern{})
	}

	outer := sc.scope
	if t.pattern.groups != nil && !t.not {
		sc.match(t.subject, t.pattern)
	}

	when := t.conditions(t.pattern.usedIn(d))
	inside, rest := narrow(ways, when)
	for i := range inside {
		inside[i].branches = []branch{{location: l}}
	}

	before := len(sc.rules)
	past := sc.run(l.script, inside)
	sc.leave(t, outer)

	for _, w := range past {
		if w.changed && len(w.when) == 1 && w.when[0].On == model.Label {
			rest = join(rest, w)
		}
	}

	if len(past) > 0 { // the requests that stay are on their old ways, with other settings
		for _, w := range ways {
			if convert.Implies(w.when, when) {
				rest = append(rest, w)
			}
		}

		for i, w := range rest {
			if l.differs(sc.top) || len(w.branches) > 1 {
				rest[i].branches = append(slices.Clip(w.branches), branch{when, l})
				before = -1
			}
		}
	}

	if before != len(sc.rules) {
		sc.need(t.subject)
	}

	return rest, nil
}

// leave ends the scope of an if. A map stands for each variable that it has set.
func (sc *script) leave(t test, outer scope) {
	inner := sc.scope
	sc.scope = outer

	for _, name := range slices.Sorted(maps.Keys(inner.vars)) {
		old, had := outer.vars[name]
		value := inner.vars[name]
		isVariable := !isGroup(name) && name != ""
		setInside := !had || value != old
		if isVariable && setInside && value != outer.lasting(old) {
			if !slices.Equal(inner.matched.groups, t.pattern.groups) || inner.matched.text != t.pattern.text {
				value = inner.lasting(value)
			}
			sc.define(name, sc.add(name, t.choice(value, outer.lasting(old)), nil))
		}
	}
}

// branchOnFile translates an if with -f, -d or -e, as a try_files whose two outcomes are labels.
func (sc *script) branchOnFile(d *directive, t test, l *location, ways []way) ([]way, error) {
	a, err := sc.lookFor(t)
	if err != nil {
		return ways, err
	} else if slices.ContainsFunc(l.script, func(d *directive) bool { return d.name == "set" }) {
		return ways, errors.New("a variable can't depend on a file")
	}

	var inside, rest []way
	for _, w := range ways {
		sc.byOrigin(w, func(w way, kind string) {
			found, yes := sc.label(kind, w)
			missing, no := sc.label(kind, w)
			r := model.Rule{At: d.At(), When: w.when, Actions: a}
			try := *a.TryFiles
			r.Actions.TryFiles = &try
			r.Actions.Reroute = &model.Target{Label: found}
			try.Else = &model.Target{Label: missing}

			if try.Names[0] != cleanPath && try.Names[0] != cleanPath+"/" { // a group keeps the path, which try_files changes
				r.When = append(slices.Clip(r.When), model.Condition{
					On:       model.Value,
					Name:     "{uri}",
					Patterns: []string{"(.*)"},
					Regex:    true,
				})

				r.Actions.Reroute.URI = "{1}"
			}

			if t.not {
				yes, no = no, yes
			}

			yes.branches = []branch{{location: l}}
			sc.responseActions(sc.top, sc.scope, &r.Actions)
			sc.rules = append(sc.rules, r)
			inside = append(inside, yes)
			rest = append(rest, no)
		})
	}

	sc.match("", pattern{})
	return append(sc.run(l.script, inside), rest...), nil
}

// lookFor returns the actions that look for the file of a test.
func (sc *script) lookFor(t test) (a model.Actions, err error) {
	root, name, err := splitRoot(t.subject)
	if t.word == "$request_filename" {
		root, err = sc.localFolder(&a)
		name = cleanPath
	}
	if err == nil && a.Rewrite != "" {
		err = errors.New("expected a root without variables")
	}
	if name == "{script_name}" {
		a.FastCGI = sc.top.scriptName(root)
	}

	a.TryFiles = &model.TryFiles{Root: root}
	sc.need(name)

	if t.op != "-d" {
		a.TryFiles.Names = append(a.TryFiles.Names, name)
	}
	if t.op != "-f" {
		a.TryFiles.Names = append(a.TryFiles.Names, name+"/")
	}

	return a, err
}

// inside returns the location as it is for the requests that have entered an if or a limit_except.
// They lose its try_files.
func (l *location) inside(im *importer, d *directive) *location {
	inner := *l
	inner.directive = d
	inner.script = nil
	inner.try = nil
	inner.except = nil

	var rest []*directive
	for _, child := range d.block {
		switch {
		case isScript(child):
			inner.script = append(inner.script, child)
		case isPass(child):
			inner.pass = child
		default:
			rest = append(rest, child)
		}
	}

	inner.settings = im.settings(l.settings, rest)
	return &inner
}

// differs reports whether a request in an if gets another answer than one in the location around it.
func (l *location) differs(outer *location) bool {
	return outer.try != nil && outer.directive.name == "location" || len(l.script) < len(l.block)
}
