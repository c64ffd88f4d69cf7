package discoverconf

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A Source is the registry that a discover block follows. At most one of its kinds is set. None
// means the cluster's agents.
type Source struct {
	Kind     string   // its keyword; empty for the agents
	Settings []string // its lines, for display: they have no secrets
	Broken   bool     // it has a mistake, so none of its kinds is set

	File       string // in Prometheus's format
	URL        *URLSource
	DNS        *DNSSource
	ZooKeeper  *ZooKeeperSource
	Kubernetes *KubernetesSource
	Consul     *ConsulSource
}

// A URLSource is a list in Prometheus's format on a web server.
type URLSource struct {
	URL      string
	Interval time.Duration
	HTTPClient
}

// finish records which address families the block's networks allow.
func (s *Source) finish(networks []netip.Prefix) {
	ipv4 := slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Addr().Is4() })
	ipv6 := slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Addr().Is6() })
	switch {
	case s.DNS != nil:
		s.DNS.finish(ipv4, ipv6)
	case s.Kubernetes != nil && !ipv6:
		s.Kubernetes.OtherFamily = "IPv6"
	case s.Kubernetes != nil && !ipv4:
		s.Kubernetes.OtherFamily = "IPv4"
	}
}

// A DNSSource is the records of one name.
type DNSSource struct {
	Name     string           // with a final dot
	Types    []string         // A, AAAA or both; or SRV
	Families []string         // A, AAAA or both: the records to query for the targets of SRV
	Servers  []netip.AddrPort // none means the name servers of /etc/resolv.conf
	Interval time.Duration    // the longest time between two queries; a lower TTL wins
}

// HTTPClient says how to verify a registry, and how to log in. The files are read when they are used.
type HTTPClient struct {
	CAFile            string // empty means the system's roots
	ServerName        string // to verify; empty means the URL's host
	CertFile, KeyFile string
	TokenFile         string // a bearer token
	User              string // with PasswordFile, for basic authentication
	PasswordFile      string
}

const (
	defaultURLInterval = 5 * time.Second
	defaultDNSInterval = 30 * time.Second
	leastInterval      = 100 * time.Millisecond
)

func sourceOf(b *builder) *Source { return &b.discover.Source }

var discoverSourceRows = slices.Concat(keyword.Table[builder]{
	parse.Row("file", "PATH: the source is a file in the format of Prometheus's file_sd, JSON or YAML",
		readSource(func(b *builder, s *syntax.Statement) {
			parse.Path(func(b *builder) *string { return &sourceOf(b).File })(b, s)
		})),
	parse.Row("url", "URL [{ ... }]: the source is a web server, as in Prometheus's http_sd",
		readSource((*builder).readURLSource)),
	parse.Row("dns", "NAME [{ ... }]: the source is the records of this name", readSource((*builder).readDNSSource)),
}, registryRows)

// readSource returns the read function of a source's keyword. After a mistake the source is not
// asked: without one of its settings, it may list the wrong servers.
func readSource(read func(*builder, *syntax.Statement)) func(*builder, *syntax.Statement) {
	return func(b *builder, s *syntax.Statement) {
		before := b.mistakes()

		if kind := sourceOf(b).Kind; kind != "" {
			b.Errorf(s, "the discover block has the source %s already: expected only one", kind)
		} else {
			sourceOf(b).Kind, sourceOf(b).Settings = s.Keyword(), maskedLines(s)
			read(b, s)
		}

		b.discover.broken = b.discover.broken || b.mistakes() > before
	}
}

// maskedLines returns a statement and the statements in its block as text, with URLs masked.
func maskedLines(s *syntax.Statement) []string {
	words := slices.Clone(s.Words)
	for i, word := range words {
		if strings.Contains(word, "://") {
			words[i] = config.MaskURL(word)
		}
	}

	lines := []string{strings.Join(words, " ")}
	for i := range s.Block {
		lines = append(lines, maskedLines(&s.Block[i])...)
	}

	return lines
}

