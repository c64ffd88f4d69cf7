// Package fetch is the HTTP client of the registries. It reads certificates, tokens and passwords
// from their files whenever it needs them, so they can be replaced at any time.
package fetch

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/text/input"
)

const (
	connectTimeout = 5 * time.Second
	pingTimeout    = 5 * time.Second // HTTP/2 pings after this much silence, and waits as long for the answer
	maxRedirects   = 5
)

// A Client sends requests to one registry. It ignores HTTP_PROXY. Any goroutine may call its methods.
type Client struct {
	settings discoverconf.HTTPClient
	http     http.Client
}

// New returns a client. It opens no file yet.
func New(settings discoverconf.HTTPClient) *Client {
	c := &Client{settings: settings}
	c.http = http.Client{CheckRedirect: sameOrigin, Transport: &http.Transport{
		DialContext:            (&net.Dialer{Timeout: connectTimeout}).DialContext,
		DialTLSContext:         c.dialTLS,
		ForceAttemptHTTP2:      true,
		HTTP2:                  &http.HTTP2Config{SendPingTimeout: pingTimeout, PingTimeout: pingTimeout},
		IdleConnTimeout:        90 * time.Second,
		MaxResponseHeaderBytes: 1 << 20,
	}}

	return c
}

// Close closes the idle connections. The client can still be used.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// A StatusError is an answer with another status than 200.
type StatusError struct{ Code int }

func (e *StatusError) Error() string {
	return strings.TrimSpace(fmt.Sprintf("the server answers %d %s", e.Code, http.StatusText(e.Code)))
}

// Open sends a GET with the login and the given header, which may be nil. It returns the response only if its status is
// 200; the caller closes the body, and limits its size. Only ctx limits the time. No error repeats the URL.
func (c *Client) Open(ctx context.Context, address string, header http.Header) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return nil, withoutURL(err)
	}

	request.Header.Set("User-Agent", "Drover")
	maps.Copy(request.Header, header)

	if err := c.logIn(request); err != nil {
		return nil, err
	}

	response, err := c.http.Do(request)
	if err != nil {
		return nil, withoutURL(err)
	}

	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, &StatusError{response.StatusCode}
	}

	return response, nil
}

// Get is Open for a whole answer in JSON, within the limits of discovery. It returns the body and the header.
func (c *Client) Get(ctx context.Context, address string, header http.Header) ([]byte, http.Header, error) {
	response, err := c.Open(ctx, address, header)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(io.LimitReader(response.Body, discovery.MaxBytes+1))
	if err != nil {
		return nil, nil, fmt.Errorf("read the answer: %w", withoutURL(err))
	} else if len(body) > discovery.MaxBytes {
		return nil, nil, fmt.Errorf("the answer has more than %d MiB", discovery.MaxBytes>>20)
	}

	return body, response.Header, discovery.CheckJSON(body)
}

func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = e.Err
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return errors.New("the server does not answer in time")
	}

	return err
}

// sameOrigin refuses a redirect to another server, which would get the login and the client certificate.
func sameOrigin(next *http.Request, via []*http.Request) error {
	if first := via[0].URL; next.URL.Scheme != first.Scheme || next.URL.Host != first.Host {
		return fmt.Errorf("the server redirects to %s: configure that URL, if it is right",
			config.MaskURL(next.URL.String()))
	} else if len(via) > maxRedirects {
		return fmt.Errorf("the server redirects more than %d times", maxRedirects)
	}

	return nil
}

func (c *Client) logIn(request *http.Request) error {
	file := cmp.Or(c.settings.TokenFile, c.settings.PasswordFile)
	if file == "" {
		return nil
	}

	secret, err := discovery.ReadSecret(file)
	if err != nil {
		return err
	}

	if c.settings.TokenFile != "" {
		request.Header.Set("Authorization", "Bearer "+secret)
	} else {
		request.SetBasicAuth(c.settings.User, secret)
	}

	return nil
}

func (c *Client) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	settings := &tls.Config{
		ServerName: c.settings.ServerName,
		NextProtos: []string{"h2", "http/1.1"},
		MinVersion: tls.VersionTLS12,
	}

	if file := c.settings.CAFile; file != "" {
		text, err := discovery.Regular(file, input.ReadKeys)
		if err != nil {
			return nil, err
		}

		settings.RootCAs = x509.NewCertPool()
		if !settings.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s: expected a certificate in PEM", file)
		}
	}

	if c.settings.CertFile != "" {
		certificate, err := c.certificate()
		if err != nil {
			return nil, fmt.Errorf("load the client certificate: %w", err)
		}
		settings.Certificates = []tls.Certificate{certificate}
	}

	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: connectTimeout}, Config: settings}
	return dialer.DialContext(ctx, network, address)
}

func (c *Client) certificate() (tls.Certificate, error) {
	certificate, err := discovery.Regular(c.settings.CertFile, input.ReadKeys)
	if err != nil {
		return tls.Certificate{}, err
	}

	key, err := discovery.Regular(c.settings.KeyFile, input.ReadKeys)
	if err != nil {
		return tls.Certificate{}, err
	}

	return tls.X509KeyPair(certificate, key)
}
