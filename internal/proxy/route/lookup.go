package route

import "github.com/drover-lvs/drover/internal/proxy/model"

// A Match is the result of a lookup.
type Match struct {
	Site    *Site    // nil if no site has the host on this listener; all other fields are zero then
	Actions *Actions // of the first matching rule, or of the site
	Path    string   // decoded, without dot segments or repeated slashes

	BadPath   bool            // the path is malformed, and the request gets 400
	Forbidden bool            // an allow or deny list refuses the client
	MaxBody   int64           // bytes; 0 means no limit
	Limits    []*Limit        // all that apply; the caller must not change them
	Auth      []*model.Guards // all that apply and have BasicAuth or AuthRequest
}

// Lookup decides how a request is answered. It allocates only for an unusual host or path, a second rate limit,
// authentication, and groups. The request keeps its site and groups, for templates.
func (t *Table) Lookup(r *Request) Match {
	v := newView(r)
	site, _ := t.listeners[r.Listener].find(v.host)
	if site == nil || site.TCP != r.TCP {
		return Match{}
	}

	r.site = site

	path, ok := CleanPath(r.Path)
	if !ok {
		return Match{Site: site, Actions: site.fallback, BadPath: true}
	}

	v.path = path
	m := Match{Site: site, Actions: site.choose(&v), Path: path}
	m.BadPath = m.Actions.ReplacePrefix != nil && m.Actions.leavesPrefix(r.Path, path)
	site.applyGuards(&m, &v)

	if m.Auth != nil && site.canonical.redirect(&v) != nil {
		m.Auth = nil // a browser must not send a password before it is at https
	}

	return m
}

func newView(r *Request) view {
	return view{Request: r, host: HostName(r.Host), client: r.Client.Addr().Unmap().WithZone("")}
}

// choose returns the actions for a request.
func (s *Site) choose(v *view) *Actions {
	if a := s.canonical.redirect(v); a != nil {
		return a
	}

	for i := range s.rules {
		if s.rules[i].holds(v) {
			s.rules[i].capture(v)
			return s.rules[i].actions
		}
	}

	return s.fallback
}

// applyGuards adds the guards of the site, and of each rule that matches under any reading. A
// rule's body limit replaces the site's only if the path has one reading, because that may raise
// the limit.
func (s *Site) applyGuards(m *Match, v *view) {
	if s.guard != nil {
		s.guard.apply(m, v.client)
	}

	replaced := false
	if len(s.guarded) > 0 {
		others := otherReadings(v.Path, v.path)
		certain := len(others) == 0 || len(others) == 1 && others[0] == scriptOf(v.path)
		for _, r := range s.guarded {
			if _, ok := r.mayHold(v, others); ok {
				r.guard.apply(m, v.client)
				m.MaxBody = smaller(m.MaxBody, r.guard.maxBody)
				replaced = replaced || r.guard.maxBody > 0 && certain && r.holds(v)
			}
		}
	}

	if !replaced {
		m.MaxBody = smaller(m.MaxBody, s.Guards.MaxBody)
	}
}
