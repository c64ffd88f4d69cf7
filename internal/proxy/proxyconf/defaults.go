package proxyconf

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// NewConfig returns a configuration with the default settings, and no sites or pools.
func NewConfig() *model.Config {
	return &model.Config{
		CacheSize:     64 << 20,
		MaxHeader:     32 << 10,
		HeaderTimeout: 10 * time.Second,
		IdleTimeout:   75 * time.Second,
	}
}

// NewPool returns a pool with the default settings, and no servers.
func NewPool(name string) model.Pool {
	return model.Pool{
		Name:           name,
		Scheduler:      model.RoundRobin,
		Quorum:         1,
		Protocol:       model.HTTP1,
		ConnectTimeout: 5 * time.Second,
		Retries:        1,
		Queue:          1000,
		QueueTimeout:   10 * time.Second,
	}
}

// NewPassive returns a passive_check with the default settings.
func NewPassive() *model.Passive { return &model.Passive{Failures: 3, Time: 10 * time.Second} }

// NewServer returns a server with the default settings, and no checks.
func NewServer(host string, port uint16) model.Server {
	return model.Server{Host: host, Port: port, Weight: 1}
}

// NewCheck returns a server's TCP_CHECK, PING_CHECK, HTTP_GET or SSL_GET with the director's
// defaults. The last two request the path "/".
func NewCheck(kind checker.Kind, s model.Server) checker.Check {
	block := syntax.Statement{Words: []string{string(kind)}, HasBlock: true}
	if kind == checker.KindHTTP || kind == checker.KindSSL {
		block.Block = []syntax.Statement{{Words: []string{"url"}, HasBlock: true, Block: []syntax.Statement{{Words: []string{"path", "/"}}}}}
	}

	if checks, _ := config.ReadChecks(nil, []syntax.Statement{block}, checkAddress(&s)); len(checks) > 0 {
		_ = pointAtSocket(&checks[0], s.Socket) // Load refuses the PING_CHECK of a socket
		return checks[0]
	}

	return checker.Check{Kind: kind}
}

// checkAddress returns where a server is checked by default. For a DNS name, it has only the port.
func checkAddress(s *model.Server) netip.AddrPort {
	addr, _ := netip.ParseAddr(s.Host)
	return netip.AddrPortFrom(addr, s.Port)
}

// defaultListeners returns the listeners of a site that names none.
func defaultListeners(s *model.Site) []model.Listener {
	if len(s.Certificates) == 0 {
		return []model.Listener{{Address: ":80"}}
	}
	return []model.Listener{{Address: ":80"}, {Address: ":443", TLS: true}}
}
