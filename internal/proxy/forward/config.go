package forward

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/input"
)

const (
	defaultTimeout        = time.Minute
	defaultConnectTimeout = 5 * time.Second
)

// A Config is a model.Config that is ready to serve.
type Config struct {
	table   *route.Table
	trusted []netip.Prefix
	pages   map[string]page // by file name
	pools   map[string]*pool
	auth    authConfig

	needsID       bool // a template uses {request_id}
	needsUpstream bool // a template uses {upstream.NAME} or {previous.NAME}

	buffers           model.Buffers
	cacheSize         int64
	maxClientRequests int
	clientHeader      string // canonical
}

// Table returns the compiled rules.
func (c *Config) Table() *route.Table { return c.table }

// A pool has what it takes to talk to a pool's servers.
type pool struct {
	*model.Pool
	hashText   route.Template
	hashHeader string          // canonical
	tls        *tls.Config     // nil for plain text
	http2      *http.Transport // nil for HTTP/1.1
}

// Prepare compiles c, and reads the pages and CA files that it names. It changes nothing.
func (h *Handler) Prepare(c *model.Config) (*Config, error) {
	table, err := route.Compile(c)
	if err != nil {
		return nil, err
	}

	ready := &Config{
		table:             table,
		trusted:           c.TrustedProxies,
		needsID:           table.Uses("request_id"),
		clientHeader:      http.CanonicalHeaderKey(c.ClientIPHeader),
		cacheSize:         c.CacheSize,
		maxClientRequests: c.MaxClientRequests,
		buffers:           c.Buffers,
		pages:             map[string]page{},
		pools:             map[string]*pool{},
	}

	logFormat, _ := route.ParseLogFormat(c.AccessLog.Format) // proxyconf has checked it
	for _, variable := range []string{"upstream", "previous"} {
		ready.needsUpstream = ready.needsUpstream || table.Uses(variable) || logFormat.Uses(variable)
	}

	bad := ready.auth.prepare(c, h.options.Log)
	for i := range c.Sites {
		site := &c.Sites[i]
		bad = append(bad, ready.readPages(site.At, &site.Default)...)
		for j := range site.Rules {
			bad = append(bad, ready.readPages(site.Rules[j].At, &site.Rules[j].Actions)...)
		}
	}

	bad = append(bad, linkedSources(table, c.Pools)...)

	for i := range c.Pools {
		p := &c.Pools[i]
		if err := ready.addPool(p); err != nil {
			bad = append(bad, model.FileError{At: p.At, Err: fmt.Errorf("pool %s: %w", p.Name, err)})
		}
	}

	if bad != nil {
		return nil, bad
	}

	return ready, nil
}

func (c *Config) addPool(m *model.Pool) error {
	p := &pool{Pool: m, hashHeader: http.CanonicalHeaderKey(m.HashOn.Name)}
	if m.HashOn.On == model.Value {
		p.hashText, _ = route.ParseTemplate(model.Template(m.HashOn.Name)) // proxyconf has checked it
		c.needsID = c.needsID || p.hashText.Uses("request_id")
	}

	if m.TLS != nil {
		config, err := newTLSConfig(m)
		if err != nil {
			return err
		}
		p.tls = config
	}

	if m.Protocol == model.HTTP2 {
		p.http2 = newTransport()
		setReuse(p.http2, m.Reuse)
	}

	c.pools[m.Name] = p
	return c.readPage(m.SorryPage, false)
}

// newTLSConfig returns the client's configuration for a pool that uses TLS.
func newTLSConfig(m *model.Pool) (*tls.Config, error) {
	config := &tls.Config{
		ServerName:         m.TLS.Name,
		InsecureSkipVerify: m.TLS.Insecure,
		NextProtos:         []string{"http/1.1"},
		ClientSessionCache: tls.NewLRUClientSessionCache(0),
	}
	if m.Protocol == model.HTTP2 {
		config.NextProtos = []string{"h2"}
	}

	if m.TLS.Name == model.AnyName {
		acceptAnyName(config)
	}

	if m.TLS.CAFile == "" {
		return config, nil
	}

	roots, err := readFile(m.TLS.CAFile)
	if err != nil {
		return nil, fmt.Errorf("read CA file: %w", err)
	}

	config.RootCAs = x509.NewCertPool()
	if !config.RootCAs.AppendCertsFromPEM(input.PlainKeys(input.Text(string(roots)))) {
		return nil, fmt.Errorf("%s: expected certificates in PEM format", m.TLS.CAFile)
	}

	return config, nil
}

// acceptAnyName makes a client verify only who has issued the server's certificate.
func acceptAnyName(config *tls.Config) {
	config.ServerName = ""
	if config.InsecureSkipVerify {
		return
	}

	config.InsecureSkipVerify = true
	config.VerifyConnection = func(state tls.ConnectionState) error {
		options := x509.VerifyOptions{Roots: config.RootCAs, Intermediates: x509.NewCertPool()}
		for _, issuer := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(issuer)
		}

		_, err := state.PeerCertificates[0].Verify(options)
		return err
	}
}

// closeIdle closes the idle connections to HTTP/2 servers.
func (c *Config) closeIdle() {
	for _, p := range c.pools {
		if p.http2 != nil {
			p.http2.CloseIdleConnections()
		}
	}
}
