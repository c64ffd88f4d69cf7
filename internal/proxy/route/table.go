// Package route decides how the proxy answers a request: which site it belongs to, which rule supplies the actions, and
// which guards apply. It does no I/O.
//
// A request can have several readings: servers disagree on %2f, backslashes, dot segments and repeated headers. The
// actions follow one reading. A guard applies if its rule matches under any of them.
package route

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A Table is a compiled configuration. It is immutable, and safe for concurrent use.
type Table struct {
	listeners map[string]*hosts
	actions   []*Actions
	variables map[string]bool // that any template uses
}

// A Site is a compiled site.
type Site struct {
	*model.Site
	Name  string // its first host name
	Index int    // in Config.Sites
	// GuardsPaths is true if a guard depends on the path, so that FileGuards may return something.
	GuardsPaths bool
	RunsScripts bool // so it never sends a script's source

	maps      map[string]*valueMap
	guard     *guard // nil if the site has none of its own
	rules     []rule
	guarded   []*rule // the rules that have guards
	fallback  *Actions
	canonical *canonical
}

// A rule is a compiled model.Rule.
type rule struct {
	when      []condition
	guard     *guard
	actions   *Actions
	exclusive bool // its guards yield to the earlier rules
	earlier   []rule
}

// An Error is a mistake in one block of a configuration.
type Error struct {
	At  syntax.Position
	Err error
}

func (e *Error) Error() string {
	if e.At.File == "" {
		return e.Err.Error()
	}
	return fmt.Sprintf("%s:%d: %v", e.At.File, e.At.Line, e.Err)
}

func (e *Error) Unwrap() error { return e.Err }

// Compile builds the table of a configuration, which must not change afterwards. It returns an *Error for a malformed
// pattern or template, and for a host that two sites claim on one listener.
func Compile(c *model.Config) (*Table, error) {
	t := &Table{listeners: map[string]*hosts{}, variables: map[string]bool{}}
	keys := limitKeys{}
	for i := range c.Sites {
		s := &Site{Site: &c.Sites[i], Index: i}
		if err := t.compileSite(s, keys); err != nil {
			return nil, err
		}

		if err := t.addHosts(s); err != nil {
			return nil, &Error{s.At, err}
		}
	}

	pools := FastCGIPools(c)
	for _, a := range t.actions {
		var err error
		if a.Script, err = t.compileScript(a, pools); err != nil {
			return nil, &Error{a.Site.At, err}
		}
		a.Site.RunsScripts = a.Site.RunsScripts || a.Script != nil
	}

	return t, nil
}

func (t *Table) compileSite(s *Site, keys limitKeys) (err error) {
	if len(s.Hosts) > 0 {
		s.Name = s.Hosts[0]
	}

	if err := t.compileMaps(s); err != nil {
		return &Error{s.At, err}
	}

	if err := t.checkAuth(s, &s.Guards); err != nil {
		return &Error{s.At, err}
	}

	s.guard = compileGuard(&s.Guards, s, nil, keys)
	if s.fallback, err = t.compileActions(s, nil, model.Actions{}); err != nil {
		return &Error{s.At, err}
	}

	if s.canonical, err = t.compileCanonical(s); err != nil {
		return &Error{s.At, err}
	}

	s.rules = make([]rule, len(s.Rules))
	for i, from := range InOrder(s.Rules) {
		to := &s.rules[i]
		to.exclusive = from.Guards.Exclusive
		to.earlier = s.rules[:i]

		if to.when, err = t.compileConditions(s, from.When); err != nil {
			return &Error{from.At, err}
		}

		if to.actions, err = t.compileActions(s, from, from.Actions); err != nil {
			return &Error{from.At, err}
		}

		if err := t.checkAuth(s, &from.Guards); err != nil {
			return &Error{from.At, err}
		}

		to.guard = compileGuard(&from.Guards, s, from, keys)
		if to.guard != nil {
			s.guarded = append(s.guarded, to)

			for j, c := range from.When {
				s.GuardsPaths = s.GuardsPaths || c.On == model.Path || c.On == model.Value
				if meant, reasons := Doubts(c); reasons != nil {
					to.when[j].meant, _ = t.compileConditions(s, []model.Condition{meant}) // a guess must not refuse the file
				}
			}
		}
	}

	return nil
}

// InOrder returns rules as they are tried. Those for a label come first, so that they may stand anywhere in their site.
func InOrder(rules []model.Rule) (ordered []*model.Rule) {
	var others []*model.Rule
	for i := range rules {
		if slices.ContainsFunc(rules[i].When, func(c model.Condition) bool { return c.On == model.Label && !c.Not }) {
			ordered = append(ordered, &rules[i])
		} else {
			others = append(others, &rules[i])
		}
	}

	return append(ordered, others...)
}

// Actions returns all Actions that a lookup can return, in the order of their Index.
func (t *Table) Actions() []*Actions { return slices.Clip(t.actions) }

// Uses reports whether any template uses the variable.
func (t *Table) Uses(variable string) bool { return t.variables[variable] }
