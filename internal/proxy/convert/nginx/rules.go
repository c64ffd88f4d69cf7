package nginx

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var fileTest = lazy.Compile(`^\( ?!?-[fde] `)

// emptyGIF is one transparent pixel.
const emptyGIF = "GIF89a\x01\x00\x01\x00\x80\x01\x00\x00\x00\x00\xff\xff\xff!\xf9\x04\x01\x00\x00\x01\x00,\x00\x00\x00\x00\x01\x00\x01\x00\x00\x02\x02L\x01\x00;"

const unreached = "no request gets this far"

// survey notes what the rules of one location must know of the others.
func (sv *server) survey() {
	sv.block.walk(func(d *directive) {
		moves := d.name == "rewrite" && !d.redirects()
		sv.rewrites = sv.rewrites || moves
		sv.movesPaths = sv.movesPaths || moves || d.name == "try_files"
		sv.hasInternal = sv.hasInternal || d.name == "internal"

		if d.name == "auth_request" && d.arg(0) != "off" && !slices.Contains(sv.given.questions, d.arg(0)) {
			sv.given.questions = append(sv.given.questions, d.arg(0))
		}
		if d.name == "auth_request_set" {
			sv.given.answers = append(sv.given.answers, d)
		}

		isFileTest := d.name == "if" && fileTest.MatchString(strings.Join(d.args, " "))
		sv.testsFiles = sv.testsFiles || d.name == "break" || isFileTest
	})
}

// fromOutside returns the condition for the requests that may not enter an internal location.
func (sv *server) fromOutside() model.Condition {
	if sv.testsFiles {
		return model.Condition{On: model.Value, Name: "{label}", Patterns: []string{"^$|^" + tested + "-"}, Regex: true}
	}
	return model.Condition{On: model.Value, Name: "{label}", Not: true}
}

// translate sets the rules of a server, of which only the first match counts.
func (sv *server) translate() {
	if sv.usurps {
		sv.block.walk(func(d *directive) { d.Ignore(unreached) })
		sv.rules = []model.Rule{convert.Forbidden(sv.block.At(), nil)}
		return
	}

	if len(sv.block.block) <= convert.MaxRules {
		sv.translateLocations()
		sv.refuseNewlines()
	}

	if len(sv.block.block) > convert.MaxRules || len(sv.rules) > convert.MaxRules {
		sv.block.Close("expected at most %d directives in a server, and as many rules from them", convert.MaxRules)
		sv.rules = []model.Rule{convert.Forbidden(sv.block.At(), nil)}
	}

	sv.block.walk(func(d *directive) { d.Ignore(unreached) })
}

// refuseNewlines keeps a path with a newline from expressions. In nginx, $ also matches before a
// last newline and a dot matches none, so such a path could pass a guard here that stops it there.
func (sv *server) refuseNewlines() {
	found := slices.ContainsFunc(sv.given.needed(), func(m model.Map) bool {
		return strings.Contains(string(m.Of), cleanPath) &&
			slices.ContainsFunc(m.Cases, func(c model.Case) bool { return c.Regex })
	})

	sv.block.walk(func(d *directive) {
		kind, _ := d.locationPath()
		test := strings.Join(d.args, " ")
		regexLocation := d.name == "location" && strings.HasPrefix(kind, "~")
		regexRewrite := d.name == "rewrite" && d.arg(0) != "^"
		regexTest := d.name == "if" && strings.Contains(test, "~") && !strings.Contains(test, "$http_")
		found = found || regexLocation || regexRewrite || regexTest
	})

	if found {
		newline := model.Condition{On: model.Path, Patterns: []string{`\n`}, Regex: true}
		sv.rules = slices.Insert(sv.rules, 0, convert.Forbidden(sv.block.At(), []model.Condition{newline}))
	}
}

func (sv *server) translateLocations() {
	sv.survey()
	final, others := order(sv.top, nil)
	sv.entries = slices.Concat(final, others, []entry{{location: sv.rest}})

	sv.setters = slices.Clone(sv.named)
	for _, e := range sv.entries {
		sv.setters = append(sv.setters, e.location)
	}
	sv.setters = slices.DeleteFunc(sv.setters, func(l *location) bool { return variablesOf(l.script) == nil })

	s, reached := sv.serverScript()
	if !reached && len(sv.settings.lists["error_page"]) == 0 {
		return
	}

	for _, l := range sv.named {
		sv.enter(entry{when: []model.Condition{{On: model.Label, Patterns: []string{l.text}}}, location: l}, s)
	}

	for _, e := range sv.entries {
		sv.enter(e, s)
		if len(e.when) == 0 {
			break
		}
	}

	for _, e := range sv.entries {
		if sv.doubles && sv.allowsAnyStart(e) {
			e.when = append([]model.Condition{{On: model.Label, Patterns: []string{doubled}}}, e.path...)
			sv.enter(e, s)
		}
	}
}

// allowsAnyStart reports whether an entry is the prefix /, or a top-level expression that does not begin with ^/.
func (sv *server) allowsAnyStart(e entry) bool {
	if e.text == "/" && e.kind != "=" {
		return true
	}
	return e.kind == "~" && slices.Contains(sv.top, e.location) && !strings.HasPrefix(e.text, "^/")
}

