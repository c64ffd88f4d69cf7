package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// setPool applies a line that belongs to the pool.
func (p *proxy) setPool(l *line) (err error) {
	switch l.word(0) {
	case "balance":
		return p.setBalance(l)
	case "stick":
		if !has("on match store-request", l.word(1)) || l.word(2) != "src" || len(l.words) != 3 {
			return errors.New("the proxy keeps clients on a server by their address, or by a cookie of its own")
		}
		l.Note("Drover hashes the client's address, so a client returns to a server that has come back")
	case "retries":
		n, err := number(l.word(1), 0, 1<<30)
		p.pool.Retries = min(n, 100)
		if n > 0 && p.last("option+redispatch") == nil {
			l.Note("after a failed connect, Drover tries another server, as with option redispatch")
		}
		return err
	case "retry-on":
		return p.setRetries(l)
	case "http-reuse":
		p.pool.Reuse.PerClient = l.word(1) == "never"
	case "cookie":
		return p.setCookie(l)
	case "http-check", "tcp-check":
		return p.check.read(l)
	default:
		return errUnknown
	}

	return nil
}

func (p *proxy) setBalance(l *line) error {
	name, argument, _ := strings.Cut(strings.TrimSuffix(l.word(1), ")"), "(")
	p.pool.Scheduler = model.ConsistentHash
	p.pool.HashOn = proxyconf.NewPool("").HashOn

	lacksHTTP := !p.http && has("uri hdr url_param", name)
	switch {
	case has("roundrobin static-rr", l.word(1)) || l.word(1) == "" || lacksHTTP:
		p.pool.Scheduler = model.RoundRobin
	case name == "leastconn":
		p.pool.Scheduler = model.LeastActive
	case name == "first":
		p.pool.Scheduler = model.First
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

	if p.pool.Scheduler == model.ConsistentHash {
		l.Note("Drover has another hash function, so each key is placed anew once")
	}

	return nil
}

var failures = map[string]model.Failure{
	"conn-failure":     model.FailedConnect,
	"empty-response":   model.FailedBroken,
	"response-timeout": model.FailedTimeout,
	"junk-response":    model.FailedMalformed,
}

func (p *proxy) setRetries(l *line) error {
	words := strings.Replace(strings.Join(l.words[1:], " "), "all-retryable-errors",
		"conn-failure empty-response response-timeout junk-response 500 502 503 504", 1)
	p.pool.RetryWhen = nil
	p.pool.RetryOn = nil
	p.pool.RetryMethods = ""

	for _, word := range slices.Compact(slices.Sorted(strings.FieldsSeq(words))) {
		if status, err := number(word, 400, 599); err == nil {
			p.pool.RetryOn = append(p.pool.RetryOn, status)
		} else if failure, ok := failures[word]; ok {
			p.pool.RetryWhen = append(p.pool.RetryWhen, failure)
		} else if !has("none 0rtt-rejected", word) {
			return fmt.Errorf("the proxy can't retry on %q", word)
		}
	}

	if p.pool.RetryWhen == nil {
		p.pool.RetryWhen = []model.Failure{model.NoFailure}
	}
	if !has("conn-failure none", words) && p.last("http-request+disable-l7-retry") == nil {
		p.pool.RetryMethods = model.AllMethods
	}

	return nil
}

func (p *proxy) setCookie(l *line) error {
	if !httpguts.ValidHeaderFieldName(l.word(1)) {
		return fmt.Errorf("%q: expected the name of a cookie", l.word(1))
	}

	p.cookie = l
	l.Note("the cookie's values differ, so each client is placed anew once")

	if !slices.Contains(l.words, "insert") {
		l.Note("Drover leaves this cookie alone, and sets its own")
	}

	for i := 2; i < len(l.words); i++ {
		switch word := l.word(i); {
		case has("domain attr maxidle maxlife", word):
			i++
			fallthrough
		case has("postonly preserve secure", word):
			l.Note("the cookie has Drover's attributes and lifetime")
		case !has("insert prefix rewrite indirect nocache httponly dynamic", word):
			return fmt.Errorf("the proxy's cookie has nothing like %q", word)
		}
	}

	return nil
}

// A poolUse has what a pool takes from its frontend.
type poolUse struct {
	port   uint16 // for the servers that have none
	closes bool
}

func (p *proxy) needsPort() bool {
	return slices.ContainsFunc(p.serverAt, func(l *line) bool { return !strings.ContainsAny(l.serverAddress(), ":/") })
}

// poolName returns the name of the pool that the scope's backend is for its frontend, or "" if it has no server.
func (s scope) poolName() string {
	use := poolUse{1, s.closes() || s.own.closes()}
	if s.needsPort() {
		use.port = s.port
	}

	if _, ok := s.pools[use]; !ok {
		pool := s.newPool(use)
		s.pools[use] = ""
		if pool.Servers != nil {
			s.pools[use] = s.AddPool(pool)
		}
	}

	return s.pools[use]
}

func (s scope) newPool(use poolUse) model.Pool {
	pool := s.pool
	pool.ConnectTimeout = cmp.Or(s.connect, pool.ConnectTimeout)

	var first *server
	var earlier []server
	for i, l := range s.serverAt {
		sv, err := s.readServer(l, s.servers[i], use.port)
		if err == nil && first != nil && sv.transport != first.transport {
			err = errors.New("the servers of a pool share their protocol and TLS settings")
		}
		if err == nil && slices.ContainsFunc(earlier, sv.repeats) {
			l.Note("this backup is an active server too, and fails with it: Drover checks it once")
		} else if err == nil {
			earlier = append(earlier, *sv)
			first = cmp.Or(first, sv)
			err = s.addServer(&pool, l, sv)
		}

		l.Translate()
		if err != nil {
			l.Refuse("%v", err)
		}
	}

	if first == nil {
		return pool
	}

	pool.SendProxy = first.sendProxy
	if first.tls {
		pool.TLS = &first.verify
	}

	if l := s.last("stick"); l != nil && l.word(2) == "src" {
		pool.Scheduler = model.ConsistentHash
		pool.HashOn = model.HashKey{On: model.Source}
	}

	if !s.http {
		return pool
	}

	pool.Protocol = cmp.Or(first.protocol, pool.Protocol)
	if pool.RetryWhen == nil {
		pool.RetryWhen = []model.Failure{model.FailedConnect}
	}

	repeats := pool.RetryOn != nil ||
		slices.ContainsFunc(pool.RetryWhen, func(f model.Failure) bool { return f != model.FailedConnect && f != model.NoFailure })
	if repeats {
		pool.NoRetryBudget = true
		pool.RetryServer = model.SameServer
		if s.options["redispatch"] != nil {
			pool.RetryServer = model.AnyServer
		}
	}

	switch perClient := pool.Reuse.PerClient; {
	case pool.Protocol == model.HTTP2:
		pool.Reuse = model.Reuse{Off: perClient}
	case use.closes:
		pool.Reuse = model.Reuse{Off: true}
	case pool.Protocol == model.HTTP1:
		pool.Reuse = first.reuse
		pool.Reuse.PerClient = perClient
	}

	return pool
}

// repeats reports whether a server is a backup that never serves, because it is up only while an active one is.
func (s *server) repeats(other server) bool {
	return s.Backup && !other.Backup && other.Weight > 0 && other.observe == "" && s.Address() == other.Address() &&
		reflect.DeepEqual(s.probing, other.probing)
}

// addServer adds a server, and what its options say about the whole pool.
func (p *proxy) addServer(pool *model.Pool, l *line, s *server) (err error) {
	sameAddress := func(have model.Server) bool { return have.Address() == s.Address() }
	if i := slices.IndexFunc(pool.Servers, sameAddress); i >= 0 {
		twin := &pool.Servers[i]
		if twin.Backup != s.Backup || twin.MaxConn+s.MaxConn > 0 {
			return errors.New("the backend has this server twice: add up the weights")
		}
		twin.Weight += s.Weight
		return nil
	}

	if s.Backup &&
		p.options["allbackups"] == nil &&
		slices.ContainsFunc(pool.Servers, func(have model.Server) bool { return have.Backup }) {
		pool.OneBackup = true
	}

	pool.CloseWhenDown = pool.CloseWhenDown || s.closesWhenDown

	if c := p.cookie; c != nil && (s.cookie || slices.Contains(c.words, "dynamic")) {
		pool.Cookie = c.word(1)
		if !slices.Contains(c.words, "insert") {
			pool.Cookie += "-server"
		}
	}

	if s.MaxConn > 0 {
		pool.QueueTimeout = cmp.Or(p.queue, p.connect, pool.QueueTimeout)
	}

	if s.check {
		s.Checks, err = p.check.build(s)
		pool.Passive = cmp.Or(pool.Passive, s.passive(l, p.http))
	}

	// Where no client sticks to a server, one that drains is as good as down.
	if drains := p.check.drainsOn404; drains != nil && s.check && (pool.Cookie != "" || p.last("stick") != nil) {
		drains.Refuse("a server that answers 404 is down, also for the clients that stick to it: use drover drain")
	}

	pool.Servers = append(pool.Servers, s.Server)
	return err
}
