package console

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// Files in the state folder.
const (
	selfSignedFile = "self-signed.pem" // the certificate that the console serves, and its key
	authorityFile  = "authority.pem"   // the certificate that signs renewals, and its key
	trustFile      = "ca.pem"          // for clients such as Prometheus; it has no key
)

const authorityYears = 30

// authorityTemplate describes an authority that can sign only server certificates, and only for
// this machine's names and those below them (RFC 5280, Section 4.2.1.10). It may sign any address,
// because a director's addresses change.
func authorityTemplate(now time.Time) *x509.Certificate {
	return &x509.Certificate{
		Subject:                     pkix.Name{CommonName: "Drover console CA " + rand.Text()[:8]}, // clients find an issuer by its name
		NotBefore:                   now.AddDate(0, 0, -1),
		NotAfter:                    now.AddDate(authorityYears, 0, 0),
		KeyUsage:                    x509.KeyUsageCertSign,
		BasicConstraintsValid:       true,
		IsCA:                        true,
		MaxPathLenZero:              true,
		ExtKeyUsage:                 []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		PermittedDNSDomains:         hostNames(),
		PermittedDNSDomainsCritical: true,
	}
}

// publish writes the certificates that a client needs to trust this console through its renewals: the authority's, and
// the served one if that signs itself. If authority is nil, publish creates it.
func (c *certificate) publish(authority *tls.Certificate, served *x509.Certificate, now time.Time) (err error) {
	if authority == nil {
		if authority, err = c.writePair(authorityFile, authorityTemplate(now), nil); err != nil {
			return err
		}
	}

	text := certificatePEM(authority.Leaf.Raw)
	if served.CheckSignatureFrom(authority.Leaf) != nil {
		text = append(text, certificatePEM(served.Raw)...)
	}

	path := filepath.Join(c.State, trustFile)
	if old, _ := os.ReadFile(path); bytes.Equal(old, text) {
		return nil
	}

	return atomicfile.Write(path, text, 0o644)
}

// readPair reads a certificate and its key from the state folder. It returns nil if they are missing, damaged or about
// to expire.
func (c *certificate) readPair(name string, now time.Time) (*tls.Certificate, error) {
	text, err := os.ReadFile(filepath.Join(c.State, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	if pair, err := tls.X509KeyPair(text, text); err == nil && now.AddDate(0, 0, renewalDays).Before(pair.Leaf.NotAfter) {
		return &pair, nil
	}

	return nil, nil
}

// writePair creates a certificate and its key as sign does, and stores them in the state folder.
func (c *certificate) writePair(name string, template *x509.Certificate, issuer *tls.Certificate) (*tls.Certificate, error) {
	text, err := sign(template, issuer)
	if err != nil {
		return nil, err
	}

	if err := atomicfile.Write(filepath.Join(c.State, name), text, 0o600); err != nil {
		return nil, err
	}

	pair, err := tls.X509KeyPair(text, text)
	return &pair, err
}

// sign returns a new certificate, its issuer's certificate and its key, as PEM. If issuer is nil, it signs itself.
func sign(template *x509.Certificate, issuer *tls.Certificate) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	parent := template
	signer := any(key)
	chain := []byte(nil)
	if issuer != nil {
		parent = issuer.Leaf
		signer = issuer.PrivateKey
		chain = certificatePEM(issuer.Leaf.Raw)
	}

	public, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return nil, err
	}

	private, err := x509.MarshalPKCS8PrivateKey(key)
	return slices.Concat(certificatePEM(public), chain, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})), err
}

func certificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
