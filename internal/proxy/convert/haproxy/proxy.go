package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A proxy is a frontend, backend or listen section, with its defaults.
type proxy struct {
	*section
	http, disabled bool
	closed         bool // a refused line may be a guard
	binds          []*line
	acls           map[string][]*line
	rules          [phases][]*line
	statsPath      *line
	fallback       *line // default_backend
	clientHeader   string
	compress       bool
	timeout        time.Duration

	maxConn                                   int
	headerTimeout, idleTimeout, clientTimeout time.Duration

	pool       model.Pool
	servers    [][]string // the words of each server, after those of default-server
	serverAt   []*line
	template   []string
	check      httpCheck
	cookie     *line
	allBackups bool
	pools      map[uint16]string // by the port that servers without one get
}

// The phases of a request, in HAProxy's order.
const (
	connecting = iota
	monitoring
	requesting
	rewriting
	redirecting
	switching
	responding
	phases
)

var phaseOf = map[string]int{
	"tcp-request": connecting, "monitor-uri": monitoring, "block": requesting, "http-request": requesting,
	"reqadd": rewriting, "reqrep": rewriting, "reqirep": rewriting, "reqdel": rewriting, "reqidel": rewriting,
	"redirect": redirecting, "use_backend": switching,
	"http-response": responding, "http-after-response": responding, "rspadd": responding, "rspdel": responding, "rspidel": responding,
}

