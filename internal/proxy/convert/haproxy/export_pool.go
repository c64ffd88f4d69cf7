package haproxy

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

func (e *exporter) backend(p *model.Pool) {
	if p.Protocol == model.FCGI {
		e.lacks(p.At, "protocol", "add an fcgi-app, and a backend that uses it")
		return
	}

	e.section("backend %s", p.Name)
	e.balance(p)
	e.line("timeout connect %s", milliseconds(p.ConnectTimeout))
	e.line("timeout queue %s", milliseconds(p.QueueTimeout))
	e.line("retries %d", p.Retries)
	e.retryOn(p)

	if p.Cookie != "" {
		e.line("cookie %s insert indirect nocache httponly", quote(p.Cookie))
		e.line(`http-after-response replace-header Set-Cookie %s '\1; Secure' if { var(txn.scheme) -m str https }`,
			quote("^("+regexp.QuoteMeta(p.Cookie)+"=.*)"))
	}

	if p.SorryPage != "" {
		e.line("http-error status 503%s hdr Retry-After 5", content(&model.Answer{File: p.SorryPage}))
	}
	if p.Quorum > 1 || p.Hysteresis > 0 {
		e.lacks(p.At, "quorum", "HAProxy uses a backend while it has one server")
	}
	if p.Passive != nil {
		e.lacks(p.At, "passive_check", "HAProxy counts other failures, and takes the last server out too: see its observe")
	}
	if p.Reuse.Off {
		e.line("option http-server-close")
	}
	if p.Reuse.PerClient {
		e.line("http-reuse never")
	}
	if p.RetryServer == model.SameServer {
		e.line("no option redispatch")
	}
	if p.Discover != nil {
		e.lacks(p.Discover.Settings.At, "discover", "add the servers with server-template, or by HAProxy's API")
	}

	e.settingsOfRules(p)
	shared := e.httpCheck(p)

	backups := false
	heaviest := 256
	for _, s := range p.Servers {
		backups = backups || s.Backup
		heaviest = max(heaviest, s.Weight)
	}

	if backups && !p.OneBackup {
		e.line("option allbackups")
	}

	for _, s := range p.Servers {
		s.Weight = (s.Weight*256 + heaviest - 1) / heaviest // HAProxy's weights end at 256
		e.server(p, &s, shared, true)
	}

	if p.Sorry != nil && backups {
		e.lacks(p.At, "sorry_server", "HAProxy has only one level of backup servers")
	} else if p.Sorry != nil {
		e.server(p, &model.Server{Host: p.Sorry.Host, Port: p.Sorry.Port, Socket: p.Sorry.Socket, Weight: 1, Backup: true}, nil, false)
	}
}

func (e *exporter) balance(p *model.Pool) {
	if p.Scheduler != model.ConsistentHash {
		e.line("balance %s", cmp.Or(map[model.Scheduler]string{model.Random: "random(1)", model.LeastActive: "leastconn", model.First: "first"}[p.Scheduler], "roundrobin"))
		return
	}

	if p.HashOn.On == model.Value {
		e.lacks(p.At, "hash_on", "the result hashes the client's address; write balance hash with an expression")
	}

	e.line("balance %s", cmp.Or(map[model.Property]string{
		model.Path:   "uri path-only",
		model.Query:  "uri path-only whole",
		model.Header: quote("hdr(" + p.HashOn.Name + ")"),
		model.Cookie: "hash " + quote("req.cook("+p.HashOn.Name+")"),
	}[p.HashOn.On], "source"))

	e.line("hash-type consistent")
}

