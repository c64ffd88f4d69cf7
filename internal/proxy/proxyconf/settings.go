package proxyconf

import (
	"errors"
	"fmt"
	"net/mail"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

func readSettings(f *file, l *line) error {
	if l.HasValue() || !l.Statement().HasBlock {
		return errors.New("expected only a block { ... } after it")
	}

	p := &f.Peers
	if keyword.ReadBlock(l, settingsTable, f.Config) && p.Listen.IsValid() != (len(p.Nodes) > 0) {
		return errors.New("peers: expected both listen and node")
	}

	return nil
}

var settingsTable = strict(slices.Concat(logRows, bufferRows, keyword.Table[model.Config]{
	networksRow("trusted_proxies", "Peers whose X-Forwarded-For, -Proto and -Host are believed. Default: none",
		func(c *model.Config) *[]netip.Prefix { return &c.TrustedProxies }),
	{
		Name:   "client_ip_header",
		Values: "NAME",
		Read:   readClientIPHeader,
		Help: "The header in which these proxies name the client, such as CF-Connecting-IP. Its last address counts. " +
			"Default: the last address in X-Forwarded-For that is no trusted proxy",
	},
	keyword.Of("cache_size", "SIZE", "Memory for all cached responses. Default: 64M", (*line).Size,
		func(c *model.Config) *int64 { return &c.CacheSize }),
	keyword.Number("max_connections", "NUMBER", "Client connections that may be open at once. At the limit, the address with the most idle ones loses them first", 1, 1<<24,
		func(c *model.Config) *int { return &c.MaxConnections }),
	keyword.Number("max_client_requests", "NUMBER", "Requests and WebSockets that one address or IPv6 /64 may have in progress; further ones get 429. "+
		"Keep it well below `max_connections`. Default: no limit", 1, 1<<24, func(c *model.Config) *int {
		return &c.MaxClientRequests
	}),
	keyword.Of("max_header", "SIZE", "The largest request line with its headers. Default: 32K", headerSize,
		func(c *model.Config) *int { return &c.MaxHeader }),
	keyword.Of("header_timeout", "TIME", "How long a client may take to send its headers. Default: 10s", timeout,
		func(c *model.Config) *time.Duration { return &c.HeaderTimeout }),
	keyword.Of("idle_timeout", "TIME", "How long a client's connection stays open between requests. Default: 75s", timeout,
		func(c *model.Config) *time.Duration { return &c.IdleTimeout }),
	keyword.Of("http_engine", "own|standard", "What reads the clients' requests. `standard` is Go's net/http, which takes two to three times the CPU time: try it if a client has trouble. Default: own",
		standardEngine, func(c *model.Config) *bool { return &c.StandardEngine }),
	keyword.Of("metrics", "HOST:PORT", "Serves the proxy's metrics for Prometheus", hostPort,
		func(c *model.Config) *string { return &c.Metrics }),
	keyword.Of("agent_check", "HOST:PORT", "Answers HAProxy's agent-check with the states of the servers", hostPort,
		func(c *model.Config) *string { return &c.AgentCheck }),
	keyword.Block("acme", "{ ... }", "Where `certificate auto` orders certificates", acmeTable,
		func(c *model.Config, l *line) (*model.ACME, error) { return &c.ACME, noValues(l) }, nil),
	keyword.Block("peers", "{ ... }", "The other nodes behind the same VIP, which share automatic certificates", peersTable,
		func(c *model.Config, l *line) (*model.Peers, error) { return &c.Peers, noValues(l) }, nil),
}))

var acmeTable = strict(keyword.Table[model.ACME]{
	keyword.Of("directory", "URL", "The authority's directory. Default: Let's Encrypt", directoryURL, func(a *model.ACME) *string {
		return &a.Directory
	}),
	keyword.Of("email", "ADDRESS", "The account's contact", mailAddress, func(a *model.ACME) *string {
		return &a.Email
	}),
	keyword.Path("ca_file", "Roots that verify the directory's certificate. Default: the system's", func(a *model.ACME) *string {
		return &a.CAFile
	}),
})

var peersTable = strict(keyword.Table[model.Peers]{
	{Name: "listen", Values: "ADDRESS:PORT", Help: "Where this node answers the others", Read: func(p *model.Peers, l *line) error {
		word, err := l.Text()
		if err == nil {
			p.Listen, err = addressPort(word)
		}
		return err
	}},
	{Name: "node", Values: "ADDRESS:PORT...", Help: "The nodes; the list may include this one", Repeats: true, Read: func(p *model.Peers, l *line) error {
		words, err := l.Texts()
		for i := 0; err == nil && i < len(words); i++ {
			var node netip.AddrPort
			node, err = addressPort(words[i])
			p.Nodes = append(p.Nodes, node)
		}

		return err
	}},
	keyword.Path("key_file", "The key that all nodes share, made by `drover proxy key`. Default: /etc/drover/proxy.key", func(p *model.Peers) *string {
		return &p.KeyFile
	}),
})

func noValues(l *line) error {
	if l.HasValue() {
		return errors.New("expected no value after it")
	}
	return nil
}

func standardEngine(l *line) (bool, error) {
	word, err := l.Text()
	if err == nil && word != "own" && word != "standard" {
		err = fmt.Errorf("%q: expected own or standard", word)
	}
	return word == "standard", err
}

func headerSize(l *line) (int, error) {
	n, err := l.Size()
	if err == nil && (n < 1<<10 || n > 1<<20) {
		err = errors.New("expected a size from 1K to 1M")
	}
	return int(n), err
}

// hostPort parses an address to listen on. It needs its host, so that no port opens to the world by default.
func hostPort(l *line) (string, error) {
	word, err := l.Text()
	if err != nil {
		return "", err
	}

	address, err := listenAddress(word)
	if err != nil || address == ":"+word {
		return "", fmt.Errorf("%q: expected HOST:PORT, such as 127.0.0.1:9180", word)
	}

	return address, nil
}

func addressPort(word string) (netip.AddrPort, error) {
	a, err := netip.ParseAddrPort(word)
	if err != nil {
		return a, fmt.Errorf("%q: expected ADDRESS:PORT or [IPV6]:PORT", word)
	}
	return a, nil
}

func directoryURL(l *line) (string, error) {
	word, err := l.Text()
	if u, bad := url.Parse(word); err == nil && (bad != nil || u.Scheme != "https" || u.Host == "") {
		err = fmt.Errorf("%q: expected a URL that begins with https://", word)
	}
	return word, err
}

func mailAddress(l *line) (string, error) {
	word, err := l.Text()
	if a, bad := mail.ParseAddress(word); err == nil && (bad != nil || a.Address != word) {
		err = fmt.Errorf("%q: expected a mail address", word)
	}
	return word, err
}

func readClientIPHeader(c *model.Config, l *line) (err error) {
	if c.ClientIPHeader, err = l.Text(); err != nil {
		return err
	}

	name := c.ClientIPHeader
	if token(name, "header") != nil || strings.ContainsAny(name, "$_") || strings.EqualFold(name, "Forwarded") {
		return fmt.Errorf("%q: expected the name of a header that holds a plain address, such as X-Real-IP", name)
	}

	l.Later(func() {
		if c.TrustedProxies == nil {
			l.Warn("it has no effect without trusted_proxies")
		}
	})

	return nil
}