// storeWord returns a read function for a keyword with exactly one value.
func storeWord(at func(*builder) *string) func(*builder, *syntax.Statement) {
	return func(b *builder, s *syntax.Statement) {
		if len(s.Values()) != 1 || s.Words[1] == "" {
			b.Errorf(s, "expected one value")
			return
		}
		*at(b) = s.Words[1]
	}
}

func storeURL(at func(*builder) *string) func(*builder, *syntax.Statement) {
	return func(b *builder, s *syntax.Statement) {
		u, err := url.Parse(strings.Join(s.Values(), " "))
		isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
		switch {
		case len(s.Values()) != 1 || !isHTTP || u.Hostname() == "":
			b.Errorf(s, "expected one URL that begins with http:// or https://")
		case u.User != nil:
			b.Errorf(s, "expected a URL without a login: use user and password_file")
		default:
			*at(b) = s.Words[1]
		}
	}
}

func storeInterval(at func(*builder) *time.Duration) func(*builder, *syntax.Statement) {
	return func(b *builder, s *syntax.Statement) {
		if d, ok := b.OwnTimer(s, leastInterval); ok {
			*at(b) = d
		}
	}
}

// httpClientRows returns the keywords of every source that speaks HTTP.
func httpClientRows(at func(*builder) *HTTPClient) keyword.Table[builder] {
	return keyword.Table[builder]{
		parse.Once("ca_file", "PATH: the CA certificates that verify the server; default: the system's CAs",
			parse.Path(func(b *builder) *string { return &at(b).CAFile })),
		parse.Once("server_name", "the name in the server's certificate; default: the URL's host",
			storeWord(func(b *builder) *string { return &at(b).ServerName })),
		parse.Once("cert_file", "PATH: a client certificate",
			parse.Path(func(b *builder) *string { return &at(b).CertFile })),
		parse.Once("key_file", "PATH: the key of the client certificate", parse.Path(func(b *builder) *string { return &at(b).KeyFile })),
		parse.Once("token_file", "PATH: a file with a bearer token",
			parse.Path(func(b *builder) *string { return &at(b).TokenFile })),
		parse.Once("user", "the user for basic authentication", storeWord(func(b *builder) *string { return &at(b).User })),
		parse.Once("password_file", "PATH: the user's password",
			parse.Path(func(b *builder) *string { return &at(b).PasswordFile })),
	}
}

// checkHTTPClient reports settings that don't fit each other, or the server's URL.
func (b *builder) checkHTTPClient(s *syntax.Statement, c *HTTPClient, server string) {
	switch {
	case (c.CertFile == "") != (c.KeyFile == ""):
		b.Errorf(s, "expected both cert_file and key_file, or neither")
	case (c.User == "") != (c.PasswordFile == ""):
		b.Errorf(s, "expected both user and password_file, or neither")
	case c.User != "" && c.TokenFile != "":
		b.Errorf(s, "expected token_file or user, not both")
	case strings.HasPrefix(strings.ToLower(server), "http:") && c.CAFile+c.CertFile+c.ServerName != "":
		b.Errorf(s, "expected a URL that begins with https://, because the block has settings for TLS")
	}
}

var urlSourceKeywords = append(keyword.Table[builder]{
	parse.Once("interval", "the time between two requests; default: 5 s",
		storeInterval(func(b *builder) *time.Duration { return &sourceOf(b).URL.Interval })),
}, httpClientRows(func(b *builder) *HTTPClient { return &sourceOf(b).URL.HTTPClient })...)

func (b *builder) readURLSource(s *syntax.Statement) {
	u := &URLSource{Interval: defaultURLInterval}
	sourceOf(b).URL = u
	storeURL(func(*builder) *string { return &u.URL })(b, s)
	parse.Lines(b, "url of discover", urlSourceKeywords, s.Block)
	b.checkHTTPClient(s, &u.HTTPClient, u.URL)
}
