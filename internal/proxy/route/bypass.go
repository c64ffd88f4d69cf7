package route

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A Bypass is a second path to what a block guards, made by replace_prefix or by a folder within another. It may be
// meant, as with nginx's alias, so the guard does not follow it.
type Bypass struct {
	Guard, Through *model.Rule // Through is nil for the site
	Pattern        string
}

// mostBypassTests bounds the work of Bypasses, so that a huge site still loads quickly.
const mostBypassTests = 2000

// Bypasses returns the paths without allow or deny that reach the same file, or the same path of a
// pool, as one with them.
func (t *Table) Bypasses() (found []Bypass) {
	tests := map[*Site]int{}
	for _, a := range t.actions {
		if a.ReplacePrefix == nil && a.Files == nil {
			continue
		}

		for _, r := range a.Site.guarded {
			if len(r.when) != 1 || r.when[0].covered.isEmpty() || !r.guard.hasNetworks() {
				continue
			}

			for _, p := range r.when[0].patterns.all {
				tests[a.Site]++
				if tests[a.Site] > mostBypassTests {
					break
				}

				if other := a.secondPath(p.text); other != "" {
					found = append(found, Bypass{r.actions.Rule, a.Rule, other})
				}
			}
		}
	}

	return found
}

// secondPath returns the unguarded path at which a serves what the site has at guarded, or "". A pattern stands for
// itself as a path.
func (a *Actions) secondPath(guarded string) string {
	v := view{Request: &Request{Method: "GET", Scheme: "http", Path: guarded}, host: a.Site.Name, path: guarded}
	if c := a.Site.canonical; c != nil {
		v.Scheme = c.scheme
		v.host = c.host
	}

	first := a.Site.choose(&v)
	name, ok := strings.CutPrefix(first.origin()+first.ServerPath(v.Request), a.origin()+"/")
	if !ok {
		return ""
	}

	v.path, ok = a.PublicPath("/" + name)
	guards := func(r *rule) bool { return r.guard.hasNetworks() && r.mayHoldAt(&v, v.path) }
	if ok != (a.ReplacePrefix != nil) || a.Site.choose(&v) != a || slices.ContainsFunc(a.Site.guarded, guards) {
		return ""
	}

	return v.path
}

// origin names what the server's path is relative to.
func (a *Actions) origin() string {
	if a.Files != nil {
		return strings.TrimSuffix(a.Files.Root, "/")
	}
	return "pool " + a.Pool
}

func (g *guard) hasNetworks() bool { return g.allow != nil || g.deny != nil }
