package haproxy

import (
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A frontend is a site while it is built.
type frontend struct {
	site      model.Site
	own       *proxy // its section
	port      uint16 // 0 if nothing depends on it
	steps     map[*proxy][]step
	variables map[string]model.Template // that set-var has set
	tracked   map[string]tracker        // by the counter's number
	mapNames  map[string]model.Template // by the map's content
	out       []model.Rule
	keeper    *line // a rule that keeps requests out with an answer or a redirect
	work      int   // steps that were followed
}

func newFrontend(p *proxy) *frontend {
	return &frontend{
		own:       p,
		site:      model.Site{At: p.head.At(), Hosts: []string{"*"}, TCP: !p.http},
		steps:     map[*proxy][]step{},
		variables: map[string]model.Template{},
		tracked:   map[string]tracker{},
		mapNames:  map[string]model.Template{},
	}
}

// isTLS returns the condition of ssl_fc.
func (f *frontend) isTLS() choice {
	switch {
	case !slices.ContainsFunc(f.site.Listen, func(l model.Listener) bool { return l.TLS }):
		return nil
	case !slices.ContainsFunc(f.site.Listen, func(l model.Listener) bool { return !l.TLS }):
		return yes
	}

	return choice{{{On: model.Scheme, Patterns: []string{"https"}}}}
}

// servesOnlyStats reports whether a frontend has nothing but the statistics page and the metrics.
func (p *proxy) servesOnlyStats() bool {
	return p.last("stats http-request+use-service") != nil && p.serverAt == nil && p.last("default_backend use_backend monitor-uri") == nil &&
		!slices.ContainsFunc(p.all(), func(l *line) bool {
			return l.is("redirect http-request+redirect http-request+return") ||
				l.is("http-request+use-service") && l.word(2) != exporterService
		})
}

// addSites adds the site of a frontend, or one for each port if its rules or servers depend on that.
func (im *importer) addSites(p *proxy) {
	switch {
	case p.disabled:
		p.ignoreRest("the section is disabled")
		return
	case p.binds == nil:
		return
	case p.servesOnlyStats():
		p.head.Note("nothing listens here: " + ownStats)
		p.ignoreRest(ownStats)
		return
	}

	s := scope{importer: im, proxy: p, frontend: newFrontend(p)}
	for _, l := range p.binds {
		if err := s.bind(l); err != nil {
			l.Refuse("%v; Drover does not listen there", err)
		}
		l.Translate()
	}

	p.head.Translate()
	if s.site.Listen != nil {
		im.served = append(im.served, p)
		s.setLog()
	}

	byPort := s.listenersByPort()
	for _, port := range slices.Sorted(maps.Keys(byPort)) {
		f := newFrontend(p)
		f.port = uint16(port)
		f.site.Listen = byPort[port]

		if f.isTLS() != nil {
			f.site.Certificates = s.site.Certificates
		}

		scope{importer: im, proxy: p, frontend: f}.addSite()
	}
}

// listenersByPort groups the listeners by their port, or puts them all under 0 if the port decides nothing.
func (s scope) listenersByPort() map[int][]model.Listener {
	testsPort := func(l *line) bool { return slices.Contains(l.words, "dst_port") }
	matters := func(p *proxy) bool { return p != nil && (p.needsPort() || slices.ContainsFunc(p.all(), testsPort)) }
	leadsThere := func(l *line) bool { return l.is("use_backend default_backend") && matters(s.backends[l.word(1)]) }
	if s.site.Listen == nil || !matters(s.proxy) && !slices.ContainsFunc(s.all(), leadsThere) {
		return map[int][]model.Listener{0: s.site.Listen}
	}

	byPort := map[int][]model.Listener{}
	for _, l := range s.site.Listen {
		_, text, _ := net.SplitHostPort(l.Address)
		port, _ := number(text, 1, 65535)
		byPort[port] = append(byPort[port], l)
	}

	return byPort
}

func (s scope) addSite() {
	start := trail{Rule: model.Rule{At: s.head.At()}}
	l := s.last("unique-id-header")
	if l != nil && s.http && s.last("unique-id-format") != nil && l.Outcome != convert.Refused {
		start.Actions.RequestHeaders = []model.HeaderEdit{{Op: model.Add, Name: l.word(1), Value: "{request_id}"}}
	}

	s.follow(s.proxySteps(), start)
	if s.overworked() {
		s.head.Close("%v", errTooMany)
		s.out = []model.Rule{convert.Forbidden(s.head.At(), nil)}
	}

	s.forbidDotSegments()
	s.dropUnusedMaps()
	s.SetRules(&s.site, slices.Concat(s.familyRules, s.out))
	s.site.Default.ErrorPages = append(s.site.Default.ErrorPages, errorPages(s.pages, nil)...)

	if s.site.Listen != nil {
		s.Config.Sites = append(s.Config.Sites, s.site)
	}
}

// dropUnusedMaps removes the maps of lines that no request reaches.
func (f *frontend) dropUnusedMaps() {
	if f.site.Maps == nil {
		return
	}

	used := map[string]bool{}
	mark := func(t model.Template) {
		for _, part := range strings.Split(string(t), "{map.")[1:] {
			name, _, _ := strings.Cut(part, "}")
			used[name] = true
		}
	}

	for _, r := range f.out {
		for _, t := range templatesOf(&r) {
			mark(t)
		}
	}

	for _, m := range slices.Backward(f.site.Maps) {
		if used[m.Name] {
			mark(m.Of + m.Default)
			for _, c := range m.Cases {
				mark(c.Value)
			}
		}
	}

	f.site.Maps = slices.DeleteFunc(f.site.Maps, func(m model.Map) bool { return !used[m.Name] })
}

// templatesOf returns the templates in a rule's conditions, headers, rewrite, redirect and answer.
func templatesOf(r *model.Rule) []model.Template {
	a := &r.Actions
	all := []model.Template{a.Rewrite}
	for _, c := range r.When {
		if c.On == model.Value {
			all = append(all, model.Template(c.Name))
		}
	}

	for _, e := range slices.Concat(a.RequestHeaders, a.ResponseHeaders) {
		all = append(all, e.Value)
	}

	if a.Redirect != nil {
		all = append(all, a.Redirect.To)
	}
	if a.Answer != nil && a.Answer.Expand {
		all = append(all, model.Template(a.Answer.Text))
	}

	return all
}
