package demo

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptrace"
	"net/netip"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// The site of the proxy demo.
const (
	siteName = "www.example.test"
	siteURL  = "https://" + siteName
)

// A visitor loads the site's pages through the VIP, and keeps cookies. It opens a connection for
// each request, so it never repeats one.
type visitor struct{ client *http.Client }

// A page is the site's answer to a visitor.
type page struct {
	status        int
	from          string // the visitor's address
	proxy, server string // that it passed and that made it, by their headers
	body          string
	tls           *tls.ConnectionState
}

// pool returns the pool of the page's server: its name without the number.
func (p page) pool() string { return strings.TrimRight(p.server, "0123456789") }

func (s *proxyStage) newVisitor(node string) visitor {
	vip := netip.AddrPortFrom(s.lab.Topology.VIP(lab.V4), 443)
	dial := func(ctx context.Context, network, _ string) (c net.Conn, err error) {
		err = s.lab.Do(node, func() (err error) {
			c, err = new(net.Dialer).DialContext(ctx, network, vip.String())
			return err
		})
		return c, err
	}

	jar, _ := cookiejar.New(nil) // it never fails
	transport := &http.Transport{
		DialContext:       dial,
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{RootCAs: s.roots},
	}

	return visitor{&http.Client{Jar: jar, Timeout: 30 * time.Second, Transport: transport}}
}

func (v visitor) get(ctx context.Context, path string) (page, error) {
	var from string
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) {
		from, _, _ = net.SplitHostPort(c.Conn.LocalAddr().String())
	}})

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, siteURL+path, nil)
	if err != nil {
		return page{}, err
	}

	r, err := v.client.Do(request)
	if err != nil {
		return page{}, err
	}
	defer r.Body.Close()

	body, err := io.ReadAll(r.Body)
	return page{r.StatusCode, from, r.Header.Get("X-Proxy"), r.Header.Get(lab.ServerHeader), string(body), r.TLS}, err
}

// newCertificate returns a self-signed certificate for the site, followed by its key, as PEM.
func newCertificate() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	template := &x509.Certificate{
		DNSNames:  []string{siteName},
		NotBefore: time.Now().Add(-time.Hour),
		NotAfter:  time.Now().AddDate(0, 3, 0),
	}

	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}

	private, err := x509.MarshalPKCS8PrivateKey(key)
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), err
}
