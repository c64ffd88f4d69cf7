package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// setPool applies a line that belongs to the pool.
func (p *proxy) setPool(l *line) (err error) {
	switch l.word(0) {
	case "balance":
		return p.setBalance(l)
	case "retries":
		n, err := number(l.word(1), 0, 1000)
		p.pool.Retries = min(n, 10)
		return err
	case "retry-on":
		for _, word := range l.words[1:] {
			if status, err := number(word, 400, 599); err == nil {
				p.pool.RetryOn = append(p.pool.RetryOn, status)
			} else if !has("conn-failure empty-response", word) {
				return fmt.Errorf("the proxy can't retry on %q", word)
			}
		}
	case "cookie":
		if !slices.Contains(l.words, "insert") || !httpguts.ValidHeaderFieldName(l.word(1)) {
			return errors.New("the proxy keeps clients on a server only with a cookie of its own, as insert does")
		}
		for _, word := range l.words[2:] {
			if !has("insert indirect nocache httponly secure dynamic", word) {
				return fmt.Errorf("the proxy's cookie has nothing like %q", word)
			}
		}
		p.cookie = l
		if slices.Contains(l.words, "secure") {
			l.Note("the cookie is Secure only over HTTPS; its values differ, so each client is placed anew once")
		}
		l.Note("the cookie's values differ, so each client is placed anew once")
	case "dynamic-cookie-key":
	case "http-check":
		return p.check.read(l)
	default:
		return errUnknown
	}
	return nil
}

func (p *proxy) setBalance(l *line) error {
	name, argument, _ := strings.Cut(strings.TrimSuffix(l.word(1), ")"), "(")
	p.pool.Scheduler, p.pool.HashOn = model.ConsistentHash, proxyconf.NewPool("").HashOn
	switch {
	case has("roundrobin static-rr", l.word(1)) || l.word(1) == "":
		p.pool.Scheduler = model.RoundRobin
	case name == "leastconn":
		p.pool.Scheduler = model.LeastActive
	case name == "random":
		p.pool.Scheduler = model.Random
	case name == "source":
		p.pool.HashOn = model.HashKey{On: model.Source}
	case name == "uri" && has("_ _path-only", "_"+l.word(2)):
		p.pool.HashOn = model.HashKey{On: model.Path}
	case name == "uri" && l.word(2) == "whole":
		p.pool.HashOn = model.HashKey{On: model.Query}
	case name == "hdr" && httpguts.ValidHeaderFieldName(argument):
		p.pool.HashOn = model.HashKey{On: model.Header, Name: argument}
	default:
		p.pool.Scheduler = model.RoundRobin
		return errUnknown
	}
	return nil
}

// A server has the options of a server line. Those in transport belong to Drover's pool.
type server struct {
	model.Server
	transport
	check, cookie      bool
	checkTLS, disabled bool
	checkPort          int
	inter              time.Duration
	fall               int
}

type transport struct {
	tls, h2   bool
	verify    model.ServerTLS
	sendProxy int
}

// poolName returns the name of a backend's pool, or "" if it has no server. Servers without a port get clientPort.
func (im *importer) poolName(p *proxy, clientPort uint16) string {
	if !slices.ContainsFunc(p.serverAt, func(l *line) bool { return !strings.Contains(l.word(2), ":") }) {
		clientPort = 1
	}
	if name, ok := p.pools[clientPort]; ok {
		return name
	}
	pool, backups := p.pool, 0
	var first transport
	for i, l := range p.serverAt {
		s, err := im.readServer(l, p.servers[i], clientPort)
		switch {
		case err != nil:
		case pool.Servers != nil && s.transport != first:
			err = errors.New("the servers of a pool share their protocol and TLS settings")
		case slices.ContainsFunc(pool.Servers, func(have model.Server) bool { return have.Host == s.Host && have.Port == s.Port }):
			err = errors.New("the backend has this server twice: add up the weights")
		}
		if l.Translate(); err != nil {
			l.Refuse("%v", err)
			continue
		}
		if s.Backup {
			if backups++; backups > 1 && !p.allBackups {
				l.Refuse("Drover uses all backup servers at once, as option allbackups does")
			}
		}
		if p.cookie != nil && (s.cookie || slices.Contains(p.cookie.words, "dynamic")) {
			pool.Cookie = p.cookie.word(1)
		}
		if s.check && p.check.on && (s.h2 && !s.tls || s.sendProxy != 0) {
			l.Refuse("Drover's HTTP check speaks neither HTTP/2 nor the PROXY protocol, so it only connects")
		}
		if s.check {
			s.Checks = append(s.Checks, p.check.build(s))
		}
		first, pool.Servers = s.transport, append(pool.Servers, s.Server)
	}
	if pool.SendProxy = first.sendProxy; first.tls {
		pool.TLS = &first.verify
	}
	if first.h2 {
		pool.Protocol = model.HTTP2
	}
	if p.pools[clientPort] = ""; pool.Servers != nil {
		p.pools[clientPort] = im.AddPool(pool)
	}
	return p.pools[clientPort]
}

