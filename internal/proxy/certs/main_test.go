package certs

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

const (
	day       = 24 * time.Hour
	directory = "https://127.0.0.1:1/directory"
)

func expect(t *testing.T, what string, got, want any) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func expectError(t *testing.T, what string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
		t.Errorf("%s: got %v, want one line with %q", what, err, want)
	}
}

// A sample describes a certificate for a test. By default it is self-signed, has a new ECDSA key,
// and is valid for 90 days.
type sample struct {
	label  string // the common name
	names  string
	age    time.Duration
	life   time.Duration
	key    crypto.Signer
	issuer *tls.Certificate
}

func (s sample) parts() (chain, key string) {
	if s.key == nil {
		s.key = must.Get(newKey())
	}
	if s.life == 0 {
		s.life = 90 * day
	}

	from := time.Now().Add(-s.age)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: s.label}, DNSNames: strings.Fields(s.names), NotBefore: from, NotAfter: from.Add(s.life),
		IsCA: s.names == "", BasicConstraintsValid: true,
	}

	parent := template
	signer := s.key
	if s.issuer != nil {
		parent = s.issuer.Leaf
		signer = s.issuer.PrivateKey.(*ecdsa.PrivateKey)
	}

	der := must.Get(x509.CreateCertificate(rand.Reader, template, parent, s.key.Public(), signer))
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.Get(x509.MarshalPKCS8PrivateKey(s.key))}))
}

func (s sample) pem() string {
	chain, key := s.parts()
	return chain + key
}

func (s sample) file(t *testing.T) model.Certificate {
	return model.Certificate{File: write(t, filepath.Join(t.TempDir(), "site.pem"), s.pem())}
}

func write(t *testing.T, path, text string) string {
	must.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func site(names string, certificates ...model.Certificate) model.Site {
	return model.Site{Hosts: strings.Fields(names), Certificates: certificates, Listen: []model.Listener{{Address: ":443", TLS: true}}}
}

func autoConfig(names string) *model.Config {
	return &model.Config{ACME: model.ACME{Directory: directory}, Sites: []model.Site{site(names, model.Certificate{Auto: true})}}
}

func (m *Manager) load(c *model.Config) error {
	prepared, err := m.Prepare(c, must.Get(route.Compile(c)))
	if err == nil {
		m.Set(prepared)
	}
	return err
}

// manager returns a Manager that reaches no authority.
func manager(t *testing.T, folder string, c *model.Config) *Manager {
	t.Helper()

	m := New(Options{Folder: folder})
	m.order = func(context.Context, *Config, *auto) (string, error) { return "", errors.New("no order was expected") }
	m.window = func(context.Context, *authority, *x509.Certificate) (window, time.Duration, error) {
		return window{}, 0, nil
	}
	must.NoError(t, m.load(c))

	return m
}

// served returns the label of the certificate that a client of TLS 1.2 gets, or "none".
func (m *Manager) served(name string, suites ...uint16) string {
	if suites == nil {
		suites = []uint16{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256}
	}

	pair, err := m.TLS(":443").GetCertificate(&tls.ClientHelloInfo{
		ServerName: name, CipherSuites: suites, SupportedVersions: []uint16{tls.VersionTLS12}, SupportedCurves: []tls.CurveID{tls.CurveP256},
	})
	if err != nil {
		return "none"
	}

	return pair.Leaf.Subject.CommonName
}

func (m *Manager) first() Status { return m.Report(time.Now()).Certificates[0] }
