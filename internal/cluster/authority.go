package cluster

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const (
	// authorityName is the document with the seed of the CA's key, and more during a rotation. It
	// is encrypted for directors.
	authorityName = "ca"

	day = 24 * time.Hour
	// Lifetime is how long a machine's certificate is valid.
	Lifetime   = 30 * day
	renewAfter = 10 * day
	backdate   = day // for clocks that are behind
)

// newAuthority makes a CA for the cluster with this ID, or for a new one. All CAs of a cluster have the same name.
func newAuthority(id string) (*x509.Certificate, ed25519.PrivateKey, error) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, nil, err
	}

	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "Drover cluster " + cmp.Or(id, clusterID(public))},
		NotBefore:             time.Unix(0, 0),
		NotAfter:              time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // never: RFC 5280, Section 4.1.2.5
		KeyUsage:              x509.KeyUsageCertSign,
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
	}

	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return nil, nil, err
	}

	certificate, err := x509.ParseCertificate(der)
	return certificate, private, err
}

func clusterID(authority ed25519.PublicKey) string {
	sum := sha256.Sum256(authority)
	return "c-" + readable.EncodeToString(sum[:10])
}

// keyOf returns the key of a certificate, or nil if it is of another kind.
func keyOf(c *x509.Certificate) ed25519.PublicKey {
	key, _ := c.PublicKey.(ed25519.PublicKey)
	return key
}

// issue returns a certificate for m. The roles are in the roster, and not in the certificate.
func issue(authority *x509.Certificate, key ed25519.PrivateKey, m Machine) ([]byte, error) {
	now := time.Now()
	return x509.CreateCertificate(rand.Reader, &x509.Certificate{
		Subject:     pkix.Name{CommonName: m.ID},
		IPAddresses: []net.IP{m.Address.Addr().AsSlice()},
		NotBefore:   now.Add(-backdate),
		NotAfter:    now.Add(Lifetime),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, authority, m.SigningKey, key)
}

// ErrNoAuthority means that a director has heard of a new CA, but lacks its key.
var ErrNoAuthority = errors.New("this director lacks the key of the new CA: start a voter, from which it gets that")

func (s *Session) authorityKey() (ed25519.PrivateKey, error) {
	d, err := s.Stored(authorityName)
	if err != nil {
		return nil, err
	}
	if len(d.Data) == 0 || len(d.Data)%ed25519.SeedSize != 0 {
		return nil, damaged(documentFile(s.folder, authorityName))
	}

	for seed := range slices.Chunk(d.Data, ed25519.SeedSize) {
		if key := ed25519.NewKeyFromSeed(seed); keyOf(s.authority()).Equal(key.Public()) {
			return key, nil
		}
	}

	return nil, ErrNoAuthority
}

// Issue returns a new certificate for the member with this ID, in DER. It works on directors, also without a quorum.
func (s *Session) Issue(id string) ([]byte, error) {
	now, err := s.asDirector()
	if err != nil {
		return nil, err
	}

	m, err := now.roster.member(id)
	if err != nil {
		return nil, err
	}

	key, err := s.authorityKey()
	if err != nil {
		return nil, err
	}

	return issue(s.authority(), key, m)
}

// Install replaces this machine's certificate with one from Issue. New connections of all its processes use it.
func (s *Session) Install(der []byte) error {
	if err := s.self.checkCertificate(der, s.authority()); err != nil {
		return err
	}
	return writeCertificate(s.folder, der, s.self.SigningKey)
}

func (i identity) checkCertificate(der []byte, authority *x509.Certificate) error {
	c, err := x509.ParseCertificate(der)
	if err != nil ||
		c.CheckSignatureFrom(authority) != nil ||
		c.Subject.CommonName != i.ID ||
		!i.public().Equal(keyOf(c)) {
		return errors.New("the director has sent a certificate that is not for this machine")
	}

	if now := time.Now(); now.Before(c.NotBefore) || now.After(c.NotAfter) {
		return errors.New("the new certificate is not valid at this time: check the clocks here and on the director")
	}

	return nil
}

// Certificate returns this machine's certificate. If it can't be read, the result is empty, and so has expired.
func (s *Session) Certificate() *x509.Certificate {
	c, err := readCertificate(CertificateFile(s.folder))
	if err != nil {
		return &x509.Certificate{}
	}
	return c
}

// RenewalDue reports whether this machine's certificate is 10 days old, is from the future, or has
// another address or CA.
func (s *Session) RenewalDue() bool {
	c := s.Certificate()
	now := time.Now()
	return now.After(c.NotAfter.Add(renewAfter-Lifetime)) || now.Before(c.NotBefore) || c.VerifyHostname(s.Self().Address.Addr().String()) != nil ||
		c.CheckSignatureFrom(s.authority()) != nil
}

func certificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func writeCertificate(folder string, der []byte, key ed25519.PrivateKey) error {
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return fmt.Errorf("encode this machine's key: %w", err)
	}
	data := append(certificatePEM(der), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
	return atomicfile.Write(CertificateFile(folder), data, 0o600)
}

func readCertificate(path string) (*x509.Certificate, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	if block, _ := pem.Decode(data); block != nil {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			return c, nil
		}
	}

	return nil, damaged(path)
}