func (e *exporter) retryOn(p *model.Pool) {
	words := ""
	when := p.RetryWhen
	if when == nil {
		when = []model.Failure{model.FailedConnect, model.FailedBroken, model.FailedTimeout}
	}

	for _, word := range slices.Sorted(maps.Keys(failures)) {
		if slices.Contains(when, failures[word]) {
			words += " " + word
		}
	}

	for _, status := range p.RetryOn {
		if slices.Contains([]int{401, 403, 404, 408, 425, 500, 501, 502, 503, 504}, status) {
			words += fmt.Sprint(" ", status)
		} else {
			e.lacks(p.At, "retry_on", fmt.Sprintf("HAProxy can't retry on %d", status))
		}
	}

	e.line("retry-on%s", cmp.Or(words, " none"))
	if p.RetryMethods == model.Idempotent {
		e.line("http-request disable-l7-retry if { method POST PATCH LOCK }")
	} else if p.RetryMethods != model.AllMethods {
		e.line("http-request disable-l7-retry unless METH_GET")
	}
}

// settingsOfRules adds what Drover sets in a rule and HAProxy in a backend.
func (e *exporter) settingsOfRules(p *model.Pool) {
	var compressed []*block
	all := true
	for _, b := range e.poolBlocks[p.Name] {
		if t := cmp.Or(b.Actions.Transfer.ServerRead, b.Actions.Timeout); t != 0 {
			e.line("http-request set-timeout server %s if %s", milliseconds(t), b.chosen())
		}

		if t := b.Actions.Transfer.Tunnel; t != 0 {
			e.line("http-request set-timeout tunnel %s if %s", milliseconds(t), b.chosen())
		}

		if c := b.Actions.Compress; c != nil && *c {
			compressed = append(compressed, b)
		} else {
			all = false
		}
	}

	if all && compressed != nil {
		e.line("compression algo gzip")
		e.line("compression type text/html text/plain text/css text/xml text/javascript application/javascript application/json application/xml image/svg+xml")
	} else if compressed != nil {
		e.lacks(compressed[0].At, "compress", "HAProxy compresses all responses of a backend or none")
	}
}

// httpCheck adds the first HTTP check of a pool, and returns it. All servers of a backend share it.
func (e *exporter) httpCheck(p *model.Pool) *checker.HTTP {
	for _, s := range p.Servers {
		if len(s.Checks) == 0 || s.Checks[0].HTTP == nil {
			continue
		}

		h := s.Checks[0].HTTP
		e.line("option httpchk")
		e.line("timeout check %s", milliseconds(s.Checks[0].Timeout))

		for i, u := range h.URLs {
			if i > 0 {
				e.line("http-check connect default")
			}

			headers := ""
			if name := cmp.Or(u.VirtualHost, h.VirtualHost); name != "" {
				headers = " hdr Host " + quote(strings.ReplaceAll(name, "%", "%%"))
			}

			request := cmp.Or(h.Request, &checker.Request{Method: "GET"})
			for _, header := range request.Headers {
				name, value, _ := strings.Cut(header, ":")
				headers += " hdr " + quote(name) + " " + quote(strings.ReplaceAll(strings.TrimSpace(value), "%", "%%"))
			}

			e.line("http-check send meth %s uri %s%s", quote(request.Method), quote(u.Path), headers)

			var statuses []string
			for _, r := range u.Status {
				statuses = append(statuses, fmt.Sprintf("%d-%d", r.From, r.To))
			}

			e.line("http-check expect status %s", cmp.Or(strings.Join(statuses, ","), "200-299"))

			if r := u.Regex; u.Digest != "" || r != nil && r.MinOffset+r.MaxOffset > 0 {
				e.lacks(s.At, "url", "HAProxy's check has neither digests nor offsets")
			} else if r != nil && r.Not {
				e.line("http-check expect ! rstring %s", quote("(?"+r.Flags+":"+r.Pattern+")"))
			} else if r != nil {
				e.line("http-check expect rstring %s", quote("(?"+r.Flags+":"+r.Pattern+")"))
			}
		}

		return h
	}

	return nil
}

