package route

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// Served says which local file answers a request. Names are below the root, and begin with a slash.
type Served struct {
	Name     string
	Target   string // what symbolic links turn Name into, or ""
	Index    string // the index name that was added to the path, or ""
	Fallback bool
}

// FileGuards returns the blocks whose guards cover the file that answers a request, apart from the blocks that the
// match has applied. Each step's Reading is the path of the file that it covers.
func (m *Match) FileGuards(r *Request, f Served) (steps []GuardStep) {
	if f.Target == "" && f.Index == "" && !f.Fallback && !m.isIndex(f.Name) {
		return nil
	}

	v := newView(r)
	v.path = m.Path
	final, aliases := m.filePaths(v, f)
	for _, rule := range m.Site.guarded {
		reading := final
		if i := slices.IndexFunc(aliases, func(alias string) bool { return rule.names(&v, alias) }); i >= 0 {
			reading = aliases[i]
		} else if !rule.mayHoldAt(&v, final) {
			continue
		}

		if _, applied := rule.mayHold(&v, otherReadings(v.Path, v.path)); !applied {
			steps = append(steps, rule.guardStep(&v, reading))
		}
	}

	return steps
}

// filePaths returns the path that an index or a fallback turns the request's into, as nginx's internal redirect does,
// and the other paths of that file.
func (m *Match) filePaths(v view, f Served) (final string, aliases []string) {
	final = path.Join(m.Path, f.Index)
	if f.Fallback {
		final = cmp.Or(m.pathOf(v, f.Name), m.Path)
	}

	for _, p := range []string{final, m.pathOf(v, f.Target)} {
		if p != "" {
			aliases = append(aliases, p)
		}

		// A fallback is often the root's index, and a guard on / alone must not close all of an application's routes.
		folder, _ := path.Split(p)
		if m.isIndex(p) && !f.Fallback {
			aliases = append(aliases, folder)
		}
	}

	return final, aliases
}

func (m *Match) isIndex(name string) bool {
	return m.Actions.Files != nil && slices.Contains(m.Actions.Files.IndexNames(), path.Base(name))
}

// pathOf returns the path at which the site serves a name below the match's root, or "" if there is none.
func (m *Match) pathOf(v view, name string) string {
	if name == "" || m.Actions.ServerPath(v.Request) == v.Path {
		return name
	}

	if public, ok := m.Actions.PublicPath(name); ok {
		return public
	}

	other := *v.Request // choose keeps groups in it
	v.Request = &other
	v.path = name

	if root := m.Site.choose(&v).root(); root != "" && root == m.Actions.root() {
		return name
	}

	return ""
}

// root returns the folder whose files or scripts answer, or "".
func (a *Actions) root() string {
	switch {
	case a.Files != nil:
		return a.Files.Root
	case a.Script != nil:
		return a.Script.Root
	}

	return ""
}

// PublicPath undoes ReplacePrefix in a decoded path. It reports whether the path has the new prefix.
func (a *Actions) PublicPath(name string) (string, bool) {
	if a.ReplacePrefix == nil {
		return name, false
	}

	to := decode(a.ReplacePrefix.To)
	if !strings.HasPrefix(name, to) {
		return name, false
	}

	return removeDots(a.ReplacePrefix.From+name[len(strings.TrimSuffix(to, "/")):], keepDots), true
}

// names reports whether the rule holds for another path because a pattern names it. A rule for everything but /public/*
// names no path, so a link can publish a file there.
func (r *rule) names(v *view, other string) bool {
	return r.mayHoldAt(v, other) && slices.ContainsFunc(r.when, func(c condition) bool {
		return c.on == model.Path && !c.not && !c.mayHold(v, v.path)
	})
}
