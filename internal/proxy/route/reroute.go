package route

import (
	"cmp"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A Target is a compiled model.Target.
type Target struct {
	URI   Template
	Label string
}

// Original returns the path and query as the client sent them.
func (r *Request) Original() string {
	if r.OriginalURI != "" {
		return r.OriginalURI
	}
	return r.uri()
}

// Reroute sets the request's label and, unless uri is empty, its raw path and query. It reports false for a path that a
// server could read as containing "..", because a part of the path may come from the client.
func (r *Request) Reroute(uri, label string) bool {
	r.Label = cmp.Or(label, model.Internal)
	r.Script = Script{}
	return uri == "" || r.moveTo(uri)
}

func (r *Request) moveTo(uri string) bool {
	path, query, _ := strings.Cut(escapeIf(uri, func(c byte) bool { return c <= ' ' || c == 0x7f || c == '#' }), "?")
	if !strings.HasPrefix(path, "/") {
		path = "/" + path
	}

	if _, ok := CleanPath(path); !ok || climbs(path) {
		return false
	}

	r.OriginalURI = r.Original()
	r.Path = path
	r.Query = query
	r.ForceQuery = false

	return true
}

// climbs reports whether a server could read a segment of a raw path as "..".
func climbs(path string) bool {
	return !isPlain(path) && strings.Contains(withoutParameters(backslashesToo.Replace(decode(path)))+"/", "/../")
}

// Rewrite applies the rule's rewrite to the request and the match. It reports false for a path that
// Reroute would refuse.
func (m *Match) Rewrite(r *Request) bool {
	if m.Actions.Rewrite == "" {
		return true
	}
	if !r.moveTo(m.Actions.RewriteTo.Expand(r)) {
		return false
	}

	m.Path, _ = CleanPath(r.Path)
	return m.Actions.ReplacePrefix == nil || !m.Actions.leavesPrefix(r.Path, m.Path)
}

// TryFiles sets the path of the request and the match to the first name that exists, and adds the guards that name this
// path. It reports false if no name exists. exists gets a decoded path below the root.
func (m *Match) TryFiles(r *Request, exists func(root, name string, outerLinks bool) (isFile, isFolder bool)) bool {
	a := m.Actions
	if a.Script != nil {
		r.Script.Name, r.Script.PathInfo = a.Script.Split(m.Path)
	}

	for i, template := range a.tried {
		name := template.Expand(r)
		wantsFolder := strings.HasSuffix(string(a.TryFiles.Names[i]), "/")
		if wantsFolder {
			name = strings.TrimSuffix(name, "/") // as in nginx, the client gets a redirect if its own path lacks the slash
		}

		moved := *r
		if name != m.Path && !moved.moveTo(escapePath(name)+"?"+r.Query) {
			continue
		}

		path, _ := CleanPath(moved.Path)
		if a.ReplacePrefix != nil && a.leavesPrefix(moved.Path, path) {
			continue
		}

		below, _ := CleanPath(a.ServerPath(&moved))
		isFile, isFolder := exists(a.TriedRoot, below, a.outerLinks())
		if wantsFolder && isFolder || !wantsFolder && isFile {
			m.addGuardsOf(r, path)
			*r = moved
			m.Path = path
			return true
		}
	}

	return false
}

func (a *Actions) outerLinks() bool {
	f := cmp.Or(a.Files, a.Site.Default.Files)
	return f == nil || f.OuterLinks // a server follows all links, and the proxy sends it only the name
}

// addGuardsOf adds the guards that name another path, and have not applied to the request's.
func (m *Match) addGuardsOf(r *Request, path string) {
	v := newView(r)
	v.path = m.Path

	for _, rule := range m.Site.guarded {
		if !rule.exclusive && rule.names(&v, path) {
			rule.guard.apply(m, v.client)
		}
	}
}
