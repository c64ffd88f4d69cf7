package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// The labels that a script gives. A number after one stands for the place at which the script goes on.
const (
	rewritten = "rewrite" // the request may enter internal locations
	tested    = "test"    // it may not
)

// A way is a set of requests that reach a line of a script, unless an earlier rule takes them.
type way struct {
	when     []model.Condition
	changed  bool     // a rewrite has changed the path, so nginx picks a location anew
	branches []branch // the last whose conditions hold supplies the settings
}

// A branch is an if that a request may have entered, as a location with that block's settings.
type branch struct {
	when []model.Condition
	*location
}

// A script translates if, set, rewrite, return and break, which nginx runs before any guard. Where
// a request goes on with another path, or after a look at the disk, a reroute gives it a label, and
// the later lines get rules for that label too.
type script struct {
	*server
	scope
	top  *location // for the script of a server, its rest
	left int       // lines that follow, without set
}

func isScript(d *directive) bool {
	return slices.Contains([]string{"if", "set", "rewrite", "return", "break"}, d.name)
}

func (sv *server) newScript(l *location, s scope) *script {
	s.at = l

	sc := &script{server: sv, scope: s, top: l}
	for _, d := range l.script {
		d.walk(func(d *directive) {
			if isScript(d) && d.name != "set" {
				sc.left++
			}
		})
	}

	return sc
}

// beforeScript returns a copy for the responses that come before the script, which has not yet set its variables.
func (sc *script) beforeScript() *script {
	early := *sc
	early.carried = nil

	for _, name := range variablesOf(sc.top.script) {
		if _, known := early.vars[name]; !known && sc.blocks[name] == nil {
			early.define(name, "")
		}
	}

	return &early
}

func (sc *script) inServer() bool { return sc.top.directive == sc.block }

// run translates some lines for the requests that reach them. It returns the ways past the last.
func (sc *script) run(lines []*directive, ways []way) []way {
	for _, d := range lines {
		if d.name != "set" {
			sc.left--
		}

		if len(ways) == 0 || len(sc.rules) > convert.MaxRules {
			d.walk(func(d *directive) { d.Ignore(unreached) })
			continue
		}

		var err error
		d.Translate()

		switch d.name {
		case "set":
			err = sc.set(d)
		case "if":
			ways, err = sc.branch(d, ways)
		case "rewrite":
			ways, err = sc.rewrite(d, ways)
		case "return":
			ways, err = nil, sc.each(d, ways, func(l *location, r *model.Rule) error {
				return sc.answer(d, &l.settings, &r.Actions)
			})
		case "break":
			sc.stop(d, ways)
			ways = nil
		}

		if err != nil {
			d.walk(func(d *directive) { d.Close("%v", err) })
			for _, w := range ways {
				sc.rules = append(sc.rules, convert.Forbidden(d.At(), w.when))
			}
			ways = nil
		}
	}

	return ways
}

// each adds a rule without guards for each of the ways' settings. After an error, the rules forbid their requests.
func (sc *script) each(d *directive, ways []way, fill func(*location, *model.Rule) error) (failure error) {
	for _, w := range ways {
		for _, b := range w.choices() {
			r := model.Rule{At: d.At(), When: b.when}
			if err := fill(b.location, &r); err != nil || b.settings.closesScript() {
				failure = errors.Join(err)
				r = convert.Forbidden(d.At(), b.when)
			} else {
				sc.responseActions(b.location, sc.scope, &r.Actions)
			}

			sc.rules = append(sc.rules, r)
		}
	}

	return failure
}

// choices returns the settings that a way's requests may have, in the order of their rules.
func (w way) choices() (list []branch) {
	for _, b := range slices.Backward(w.branches) {
		if when, ok := convert.And(b.when, w.when...); ok { // the way's own groups count
			list = append(list, branch{when, b.location})
		}
	}
	return list
}

// narrow returns the parts of ways for which conditions hold, and the ways that have other requests too.
func narrow(ways []way, more []model.Condition) (inside, rest []way) {
	for _, w := range ways {
		if !convert.Implies(w.when, more) {
			rest = append(rest, w)
		}
		if when, ok := convert.And(w.when, more...); ok {
			inside = append(inside, way{when, w.changed, w.branches})
		}
	}

	return inside, rest
}

// label returns a new label, and the way of the requests that have it.
func (sc *script) label(kind string, from way) (string, way) {
	sc.labels++
	name := fmt.Sprint(kind, "-", sc.labels)
	from.when = []model.Condition{{On: model.Label, Patterns: []string{name}}}
	return name, from
}

// reroute adds the rules that send requests to a target.
func (sc *script) reroute(d *directive, ways []way, to model.Target) {
	for _, w := range ways {
		r := model.Rule{At: d.At(), When: w.when, Actions: model.Actions{Reroute: &to}}
		sc.responseActions(sc.top, sc.scope, &r.Actions)
		if sc.top.settings.closesScript() {
			r = convert.Forbidden(d.At(), w.when)
		}
		sc.rules = append(sc.rules, r)
	}
}

// byOrigin calls f with each part of a way, and the kind of label that keeps its access to internal locations as it is.
func (sc *script) byOrigin(w way, f func(w way, kind string)) {
	c := w.when
	hasTestedLabel := len(c) > 0 && c[0].On == model.Label && strings.HasPrefix(c[0].Patterns[0], tested+"-")
	if hasTestedLabel || !sc.hasInternal {
		f(w, tested)
		return
	}

	if outside, _ := narrow([]way{w}, []model.Condition{sc.fromOutside()}); outside != nil && !w.changed {
		f(outside[0], tested)
	}

	f(w, rewritten)
}

// stop ends the script for some requests. They stay in their location.
func (sc *script) stop(d *directive, ways []way) {
	for _, w := range ways {
		switch {
		case !sc.inServer():
			sc.serve(w, model.Actions{})
		case sc.left > 0:
			sc.byOrigin(w, func(w way, kind string) { sc.reroute(d, []way{w}, model.Target{Label: kind + "-0"}) })
		}
	}
}

// serve adds the rules that answer a way's requests in their location.
func (sc *script) serve(w way, a model.Actions) {
	for _, b := range w.choices() {
		sc.content(b.location, sc.afterScript(), model.Rule{At: b.At(), When: b.when, Actions: a})
	}
}

func (sc *script) set(d *directive) error {
	name := variableName(d.arg(0))
	value, err := sc.expand(d.arg(1))
	if isBuiltIn(name) {
		return errors.New("expected a variable of your own")
	} else if err != nil {
		return err
	}

	// The variable keeps its value when another server answers.
	value = model.Template(strings.ReplaceAll(string(value), "{upstream.", "{previous."))

	sc.define(name, value)
	sc.carried = slices.DeleteFunc(slices.Clone(sc.carried), func(other string) bool { return other == name })

	if sc.movesPaths && sc.moves(value) {
		d.Note(staleValue)
	}

	return nil
}

const staleValue = "Drover computes the value where it is used, so a rewrite or try_files changes it"
