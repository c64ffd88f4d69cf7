package certs

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/drover-lvs/drover/internal/proxy/route"
)

// TLS returns the settings for the listener with the given address. They follow each later Set.
func (m *Manager) TLS(listener string) *tls.Config {
	c := &tls.Config{
		NextProtos: []string{"h2", "http/1.1", acme.ALPNProto},
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if IsChallenge(hello.SupportedProtos) {
				return m.challengeCertificate(route.HostName(hello.ServerName))
			}
			return m.config.Load().choose(listener, hello)
		},
	}

	fallBackToHTTP1(c)
	return c
}

// TLSWithoutHTTP is TLS for a site with mode tcp. It ignores ALPN, since only the servers know what they speak.
func (m *Manager) TLSWithoutHTTP(listener string) *tls.Config {
	c := m.TLS(listener)
	c.NextProtos = nil
	c.GetConfigForClient = nil
	return c
}

// IsChallenge reports whether a client that offers these protocols is an authority that validates a name (RFC 8737).
func IsChallenge(protocols []string) bool { return slices.Equal(protocols, []string{acme.ALPNProto}) }

// The merits of a certificate for one client. Each outweighs all that come before it.
const (
	cheap = 1 << iota // not RSA
	valid
	named
	supported

	fitting = valid | named | supported
)

// choose returns the best of the site's certificates, unless another on the listener fits the name
// better. A client that names no site with certificates gets the first site's.
func (c *Config) choose(listener string, hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	pick := picker{hello: *hello, name: route.HostName(hello.ServerName), now: time.Now()}
	pick.hello.ServerName = "" // so that SupportsCertificate only judges the algorithms

	var own []*slot
	if site := c.table.Site(listener, pick.name); site != nil {
		own = c.bySite[site.Index]
	}

	pick.among(own)
	if pick.merit&fitting != fitting && pick.name != "" {
		pick.among(c.index.Load().find(listener, pick.name))
	}
	if pick.best == nil && len(own) == 0 {
		pick.among(c.defaults(listener))
	}
	if pick.best == nil {
		return nil, fmt.Errorf("no certificate for %q yet", pick.name)
	}

	return pick.best, nil
}

// defaults returns the slots of the listener's first site that has a certificate.
func (c *Config) defaults(listener string) []*slot {
	for _, i := range c.sitesAt[listener] {
		if slices.ContainsFunc(c.bySite[i], func(s *slot) bool { return s.Load() != nil }) {
			return c.bySite[i]
		}
	}
	return nil
}

// A picker finds the first of the certificates with the most merit.
type picker struct {
	hello tls.ClientHelloInfo
	name  string
	now   time.Time
	best  *tls.Certificate
	merit int
}

func (p *picker) among(slots []*slot) {
	for _, s := range slots {
		pair := s.Load()
		merit := 0

		if pair == nil {
			continue
		}
		if pair.Leaf.PublicKeyAlgorithm != x509.RSA {
			merit |= cheap
		}
		if validAt(pair.Leaf, p.now) {
			merit |= valid
		}
		if pair.Leaf.VerifyHostname(p.name) == nil {
			merit |= named
		}
		if p.hello.SupportsCertificate(pair) == nil {
			merit |= supported
		}

		if p.best == nil || merit > p.merit {
			p.best = pair
			p.merit = merit
		}
	}
}
