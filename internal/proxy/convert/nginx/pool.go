package nginx

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// longestConnect is the largest connect_timeout.
const longestConnect = 4294 * time.Second

// A poolKey has what nginx sets in a location and Drover in a pool. Locations with equal keys share a pool.
type poolKey struct {
	target    string
	protocol  model.Protocol
	tls       bool
	serverTLS model.ServerTLS
	sni       bool
	connect   time.Duration
	next      string // the words of proxy_next_upstream
	tries     int
	reuse     bool // the location lets the server keep a connection open
	stream    bool
	sendProxy int
	hash      model.Template
}

var protocolOf = map[string]model.Protocol{"proxy": model.HTTP1, "grpc": model.HTTP2, "fastcgi": model.FCGI}

// poolKey returns the key for a server that a module talks to: proxy, grpc or fastcgi.
func (im *importer) poolKey(s *settings, module, target string, tls bool) poolKey {
	k := poolKey{
		target:   target,
		protocol: protocolOf[module],
		tls:      tls,
		next:     "error timeout",
		reuse:    s.keepsConnections(module),
	}

	k.connect = s.use(module + "_connect_timeout").time()
	if k.connect > longestConnect {
		k.connect = longestConnect
		s.use(module + "_connect_timeout").Note("Drover waits 4294 s at most")
	}

	if d := s.use(module + "_next_upstream"); d != nil {
		k.next = strings.Join(d.args, " ")
	}

	k.tries, _ = number(s.use(module+"_next_upstream_tries").arg(0), 0, 100)
	if d := s.use(module + "_next_upstream_timeout"); d.time() > 0 {
		d.Note("Drover bounds the number of attempts, not their time")
	}

	if !tls {
		return k
	}

	k.sni = s.on(module + "_ssl_server_name")
	k.serverTLS.Insecure = !s.on(module + "_ssl_verify")

	if d := s.use(module + "_ssl_name"); d != nil && d.arg(0) != "$proxy_host" {
		k.serverTLS.Name = d.arg(0)
		if strings.Contains(d.arg(0), "$") {
			k.serverTLS.Name = ""
			d.Refuse("expected a name without variables")
		}
	}

	if d := s.use(module + "_ssl_trusted_certificate"); d != nil && !k.serverTLS.Insecure {
		k.serverTLS.CAFile = im.path(d.arg(0))
	}

	return k
}

// keepsConnections reports whether a location's requests ask the server to keep the connection open.
func (s *settings) keepsConnections(module string) bool {
	if module != "proxy" {
		return module == "grpc" || s.on("fastcgi_keep_conn")
	}

	version := s.use("proxy_http_version").arg(0)
	switch version {
	case "1.0":
		s.use("proxy_http_version").Note("Drover speaks HTTP/1.1")
	case "2":
		s.use("proxy_http_version").Refuse("the result speaks HTTP/1.1: give its pool protocol http2")
	}

	return slices.ContainsFunc(s.lists["proxy_set_header"], func(d *directive) bool {
		value := strings.ToLower(d.arg(1))
		keepsOpen := value == "keep-alive" || version == "1.1" && value != "close"
		return strings.EqualFold(d.arg(0), "Connection") && keepsOpen
	})
}

// pool returns the name of the pool for a key, and adds the pool at its first use.
func (im *importer) pool(k poolKey) (string, error) {
	u := im.upstreams[strings.ToLower(k.target)]
	k.reuse = k.reuse && u != nil && u.Reuse.MaxIdle > 0 && u.Reuse.IdleTimeout > 0

	if name, ok := im.pools[k]; ok {
		return name, nil
	}

	p := proxyconf.NewPool(k.target)
	name := k.target
	if u != nil {
		p = u.Pool
		if len(p.Servers) == 0 {
			return "", errors.New("the upstream has no server that Drover can use")
		}
	} else {
		s, err := newServer(k.target, k.defaultPort())
		if err != nil {
			return "", err
		}

		p.Servers = []model.Server{s}
		name = s.Host

		if s.Socket != "" {
			p.Name = strings.TrimSuffix(path.Base(s.Socket), ".sock")
		}
	}

	if k.hash != "" {
		p.HashOn = model.HashKey{On: model.Value, Name: string(k.hash)}
	} else if k.stream && u != nil && u.hash != nil {
		u.hash.Refuse("in a stream, expected $remote_addr")
	}

	if k.tls {
		p.TLS = new(k.serverTLS)
		if !p.TLS.Insecure || k.sni && u != nil {
			p.TLS.Name = cmp.Or(p.TLS.Name, name)
		}
	}

	if !k.reuse {
		p.Reuse = model.Reuse{Off: k.protocol != model.HTTP2 && !k.stream}
	}
	if k.protocol == model.HTTP2 {
		p.Reuse.MaxRequests = 0
	}

	p.Protocol = k.protocol
	p.SendProxy = k.sendProxy
	p.ConnectTimeout = cmp.Or(k.connect, p.ConnectTimeout)
	k.setRetries(&p)
	im.pools[k] = im.AddPool(p)

	return im.pools[k], nil
}

