package haproxy

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A proxy is a frontend, backend or listen section, with its defaults.
type proxy struct {
	*section
	http, disabled bool
	closed         bool // a refused line may be a guard
	binds          []*line
	familyRules    []model.Rule // for the binds with v6only
	acls           map[string][]*line
	rules          [phases][]*line
	statsPath      *line
	fallback       *line            // default_backend
	options        map[string]*line // the options that are on
	compress       bool
	pages          map[int]model.ErrorPage // by status; the zero page stands for Drover's own
	maxConn        int
	timeouts

	pool     model.Pool
	fastCGI  *model.FastCGI
	servers  [][]string // the words of each server, after the words of default-server
	serverAt []*line
	template []string // the words of default-server
	check    check
	cookie   *line
	pools    map[poolUse]string
}

// The phases of a request, in HAProxy's order.
const (
	connecting = iota
	inspecting
	monitoring
	requesting
	rewriting
	redirecting
	switching
	responding
	phases
)

var phaseOf = map[string]int{
	"tcp-request":         connecting,
	"monitor-uri":         monitoring,
	"block":               requesting,
	"http-request":        requesting,
	"reqadd":              rewriting,
	"reqrep":              rewriting,
	"reqirep":             rewriting,
	"reqdel":              rewriting,
	"reqidel":             rewriting,
	"redirect":            redirecting,
	"use_backend":         switching,
	"http-response":       responding,
	"http-after-response": responding,
	"rspadd":              responding,
	"rspdel":              responding,
	"rspidel":             responding,
}

func (s *section) mode() string {
	if l := s.last("mode"); l != nil {
		return l.word(1)
	}
	return "tcp"
}

// speaksHTTP reports whether a section reads HTTP. A frontend in mode tcp does once it has chosen a
// backend in mode http.
func (im *importer) speaksHTTP(s *section) bool {
	l := s.last("default_backend")
	if l != nil && s.mode() == "tcp" && s.kind() != "backend" && s.last("use_backend server server-template") == nil {
		s = cmp.Or(im.find("backend listen", l.word(1)), s)
	}
	return s.mode() == "http"
}

func (im *importer) readProxy(s *section) *proxy {
	p := &proxy{
		section: s,
		http:    im.speaksHTTP(s),
		acls:    map[string][]*line{},
		options: map[string]*line{},
		pages:   map[int]model.ErrorPage{},
		pool:    proxyconf.NewPool(s.name()),
		pools:   map[poolUse]string{},
	}

	p.pool.At = s.head.At()
	p.pool.Retries = 3

	if address := s.head.word(2); address != "" && s.kind() != "backend" {
		p.binds = []*line{{Line: s.head.Line, words: []string{"bind", address}}}
	}

	for _, l := range s.all() {
		if !p.http && l.is(httpWords) && !l.unknown {
			l.Ignore(onlyHTTP)
		} else if l.needsNoTranslation() {
			continue
		} else if err := im.read(p, l); err != nil && l.is(harmless) && !l.is(guardingOptions) {
			l.Refuse("%v", err)
		} else if err != nil {
			l.Close("%v", input.Explain(err, strings.Join(l.words, " ")))
			p.closed = true
		}
	}

	return p
}

// harmless are the keywords that keep no request out. Any other line that is refused may be a guard.
const harmless = `timeout contimeout clitimeout srvtimeout retries retry-on balance cookie errorfile errorfiles errorloc* http-error compression
	http-check tcp-check stick appsession source email-alert unique-id-* external-check maxconn monitor option`

const guardingOptions = "option+http_proxy option+checkcache option+http-restrict-req-hdr-names"

// read applies one line to a proxy. Rules, binds and servers get their outcomes when they are used.
func (im *importer) read(p *proxy, l *line) (err error) {
	if phase, ok := phaseOf[l.word(0)]; ok && l.err == nil {
		if l.is("tcp-request+content") {
			phase = inspecting
		} else if phase == monitoring { // only the last one counts
			p.rules[phase] = nil
		}

		p.rules[phase] = append(p.rules[phase], l)
		return nil
	}

	switch l.word(0) {
	case "bind":
		p.binds = append(p.binds, l)

	case "server", "server-template":
		p.servers = append(p.servers, slices.Concat(p.template, l.serverOptions()))
		p.serverAt = append(p.serverAt, l)

	case "acl":
		p.acls[l.word(1)] = append(p.acls[l.word(1)], l)

	case "stats":
		if p.statsPath == nil || l.word(1) == "uri" {
			p.statsPath = l
		}

		l.Ignore(ownStats)
		if l.word(1) == "uri" {
			return l.err
		}

	case "log-format":
		l.Ignore(ownLog)

	default:
		err = cmp.Or(l.err, im.set(p, l))
		if err == nil {
			l.Translate()
		}
	}

	return err
}

func (im *importer) set(p *proxy, l *line) (err error) {
	switch l.word(0) {
	case "mode":
		if !has("http tcp", l.word(1)) {
			return errUnknown
		}
	case "disabled":
		p.disabled = true
	case "default_backend":
		p.fallback = l
	case "default-server":
		p.template = slices.Concat(p.template, l.words[1:])
	case "maxconn":
		l.Note("Drover has one limit for all sites: max_connections")
		p.maxConn, err = number(l.word(1), 0, maxConnections)
	case "timeout":
		return p.setTimeout(l, l.word(1), l.word(2))
	case "contimeout", "clitimeout", "srvtimeout":
		return p.setTimeout(l, map[byte]string{'o': "connect", 'l': "client", 'r': "server"}[l.word(0)[1]], l.word(1))
	case "compression":
		if l.word(1) == "algo" && slices.Contains(l.words, "gzip") {
			p.compress = true
		} else if l.word(1) != "offload" {
			return errors.New("the proxy compresses only responses, with gzip")
		}
	case "unique-id-header":
		l.Note(ownID)
		_, err = headerEdit(model.Add, l.word(1), "")
	case "errorfile", "errorfiles", "errorloc", "errorloc302", "errorloc303", "http-error":
		return im.setPage(p, l)
	case "use-fcgi-app":
		p.fastCGI, err = im.fastCGI(p, l)
	case "option", "no":
		return p.setOption(l)
	default:
		return p.setPool(l)
	}

	return err
}