// splitAddress parses the address of a bind or server line, in which HAProxy expands variables.
func (im *importer) splitAddress(text string) (string, uint16, error) {
	text, err := im.env.expand(text)
	if err != nil {
		return "", 0, err
	}
	return convert.SplitAddress(strings.TrimPrefix(strings.TrimPrefix(text, "ipv4@"), "ipv6@"))
}

func (im *importer) readServer(l *line, options []string, clientPort uint16) (*server, error) {
	host, port, err := im.splitAddress(l.word(2))
	if err = cmp.Or(l.err, err); err != nil {
		return nil, err
	}
	if addr, err := netip.ParseAddr(host); host == "" || host == "*" || err == nil && addr.IsUnspecified() {
		return nil, errors.New("this is the address that the client connected to: write the server's own, such as 127.0.0.1")
	}
	if port == 0 && clientPort == 0 {
		return nil, errors.New("the frontend has several ports: give the server one")
	}
	s := &server{Server: proxyconf.NewServer(host, cmp.Or(port, clientPort)), inter: 2 * time.Second, fall: 3}
	s.verify.Insecure = im.noVerify
	for i := 0; i < len(options) && err == nil; i++ {
		if !s.setFlag(options[i]) {
			err = im.setServer(l, s, options[i], at(options, i+1))
			if i++; err == nil && i == len(options) {
				err = fmt.Errorf("expected a value after %s", options[i-1])
			}
		}
	}
	if s.disabled {
		s.Weight = 0
	}
	if !s.tls || s.verify.Insecure {
		s.verify.CAFile = ""
	} else if _, notAnAddress := netip.ParseAddr(host); s.verify.Name == "" && notAnAddress == nil && err == nil {
		l.Refuse("Drover also verifies the certificate's name: write it in tls { name }")
	} else if s.verify.Name == "" {
		l.Note("Drover also verifies that the certificate has the server's name")
	}
	return s, err
}

// setFlag applies an option without a value, and reports whether it is one.
func (s *server) setFlag(option string) bool {
	switch name, off := strings.CutPrefix(option, "no-"); name {
	case "check":
		s.check = !off
	case "backup":
		s.Backup = !off
	case "ssl":
		s.tls = !off
	case "send-proxy", "send-proxy-v2":
		if s.sendProxy = 1 + strings.Count(name, "v2"); off {
			s.sendProxy = 0
		}
	case "check-ssl":
		s.checkTLS = !off
		return !off
	case "disabled", "enabled":
		s.disabled = name == "disabled"
	default:
		return has("tfo no-sslv3 no-tlsv10 no-tlsv11 no-tls-tickets", option)
	}
	return true
}

func (im *importer) setServer(l *line, s *server, option, value string) (err error) {
	switch option {
	case "weight":
		s.Weight, err = number(value, 0, 256)
	case "maxconn":
		s.MaxConn, err = number(value, 0, 1_000_000)
	case "slowstart":
		s.SlowStart, err = duration(value)
	case "port":
		s.checkPort, err = number(value, 1, 65535)
	case "inter":
		s.inter, err = duration(value)
	case "fall":
		s.fall, err = number(value, 1, 1000)
	case "rise":
		_, err = number(value, 1, 1<<30)
		l.Note("a server returns after one good check")
	case "cookie":
		s.cookie = true
	case "verify":
		if s.verify.Insecure = value == "none"; !has("none required", value) {
			err = errors.New("expected verify none or required")
		}
	case "ca-file":
		if s.verify.CAFile = ""; value != "@system-ca" {
			s.verify.CAFile = im.path(im.caBase, value)
		}
	case "verifyhost":
		s.verify.Name = value
	case "sni":
		name, ok := strings.CutPrefix(strings.TrimSuffix(value, ")"), "str(")
		if s.verify.Name = name; !ok {
			err = errors.New("expected sni str(NAME)")
		}
	case "proto", "alpn":
		s.h2 = value == "h2"
	default:
		if !has("id resolvers resolve-prefer init-addr fastinter downinter minconn maxqueue pool-* ciphers ciphersuites", option) {
			err = fmt.Errorf("the proxy has nothing like %q", option)
		}
	}
	return err
}