// serverScript translates the script of the server. It returns its variables, and whether a request gets past it.
func (sv *server) serverScript() (scope, bool) {
	l := *sv.rest
	l.script = sv.script

	sc := sv.newScript(&l, sv.given)
	sc.carried = sv.carriedInto(&l)

	first := way{branches: []branch{{location: &l}}}
	if sc.left > 0 && (sv.rewrites || sv.testsFiles) { // nginx runs it again after an internal redirect, but not after a rewrite
		first.when = []model.Condition{{On: model.Value, Name: "{label}", Patterns: []string{rewritten + "*", tested + "-*"}, Not: true}}
	}

	ways := sc.run(l.script, []way{first})
	sc.carried = nil // each location has its own list

	return sc.afterScript(), len(ways) > 0 || first.when != nil
}

// enter adds the rules of one location.
func (sv *server) enter(e entry, outer scope) {
	outer.carried = slices.Concat(outer.carried, sv.carriedInto(e.location))
	sc := sv.newScript(e.location, outer)
	ways := []way{{when: e.when, branches: []branch{{location: e.location}}}}

	if e.kind == "~" && !e.addSlash {
		sc.match(cleanPath, e.pattern)
	}

	if d := e.settings.internal; d != nil && e.kind != "@" {
		outside, _ := narrow(ways, []model.Condition{sv.fromOutside()})
		_ = sc.beforeScript().each(d, outside, func(_ *location, r *model.Rule) error {
			r.Actions = fixed(404)
			return nil
		}) // it can't fail
	}

	if e.addSlash {
		_ = sc.beforeScript().each(e.directive, ways, func(_ *location, r *model.Rule) error {
			r.Actions.Redirect = &model.Redirect{To: "{path}/{query_suffix}", Status: 301}
			return nil
		})
		return
	}

	if d := e.except; d != nil {
		others, _ := narrow(ways, []model.Condition{{On: model.Method, Patterns: exceptedMethods(d), Not: true}})
		for _, w := range others { // nginx runs no script for them
			sc.serve(way{when: w.when, branches: []branch{{location: e.inside(sv.importer, d)}}}, model.Actions{})
		}
	}

	for _, w := range sc.run(e.script, ways) {
		if w.changed {
			sc.reroute(e.directive, []way{w}, model.Target{Label: rewritten})
		} else {
			sc.serve(w, model.Actions{})
		}
	}
}

func exceptedMethods(d *directive) []string {
	d.Translate()
	methods := strings.Fields(strings.ToUpper(strings.Join(d.args, " ")))
	if slices.Contains(methods, "GET") && !slices.Contains(methods, "HEAD") {
		methods = append(methods, "HEAD")
	}
	return methods
}

func (sv *server) hasPageFor403() bool {
	is := func(d *directive) bool { return d.name == "error_page" && slices.Contains(d.args, "403") }
	found := slices.ContainsFunc(sv.settings.lists["error_page"], is)
	sv.block.walk(func(d *directive) { found = found || is(d) })
	return found
}

// content completes a rule with the guards of a location, and with what answers there.
func (sv *server) content(l *location, s scope, r model.Rule) {
	s.at = l
	if sv.splitByServer(s, r) {
		return
	}

	set := &l.settings
	a := &r.Actions

	if set.maxBody != sv.settings.maxBody {
		r.Guards.MaxBody = set.maxBody
		if set.maxBody == 0 {
			r.Guards.MaxBody = noLimit
		}
	}

	limits, ok := sv.limits(&s)
	ok = sv.guards(&s, &r.Guards) && ok

	// An auth_request passes the guards, so an internal location keeps its server.
	denied := slices.Equal(r.Guards.Deny, convert.Everyone) && set.internal == nil && !set.satisfiesAny(&r.Guards)
	switch {
	case denied:
		sv.errorPages(&s, a, 403)
		r = model.Rule{
			At:      r.At,
			When:    r.When,
			Guards:  model.Guards{Deny: convert.Everyone},
			Actions: model.Actions{ErrorPages: a.ErrorPages},
		}

		if a.ErrorPages == nil && sv.hasPageFor403() { // a rule that only denies would take the page that the others share
			r = model.Rule{At: r.At, When: r.When, Actions: fixed(403)}
		}

	case l.pass != nil:
		ok = sv.pass(l, &s, a) && ok

	case l.gif:
		a.Answer = &model.Answer{Status: 200, Text: emptyGIF, ContentType: "image/gif"}
		a.ResponseHeaders = append(a.ResponseHeaders, model.HeaderEdit{
			Op:        model.Set,
			Name:      "Last-Modified",
			Value:     "Mon, 28 Sep 1970 06:00:00 GMT",
			OnSuccess: true,
		})

	default:
		ok = sv.files(l, &s, a) && ok
	}

	if !denied {
		ok = sv.tryFiles(l, &s, a) && ok
		sv.responseActions(l, s, a)
	}

	if !ok || set.isClosed() {
		r = convert.Forbidden(r.At, r.When)
	}

	rules := []model.Rule{r}
	if l.gif && r.Actions.Answer != nil {
		others := r
		others.When = append([]model.Condition{{On: model.Method, Patterns: []string{"GET", "HEAD"}, Not: true}}, r.When...)
		others.Actions.Answer = fixed(405).Answer
		rules = []model.Rule{others, r}
	}

	if !ok || denied || set.isClosed() {
		limits = nil
	}

	for _, r := range rules {
		for _, r := range limited(r, limits) {
			sv.rules = append(sv.rules, set.satisfy(r)...)
		}
	}
}
