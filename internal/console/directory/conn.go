package directory

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/drover-lvs/drover/internal/text/input"
)

// A conn is an encrypted connection to one server. Each login has its own, so no connection can go stale, and a bind
// changes no other request's identity.
type conn struct {
	*settings
	socket net.Conn
	client *ldap.Conn
}

// withServer connects to a server, binds as the search account, and calls use. It reads the authorities and the
// password anew each time.
func (s *settings) withServer(ctx context.Context, server string, use func(*conn) error) error {
	u, _ := url.Parse(server) // readServer has checked it
	trust, err := s.tlsConfig(u.Hostname())
	if err != nil {
		return fmt.Errorf("ca_file: %w", err)
	}

	port := cmp.Or(u.Port(), map[string]string{"ldap": "389", "ldaps": "636"}[u.Scheme])
	socket, err := (&net.Dialer{Timeout: s.timeout}).DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), port))
	if err != nil {
		return err
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()

	c := &conn{settings: s, socket: socket}
	if u.Scheme == "ldaps" {
		secure := tls.Client(socket, trust)
		if err := c.request(func() error { return secure.HandshakeContext(ctx) }); err != nil {
			return fmt.Errorf("TLS: %w", err)
		}
		c.client = ldap.NewConn(secure, true)
	} else {
		c.client = ldap.NewConn(socket, false)
	}

	c.client.SetTimeout(s.timeout)
	c.client.Start()
	defer c.client.Close()

	if u.Scheme == "ldap" {
		if err := c.request(func() error { return c.client.StartTLS(trust) }); err != nil {
			return fmt.Errorf("StartTLS: %w", err)
		}
	}

	if err := c.bindToSearch(); err != nil {
		return err
	}

	return use(c)
}

func (s *settings) tlsConfig(host string) (*tls.Config, error) {
	trust := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if s.caFile == "" {
		return trust, nil
	}

	text, err := input.ReadKeys(s.caFile)
	if err != nil {
		return nil, err
	}

	trust.RootCAs = x509.NewCertPool()
	if !trust.RootCAs.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s: expected certificates in PEM", s.caFile)
	}

	return trust, nil
}

// request runs one exchange within the timeout. The deadline is on the socket, because the library's own timeout
// covers neither the handshake of StartTLS nor a blocked write.
func (c *conn) request(exchange func() error) error {
	deadline := time.Now().Add(c.timeout)
	if err := c.socket.SetDeadline(deadline); err != nil {
		return errors.New("the connection was closed")
	}

	err := exchange()
	if err != nil && !time.Now().Before(deadline) {
		return fmt.Errorf("no answer within %v", c.timeout)
	}

	if e, ok := errors.AsType[*ldap.Error](err); ok {
		return resultError{e}
	}

	return err
}

// A resultError words an error of the library for operators.
type resultError struct{ result *ldap.Error }

func (e resultError) Unwrap() error { return e.result }

func (e resultError) Error() string {
	name := ldap.LDAPResultCodeMap[e.result.ResultCode]
	detail := ""
	if e.result.Err != nil {
		detail = e.result.Err.Error()
	}

	switch {
	case e.result.ResultCode >= ldap.ErrorNetwork && detail != "":
		return detail
	case detail != "":
		detail = ": " + detail
	}

	return fmt.Sprintf("%s (%d)%s", name, e.result.ResultCode, detail)
}

func (c *conn) bindToSearch() error {
	if c.bindDN == "" {
		return nil
	}

	password, err := input.ReadPassword(c.passwordFile)
	if err == nil && password == "" {
		err = fmt.Errorf("%s is empty", c.passwordFile)
	}
	if err != nil {
		return fmt.Errorf("password_file: %w", err)
	}

	if err := c.bind(c.bindDN, password); err != nil {
		return fmt.Errorf("bind as %s: %w", c.bindDN, err)
	}

	return nil
}

// bind refuses an empty password, which a server may accept for any DN (RFC 4513, Section 5.1.2).
func (c *conn) bind(dn, password string) error {
	return c.request(func() error { return c.client.Bind(dn, password) })
}
