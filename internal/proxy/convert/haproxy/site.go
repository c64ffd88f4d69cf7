package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A frontend is a site while it is built.
type frontend struct {
	site  model.Site
	own   *proxy // its section
	port  uint16 // 0 if it has several
	steps map[*proxy][]step
	out   []model.Rule
	work  int // steps that were followed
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

func (im *importer) addSite(p *proxy) {
	onlyStats := p.statsPath != nil && p.serverAt == nil && p.fallback == nil && p.rules[switching] == nil && p.rules[redirecting] == nil &&
		!slices.ContainsFunc(p.rules[requesting], func(l *line) bool { return has("redirect return", l.word(1)) })
	switch {
	case !p.http:
		return
	case p.disabled:
		p.settle("the section is disabled")
		return
	case onlyStats:
		p.settle(ownStats)
		return
	}
	f := &frontend{own: p, site: model.Site{At: p.head.At(), Hosts: []string{"*"}}, steps: map[*proxy][]step{}}
	s := scope{im, p, f, false}
	for _, l := range p.binds {
		if err := s.bind(l); err != nil {
			l.Refuse("%v; Drover does not listen there", err)
		}
		l.Translate()
	}
	if p.head.Translate(); p.binds == nil {
		p.head.Refuse("expected a bind line")
	}
	if s.follow(s.proxySteps(), model.Rule{At: p.head.At()}); f.work > maxWork || len(f.out) > convert.MaxRules {
		p.head.Close("%v", errTooMany)
		f.out = []model.Rule{convert.Forbidden(p.head.At(), nil)}
	}
	if im.SetRules(&f.site, f.out); f.site.Listen != nil {
		im.Config.Sites, im.served = append(im.Config.Sites, f.site), append(im.served, p)
	}
}

// limitClients sets what HAProxy has for each frontend and Drover once, so that no site gets less than it had.
func (im *importer) limitClients() {
	var header, idle time.Duration
	connections, limited := 0, true
	for _, p := range im.served {
		header, idle = max(header, p.headerTimeout), max(idle, cmp.Or(p.idleTimeout, p.clientTimeout))
		connections, limited = connections+p.maxConn, limited && p.maxConn > 0
	}
	c := im.Config
	c.HeaderTimeout, c.IdleTimeout = cmp.Or(header, c.HeaderTimeout), cmp.Or(idle, c.IdleTimeout)
	if limited {
		c.MaxConnections = cmp.Or(c.MaxConnections, min(connections, maxConnections))
	}
}

const maxConnections = 10_000_000

// bind adds the listeners of a bind line. It adds none if an option is refused, because that may be a guard.
func (s scope) bind(l *line) error {
	listener, certificates, err := s.bindOptions(l)
	if err = cmp.Or(l.err, err); err != nil {
		return err
	}
	for address := range strings.SplitSeq(l.word(1), ",") {
		host, port, err := s.splitAddress(address)
		if err != nil || port == 0 {
			return cmp.Or(err, fmt.Errorf("%q: expected [HOST]:PORT", address))
		}
		if listener.Address, err = convert.ListenAddress(host, port); err != nil {
			return err
		}
		if both := fmt.Sprint(":", port); host == "::" || strings.HasPrefix(listener.Address, "0.0.0.0:") && s.bindsPort(both, "::", "[::]") {
			listener.Address = both
			if slices.Contains(l.words, "v6only") && !s.bindsPort(both, "", "*", "0.0.0.0") {
				l.Note(convert.BothFamilies)
			}
		}
		same := func(have model.Listener) bool { return have.Address == listener.Address }
		if slices.ContainsFunc(s.site.Listen, same) {
			continue
		}
		if slices.ContainsFunc(s.Config.Sites, func(site model.Site) bool { return slices.ContainsFunc(site.Listen, same) }) {
			return errors.New("another frontend has this address")
		}
		if err := s.Claim(listener); err != nil {
			return err
		}
		if s.site.Listen != nil && s.port != port {
			port = 0
		}
		s.port, s.site.Listen = port, append(s.site.Listen, listener)
	}
	for _, c := range certificates {
		if !slices.Contains(s.site.Certificates, c) {
			s.site.Certificates = append(s.site.Certificates, c)
		}
	}
	return nil
}

// bindsPort reports whether the frontend binds a port, given as ":80", on one of these hosts.
func (s scope) bindsPort(port string, hosts ...string) bool {
	return slices.ContainsFunc(s.binds, func(l *line) bool {
		return slices.ContainsFunc(hosts, func(host string) bool { return slices.Contains(strings.Split(l.word(1), ","), host+port) })
	})
}

func (s scope) bindOptions(l *line) (listener model.Listener, certificates []model.Certificate, err error) {
	for i := 2; i < len(l.words) && err == nil; i++ {
		switch option := l.word(i); {
		case option == "ssl":
			listener.TLS = true
		case option == "accept-proxy":
			listener.AcceptProxy = convert.Everyone
		case option == "crt" || option == "crt-list":
			i++
			var more []model.Certificate
			more, err = s.certificates(s.path(s.crtBase, l.word(i)), option == "crt-list")
			certificates = append(certificates, more...)
		case has("alpn npn name id backlog maxconn ciphers ciphersuites curves ssl-min-ver process thread", option) || option == "verify" && l.word(i+1) == "none":
			i++
		case !has("v4v6 v6only tfo defer-accept no-sslv3 no-tlsv10 no-tlsv11 no-tls-tickets prefer-client-ciphers", option):
			err = fmt.Errorf("the proxy has nothing like %q", option)
		}
	}
	if listener.TLS && (s.tlsGuard != nil || onlyTLS13(l.words)) {
		err = errors.New("the proxy always accepts TLS 1.2")
	} else if listener.TLS && certificates == nil {
		err = cmp.Or(err, errors.New("expected crt after ssl"))
	} else if !listener.TLS {
		certificates = nil
	}
	return listener, certificates, err
}

// certificates returns the certificates of a file, a folder or a list.
func (im *importer) certificates(name string, isList bool) (list []model.Certificate, err error) {
	files := []string{name}
	if info, _ := os.Stat(name); isList {
		files, err = readList(name)
	} else if info != nil && info.IsDir() {
		files, _ = filepath.Glob(filepath.Join(name, "[^.]*"))
	} else if info == nil && filepath.Ext(name) == "" {
		return nil, fmt.Errorf("%s may be a folder of certificates, but can't be read", name)
	}
	for _, file := range files {
		if isList && file[0] == '#' {
			continue
		} else if isList && strings.Contains(file, "[") {
			return nil, fmt.Errorf("%s has options for a certificate", name)
		} else if isList {
			file = im.path(im.crtBase, strings.Fields(file)[0])
		}
		c := model.Certificate{File: file}
		if _, err := os.Stat(file + ".key"); err == nil {
			c.KeyFile = file + ".key"
		}
		if !has(".key .ocsp .issuer .sctl", filepath.Ext(file)) {
			list = append(list, c)
		}
	}
	return list, err
}