func (k poolKey) defaultPort() uint16 {
	switch {
	case k.protocol == model.FCGI || k.stream:
		return 0
	case k.tls:
		return 443
	}

	return 80
}

var failuresOf = map[string][]model.Failure{
	"error":          {model.FailedConnect, model.FailedBroken},
	"timeout":        {model.FailedConnect, model.FailedTimeout}, // a connect can time out too
	"invalid_header": {model.FailedMalformed},
}

// setRetries translates proxy_next_upstream. nginx tries each server once.
func (k poolKey) setRetries(p *model.Pool) {
	var counted []int
	for _, word := range slices.Compact(slices.Sorted(strings.FieldsSeq(k.next))) {
		for _, failure := range failuresOf[word] {
			if !slices.Contains(p.RetryWhen, failure) {
				p.RetryWhen = append(p.RetryWhen, failure)
			}
		}

		if status, err := number(strings.TrimPrefix(word, "http_"), 400, 599); err == nil {
			p.RetryOn = append(p.RetryOn, status)
			if status > 404 {
				counted = append(counted, status)
			}
		}
	}

	// nginx counts a status against a server only if it may then try another.
	if k.tries == 1 || strings.Contains(k.next, "off") {
		counted = nil
	}

	if p.Passive != nil {
		p.Passive = &model.Passive{Failures: p.Passive.Failures, Time: p.Passive.Time, Statuses: counted}
	}

	p.Retries = min(max(len(p.Servers)-1, 1), 100)
	if k.tries > 0 {
		p.Retries = min(p.Retries, k.tries-1)
	}

	switch {
	case strings.Contains(k.next, "off"):
		p.Retries = 0
		p.RetryWhen = nil
		p.RetryOn = nil

	case len(p.Servers) == 1 || k.stream:
		p.RetryWhen = nil
		p.RetryOn = nil

	default:
		p.NoRetryBudget = true
		p.RetryMethods = model.Idempotent
		if strings.Contains(k.next, "non_idempotent") {
			p.RetryMethods = model.AllMethods
		}
		if p.RetryWhen == nil {
			p.RetryWhen = []model.Failure{model.NoFailure}
		}
	}
}

// transfer returns how a module moves the bodies of a location.
func (s *settings) transfer(module string) model.Transfer {
	t := model.Transfer{
		ServerRead:  s.use(module + "_read_timeout").time(),
		ServerWrite: s.use(module + "_send_timeout").time(),
	}

	t.Tunnel = t.ServerRead
	if module != "proxy" {
		t.Tunnel = 0
	} else if d := s.use("proxy_request_buffering"); d.arg(0) != "off" {
		t.BufferRequests = new(true)
	} else if s.use("proxy_http_version").arg(0) != "1.1" {
		t.BufferRequests = new(true)
		d.Note("Drover buffers all bodies here, because a server of HTTP/1.0 can't take chunks")
	}

	if d := s.use("fastcgi_request_buffering"); module == "fastcgi" && d.arg(0) == "off" {
		d.Note("Drover buffers each body for FastCGI")
	}

	if s.use(module+"_buffering").arg(0) == "off" {
		t.BufferResponses = new(false)
	}

	t.ClientRead = s.use("client_body_timeout").time()
	t.ClientWrite = s.use("send_timeout").time()

	if s.takesUnderscores() {
		t.AllHeaders = new(true)
	}

	return t
}

// takesUnderscores reports whether nginx keeps request headers with underscores in their names.
func (s *settings) takesUnderscores() bool {
	return s.on("underscores_in_headers") || s.use("ignore_invalid_headers").arg(0) == "off"
}
