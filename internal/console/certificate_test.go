package console

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// shakes reports whether the TLS handshake succeeds for a client that trusts only one certificate.
func (s *site) shakes(trusted string, version uint16) bool {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.text(trusted)))

	conn, err := tls.Dial("tcp", s.host, &tls.Config{RootCAs: roots, MinVersion: version, MaxVersion: version})
	if err == nil {
		conn.Close()
	}

	return err == nil
}

func TestTLSVersions(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for version := uint16(tls.VersionTLS10); version <= tls.VersionTLS13; version++ {
		equal(t, tls.VersionName(version), version >= tls.VersionTLS12, s.shakes("self-signed.pem", version))
	}
}

func TestOwnCertificate(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	own, err := sign(serverTemplate(time.Now()), nil)
	must.NoError(t, err)
	must.NoError(t, os.WriteFile(s.file("own.crt"), own, 0o600))
	must.Eventually(t, "the missing key is logged", func() bool { return strings.Contains(s.text("log"), "own.key: no such file") })
	equal(t, "the old certificate stays", true, s.shakes("self-signed.pem", tls.VersionTLS13))
	must.NoError(t, os.WriteFile(s.file("own.key"), own, 0o600))
	must.Eventually(t, "the new certificate is served", func() bool { return s.shakes("own.crt", tls.VersionTLS13) })
}

func TestSelfSignedIsRenewed(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	first := s.certificate.fingerprint()
	equal(t, "the log has the fingerprint", true, strings.Contains(s.text("log"), first))
	s.pass(800 * 24 * time.Hour)
	must.Eventually(t, "it is renewed", func() bool { return s.certificate.fingerprint() != first })
}

func TestClientsTrustRenewals(t *testing.T) {
	t.Parallel()

	for name, upgraded := range map[string]bool{"a new console": false, "a console that had no authority": true} {
		t.Run(name, func(t *testing.T) {
			now := time.Now()
			c := &certificate{Options: Options{State: t.TempDir(), Log: slog.New(slog.DiscardHandler)}}
			var before *tls.Certificate
			if upgraded {
				var err error
				before, err = c.writePair(selfSignedFile, serverTemplate(now), nil)
				must.NoError(t, err)
			}

			must.NoError(t, c.refresh(now))
			equal(t, "an upgrade keeps the certificate", true, !upgraded || before.Leaf.Equal(c.current.Load().Leaf))
			copied, err := os.ReadFile(filepath.Join(c.State, trustFile))
			must.NoError(t, err)
			equal(t, "the file for clients has a key", false, strings.Contains(string(copied), "PRIVATE"))

			roots := x509.NewCertPool()
			seen := map[string]bool{}
			roots.AppendCertsFromPEM(copied)

			for range 5 {
				must.NoError(t, c.refresh(now))
				seen[c.fingerprint()] = true
				_, err := c.current.Load().Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "localhost", CurrentTime: now})
				must.NoError(t, err)
				now = now.AddDate(0, 0, 800)
			}

			equal(t, "certificates", 5, len(seen))
		})
	}
}

func TestAuthorityIsLimited(t *testing.T) {
	t.Parallel()

	now := time.Now()
	c := &certificate{Options: Options{State: t.TempDir(), Log: slog.New(slog.DiscardHandler)}}
	must.NoError(t, c.refresh(now))

	authority, err := c.readPair(authorityFile, now)
	must.NoError(t, err)
	roots := x509.NewCertPool()
	roots.AddCert(authority.Leaf)

	trusted := func(name string, usage x509.ExtKeyUsage) bool {
		template := serverTemplate(now)
		template.DNSNames = []string{name}
		template.ExtKeyUsage = []x509.ExtKeyUsage{usage}

		pair, err := c.writePair("other.pem", template, authority)
		must.NoError(t, err)
		_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: template.ExtKeyUsage})

		return err == nil
	}

	equal(t, "its own name", true, trusted("localhost", x509.ExtKeyUsageServerAuth))
	equal(t, "another site", false, trusted("www.example.com", x509.ExtKeyUsageServerAuth))
	equal(t, "a client", false, trusted("localhost", x509.ExtKeyUsageClientAuth))
}

func TestRenewalAfterRename(t *testing.T) {
	t.Parallel()

	now := time.Now()
	c := &certificate{Options: Options{State: t.TempDir(), Log: slog.New(slog.DiscardHandler)}}
	template := authorityTemplate(now)
	template.PermittedDNSDomains = []string{"old.example.com"}

	authority, err := c.writePair(authorityFile, template, nil)
	must.NoError(t, err)
	must.NoError(t, c.refresh(now))

	roots := x509.NewCertPool()
	roots.AddCert(authority.Leaf)
	_, err = c.current.Load().Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "old.example.com"})
	must.NoError(t, err)
}

func TestBrowsersNeedNoTrustFile(t *testing.T) {
	t.Parallel()

	var log strings.Builder
	c := &certificate{Options: Options{State: t.TempDir(), Log: slog.New(slog.NewTextHandler(&log, nil))}}
	must.NoError(t, os.Mkdir(filepath.Join(c.State, trustFile), 0o700))

	for range 3 {
		must.NoError(t, c.refresh(time.Now()))
		equal(t, "errors in the log", 1, strings.Count(log.String(), "level=ERROR"))
	}
}