func readProxy(s *section) *proxy {
	p := &proxy{section: s, acls: map[string][]*line{}, pool: proxyconf.NewPool(s.name()), pools: map[uint16]string{}}
	p.pool.At = s.head.At()
	for _, l := range s.all() {
		if l.word(0) == "mode" {
			p.http = l.word(1) == "http"
		}
	}
	if !p.http {
		for _, l := range append([]*line{s.head}, s.lines...) {
			l.Refuse("mode tcp is layer 4: write a virtual_server for it")
		}
		p.closed = true
		return p
	}
	if address := s.head.word(2); address != "" && s.kind() != "backend" {
		p.binds = []*line{{Line: s.head.Line, words: []string{"bind", address}}}
	}
	for _, l := range s.all() {
		if reason := ignored(l); reason != "" && !l.unknown {
			l.Ignore(reason)
		} else if l.Keyword == "option persist" && !slices.ContainsFunc(s.all(), func(l *line) bool { return has("cookie stick", l.word(0)) }) {
			l.Ignore("it has no effect without a cookie")
		} else if err := p.read(l); err != nil && (has(harmless, l.word(0)) || l.word(0) == "option" && !has(guardingOptions, l.word(1))) {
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
	http-check tcp-check stick appsession server-template source email-alert unique-id-* external-check maxconn`

const guardingOptions = "http_proxy checkcache http-restrict-req-hdr-names"

func ignored(l *line) string {
	word, second := l.word(0), l.word(1)
	if word == "no" {
		word, second = second, l.word(2)
	}
	switch {
	case has("log log-* error-log-format capture declare", word), word == "http-request" && has("capture set-log-level", second),
		word == "option" && has("httplog httpslog tcplog dontlog* log*", second):
		return ownLog
	case has("id description fullconn backlog http-reuse hash-type bind-process load-server-state-from-file enabled", word),
		word == "filter" && second == "compression",
		word == "timeout" && has("tunnel client-fin server-fin tarpit", second),
		word == "option" && has(`http-server-close httpclose forceclose http-keep-alive http-pretend-keepalive tcpka clitcpka srvtcpka splice-*
			tcp-smart-* abortonclose contstats nolinger http-buffer-request http-use-htx http-no-delay prefer-last-server socket-stats`, second):
		return tuning
	case word == "option" && second == "redispatch":
		return "Drover always retries on another server"
	case word == "stick-table":
		return "a table counts only where it is used"
	case word == "compression" && has("type offload minsize-*", second):
		return "Drover decides which text responses are worth compressing"
	case word == "errorfile" && isStockPage(l.word(2)):
		return "Drover has its own wording for HAProxy's standard error pages"
	}
	return ""
}

var (
	stockName = lazy.Compile(`^(/usr/local)?/etc/haproxy/errors/\d{3}\.http$`)
	stockBody = lazy.Compile(`\n<html><body><h1>\d{3} [\w -]+</h1>\s+[\w ,.'-]+\s+</body></html>\s*$`)
)

// isStockPage reports whether a file is an error page of HAProxy's packages. Its name decides if it can't be read.
func isStockPage(file string) bool {
	if !stockName.MatchString(file) {
		return false
	}
	text, err := input.ReadText(file, convert.MaxInput)
	return err != nil || stockBody.MatchString(text)
}

// read applies one line to a proxy. Rules, binds and servers get their outcomes when they are used.
func (p *proxy) read(l *line) (err error) {
	if phase, ok := phaseOf[l.word(0)]; ok && l.err == nil {
		if phase == monitoring { // only the last one counts
			p.rules[phase] = nil
		}
		p.rules[phase] = append(p.rules[phase], l)
		return nil
	}
	switch l.word(0) {
	case "bind":
		p.binds = append(p.binds, l)
		return nil
	case "server":
		p.servers, p.serverAt = append(p.servers, slices.Concat(p.template, l.words[min(3, len(l.words)):])), append(p.serverAt, l)
		return nil
	case "acl":
		p.acls[l.word(1)] = append(p.acls[l.word(1)], l)
		return nil
	case "stats":
		if p.statsPath == nil || l.word(1) == "uri" {
			p.statsPath = l
		}
		if l.Ignore(ownStats); l.word(1) == "uri" {
			return l.err
		}
		return nil
	}
	if err = cmp.Or(l.err, p.set(l)); err == nil {
		l.Translate()
	}
	return err
}

func (p *proxy) set(l *line) (err error) {
	switch l.word(0) {
	case "mode":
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
		return p.setTimeout(l.word(1), l.word(2))
	case "contimeout", "clitimeout", "srvtimeout":
		return p.setTimeout(map[byte]string{'o': "connect", 'l': "client", 'r': "server"}[l.word(0)[1]], l.word(1))
	case "compression":
		if p.compress = l.word(1) == "algo" && slices.Contains(l.words, "gzip"); !p.compress {
			return errors.New("the proxy compresses only responses, with gzip")
		}
	case "errorfile":
		return errors.New("save the body without its headers, and name it in an error_page")
	case "option", "no":
		return p.setOption(l)
	default:
		return p.setPool(l)
	}
	return err
}

func (p *proxy) setTimeout(name, value string) error {
	t, err := duration(value)
	if err != nil || t == 0 {
		return cmp.Or(err, errors.New("the proxy has no unlimited timeouts"))
	}
	switch name {
	case "connect":
		p.pool.ConnectTimeout = t
	case "server":
		p.timeout = t
	case "queue":
		p.pool.QueueTimeout = t
	case "check":
		p.check.timeout = t
	case "http-request":
		p.headerTimeout = t
	case "client":
		p.clientTimeout = t
	case "http-keep-alive":
		p.idleTimeout = t
	default:
		return fmt.Errorf("the proxy has no timeout like %q", name)
	}
	return nil
}

func (p *proxy) setOption(l *line) error {
	switch words := strings.Join(l.words, " "); {
	case words == "no option httpchk" || words == "option tcp-check":
		p.check.on = false
	case words == "no option forwardfor":
		p.clientHeader = ""
	case l.word(0) == "no":
		return errUnknown
	case l.word(1) == "forwardfor":
		if p.clientHeader = ""; slices.Contains(l.words, "header") {
			p.clientHeader = l.word(slices.Index(l.words, "header") + 1)
		}
	case l.word(1) == "allbackups":
		p.allBackups = true
	case l.word(1) == "httpchk":
		return p.check.readOption(l)
	default:
		return errUnknown
	}
	return nil
}
