package proxyconf

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// The keywords that the director's code reads.
var checkSettings, checkKinds = config.CheckKeywords()

// serverDefaults are the settings that a server takes from its pool, unless it has its own. nil means not set.
type serverDefaults struct {
	weight, maxConn *int
	slowStart       *time.Duration
	checks          []syntax.Statement // the lines for config.ReadChecks
}

// A server is a real_server block that is being read.
type server struct {
	model.Server
	serverDefaults
	checkSendProxy bool
	checkRequest   *checker.Request
}

// serverRows returns the keywords that both a pool and a server have.
func serverRows[T any](at func(*T) *serverDefaults) keyword.Table[T] {
	count := func(l *line) (*int, error) {
		n, err := l.Number(0, math.MaxInt32)
		return &n, err
	}

	duration := func(l *line) (*time.Duration, error) {
		d, err := l.Duration()
		return &d, err
	}

	table := keyword.Table[T]{
		keyword.Of("weight", "NUMBER", "A server's share of the requests. Default: 1", count, func(t *T) **int {
			return &at(t).weight
		}),
		keyword.Of("max_conn", "NUMBER", "Requests that a server gets at once. Default: 0, no limit", count, func(t *T) **int {
			return &at(t).maxConn
		}),
		keyword.Of("slow_start", "TIME", "The time in which a returning server reaches its full weight", duration,
			func(t *T) **time.Duration { return &at(t).slowStart }),
	}

	for _, name := range checkSettings {
		table = append(table, checkRow(name, "...", "For the checks, as in a virtual_server", at))
	}

	return table
}

func checkRow[T any](name, values, help string, at func(*T) *serverDefaults) keyword.Row[T] {
	return keyword.Row[T]{Name: name, Values: values, Help: help, Repeats: values != "...", Read: func(t *T, l *line) error {
		at(t).checks = append(at(t).checks, *l.Statement())
		return nil
	}}
}

var serverTable = func() keyword.Table[server] {
	at := func(s *server) *serverDefaults { return &s.serverDefaults }
	table := append(serverRows(at), keyword.Switch("backup", "Serves only while no other server can", func(s *server) *bool {
		return &s.Backup
	}),
		keyword.Switch("check_send_proxy", "Its checks, but TCP_CHECK, begin with a PROXY protocol header of version 2", func(s *server) *bool {
			return &s.checkSendProxy
		}),
		keyword.Of("check_request", "METHOD [HEADER...]", "Its HTTP checks send this method, and only these header lines and their `virtualhost`, as HAProxy does",
			checkRequest, func(s *server) **checker.Request { return &s.checkRequest }))

	for _, name := range checkKinds {
		table = append(table, checkRow(name, "{ ... }", "The director's [check](keywords.md#real_server)", at))
	}

	return strict(table)
}()

func checkRequest(l *line) (*checker.Request, error) {
	const usage = `a method, and optionally headers such as "Accept: text/plain"`
	words, err := values(l, 1, many, usage)
	if err != nil {
		return nil, err
	}

	r := &checker.Request{Method: words[0]}
	for _, header := range words[1:] {
		name, value, ok := strings.Cut(header, ":")
		if !ok || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return nil, errors.New("expected " + usage)
		}
		r.Headers = append(r.Headers, header)
	}

	return r, token(r.Method, "method")
}

func readServer(p *pool, l *line) error {
	found, err := serverOf(l)
	if err != nil {
		return err
	}

	if i := slices.IndexFunc(p.servers, func(s *server) bool { return s.Address() == found.Address() }); i >= 0 {
		return fmt.Errorf("it is already defined at %s", route.Place(p.servers[i].At, found.At))
	}

	s := &server{Server: found}
	p.servers = append(p.servers, s)
	keyword.ReadBlock(l, serverTable, s)

	return nil
}

// serverOf parses HOST PORT, HOST:PORT or unix:PATH.
func serverOf(l *line) (s model.Server, err error) {
	words := l.Statement().Values()
	if len(words) > 0 && isSocket(words[0]) {
		return socketServer(l)
	}

	if len(words) == 1 {
		if host, port, err := net.SplitHostPort(words[0]); err == nil {
			words = []string{host, port}
		}
	}

	if len(words) != 2 {
		return s, errors.New("expected an address or DNS name, and a port")
	}

	host := strings.ToLower(words[0])
	if a, err := netip.ParseAddr(strings.Trim(words[0], "[]")); err == nil {
		host = a.Unmap().String()
	} else if !isDNSName(host) {
		return s, fmt.Errorf("%q: expected an IP address or a DNS name", words[0])
	}

	port, err := number(words[1], 1, 65535, "a port")
	s = NewServer(host, uint16(port))
	s.At = l.Statement().At

	return s, err
}

// finishServers applies the pool's defaults, which may stand after a server, and builds the checks.
func (f *file) finishServers(p *pool) {
	for _, s := range p.servers {
		f.finishServer(p, s)
		p.Servers = append(p.Servers, s.Server)
	}

	if p.discover != nil {
		f.finishDiscover(p)
	}
}

func (f *file) finishServer(p *pool, s *server) {
	s.Weight = *cmp.Or(s.weight, p.weight, &s.Weight)
	s.MaxConn = *cmp.Or(s.maxConn, p.maxConn, &s.MaxConn)
	s.SlowStart = *cmp.Or(s.slowStart, p.slowStart, &s.SlowStart)

	var findings []syntax.Finding
	s.Checks, findings = config.ReadChecks(p.checks, s.checks, checkAddress(&s.Server))
	for i := range s.Checks {
		if err := aimCheck(&s.Checks[i], &s.Server, p.Protocol); err != nil {
			findings = append(findings, syntax.Finding{
				At:       s.At,
				Severity: syntax.Error,
				Keyword:  s.Checks[i].Keyword(),
				Reason:   err.Error(),
			})
		}

		s.Checks[i].ProxyHeader = s.checkSendProxy
		if web := s.Checks[i].HTTP; web != nil {
			web.Request = s.checkRequest
		}
	}

	for _, found := range findings {
		if isError(found) {
			found.Reason = withoutOutcome(found.Reason)
		}
		f.findings = append(f.findings, found)
	}
}