func (e *exporter) server(p *model.Pool, s *model.Server, shared *checker.HTTP, member bool) {
	address := s.Address()
	name := fmt.Sprintf("%s:%d", strings.ReplaceAll(s.Host, "%", "-"), s.Port)
	words := []string{"server", name, address}
	if s.Socket != "" {
		words = []string{"server", "unix:" + cookieValue("", s.Socket), quote(s.Socket)}
	}

	add := func(condition bool, format string, args ...any) {
		if condition {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}

	_, notAnAddress := netip.ParseAddr(s.Host)
	named := notAnAddress != nil && s.Socket == ""
	e.resolves = e.resolves || named
	add(named, "resolvers system init-addr libc,none")
	add(p.Reuse.MaxIdle > 0, "pool-max-conn %d", p.Reuse.MaxIdle)
	add(p.Reuse.IdleTimeout > 0, "pool-purge-delay %s", milliseconds(p.Reuse.IdleTimeout))
	add(p.Reuse.MaxRequests > 0, "max-reuse %d", p.Reuse.MaxRequests-1)
	add(p.CloseWhenDown, "on-marked-down shutdown-sessions")
	add(s.Weight != 1, "weight %d", s.Weight)
	add(s.MaxConn > 0, "maxconn %d", s.MaxConn)
	add(s.Backup, "backup")
	add(s.SlowStart > 0, "slowstart %s", milliseconds(s.SlowStart))
	add(p.Cookie != "" && member, "cookie %s", cookieValue(p.Name, address))
	add(p.SendProxy == 1, "send-proxy")
	add(p.SendProxy == 2, "send-proxy-v2")
	add(p.Protocol == model.HTTP2 && p.TLS == nil, "proto h2")

	if t := p.TLS; t != nil {
		name := strings.TrimPrefix(t.Name, model.AnyName)
		add(t.Insecure, "ssl verify none")
		add(!t.Insecure, "ssl verify required ca-file %s", quote(cmp.Or(t.CAFile, "@system-ca")))
		add(!t.Insecure && t.Name != model.AnyName, "verifyhost %s", quote(cmp.Or(name, s.Host)))
		add(name != "" || named, "sni %s", quote("str("+cmp.Or(name, s.Host)+")"))
		add(p.Protocol == model.HTTP2, "alpn h2")
	}

	agent := e.AgentCheck != "" && member
	if agent {
		host, port, _ := net.SplitHostPort(e.AgentCheck)
		add(true, "agent-check agent-addr %s agent-port %s agent-inter 2s agent-send %s",
			cmp.Or(host, "127.0.0.1"), port, quote(p.Name+" "+address+"\n"))
	}

	if len(s.Checks) > 0 {
		c := s.Checks[0]
		bothTCP := c.Kind == checker.KindTCP && shared == nil
		sameHTTP := c.HTTP != nil && reflect.DeepEqual(c.HTTP, shared)
		same := bothTCP || sameHTTP
		if (!same || len(s.Checks) > 1) && !agent {
			e.lacks(s.At, string(c.Kind), "HAProxy has one TCP or HTTP check for a backend: set agent_check, and it asks Drover")
		}

		add(same, "check inter %s fall %d rise 1", milliseconds(c.Delay), c.Retry+1)
		add(same && c.ProxyHeader, "check-send-proxy")
		add(same && c.Addr.Port() != s.Port, "port %d", c.Addr.Port())
		add(same && c.Addr.Addr().IsValid() && c.Addr.Addr().String() != s.Host, "addr %s", c.Addr.Addr())
		add(same && c.Kind == checker.KindSSL && p.TLS == nil, "check-ssl verify none")
		add(same && c.Kind == checker.KindSSL && p.TLS != nil, "check-ssl")
		add(same && c.Kind == checker.KindHTTP && p.TLS != nil, "no-check-ssl")
	}

	e.line("%s", strings.Join(words, " "))
}

// cookieValue names a server without showing its address.
func cookieValue(pool, address string) string {
	sum := sha256.Sum256([]byte(pool + " " + address))
	return hex.EncodeToString(sum[:8])
}
