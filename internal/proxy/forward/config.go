package forward

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/netip"
	"path/filepath"
	"time"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/input"
)

const (
	defaultTimeout        = time.Minute
	defaultConnectTimeout = 5 * time.Second
	maxPage               = 4 << 20 // bytes of a file that is kept in memory
)

// A Config is a model.Config that is ready to serve.
type Config struct {
	table   *route.Table
	trusted []netip.Prefix
	pages   map[string]page // by file name
	pools   map[string]*pool
	auth    authConfig
	needsID bool

	buffers           model.Buffers
	cacheSize         int64
	maxClientRequests int
}

// Table returns the compiled rules.
func (c *Config) Table() *route.Table { return c.table }

// A page is a fixed body.
type page struct{ body, contentType string }

// A pool has what it takes to talk to a pool's servers.
type pool struct {
	*model.Pool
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
		table: table, trusted: c.TrustedProxies, needsID: table.Uses("request_id"), cacheSize: c.CacheSize, maxClientRequests: c.MaxClientRequests,
		buffers: c.Buffers, pages: map[string]page{}, pools: map[string]*pool{},
	}
	bad := ready.auth.prepare(c)
	for i := range c.Sites {
		site := &c.Sites[i]
		bad = append(bad, ready.readPages(site.At, &site.Default)...)
		for j := range site.Rules {
			bad = append(bad, ready.readPages(site.Rules[j].At, &site.Rules[j].Actions)...)
		}
	}
	for i := range c.Pools {
		if err := ready.addPool(&c.Pools[i]); err != nil {
			bad = append(bad, model.FileError{At: c.Pools[i].At, Err: fmt.Errorf("pool %s: %w", c.Pools[i].Name, err)})
		}
	}
	if bad != nil {
		return nil, bad
	}
	return ready, nil
}

// readPages reads the pages of the block at a position.
func (c *Config) readPages(at syntax.Position, actions *model.Actions) (bad model.FileErrors) {
	read := func(name string) {
		if err := c.readPage(name); err != nil {
			bad = append(bad, model.FileError{At: at, Err: err})
		}
	}
	if actions.Answer != nil {
		read(actions.Answer.File)
	}
	for _, p := range actions.ErrorPages {
		read(p.File)
	}
	return bad
}

func (c *Config) readPage(name string) error {
	if _, ok := c.pages[name]; ok || name == "" {
		return nil
	}
	body, err := readFile(name)
	if err != nil {
		c.pages[name] = page{} // one error for each file
		return fmt.Errorf("read page: %w", err)
	}
	contentType := cmp.Or(mime.TypeByExtension(filepath.Ext(name)), plainText)
	if !utf8.Valid(body) {
		contentType = withoutCharset(contentType)
	}
	c.pages[name] = page{string(body), contentType}
	return nil
}

// readFile reads a regular file of at most maxPage bytes.
func readFile(name string) ([]byte, error) {
	file, err := privsep.OpenFile(name, openFlags, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() || info.Size() > maxPage {
		return nil, fmt.Errorf("%s: expected a regular file of at most %d MiB", name, maxPage>>20)
	}
	return io.ReadAll(io.LimitReader(file, maxPage))
}

func (c *Config) addPool(m *model.Pool) error {
	p := &pool{Pool: m, hashHeader: http.CanonicalHeaderKey(m.HashOn.Name)}
	if m.TLS != nil {
		p.tls = &tls.Config{
			ServerName: m.TLS.Name, InsecureSkipVerify: m.TLS.Insecure, NextProtos: []string{"http/1.1"},
			ClientSessionCache: tls.NewLRUClientSessionCache(0),
		}
		if m.Protocol == model.HTTP2 {
			p.tls.NextProtos = []string{"h2"}
		}
		if m.TLS.CAFile != "" {
			roots, err := readFile(m.TLS.CAFile)
			if err != nil {
				return fmt.Errorf("read CA file: %w", err)
			}
			if p.tls.RootCAs = x509.NewCertPool(); !p.tls.RootCAs.AppendCertsFromPEM(input.PlainKeys(input.Text(string(roots)))) {
				return fmt.Errorf("%s: expected certificates in PEM format", m.TLS.CAFile)
			}
		}
	}
	if m.Protocol == model.HTTP2 {
		p.http2 = newTransport()
	}
	c.pools[m.Name] = p
	return c.readPage(m.SorryPage)
}

func (c *Config) closeIdle() {
	for _, p := range c.pools {
		if p.http2 != nil {
			p.http2.CloseIdleConnections()
		}
	}
}
