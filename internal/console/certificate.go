package console

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

const (
	selfSignedDays = 820 // Apple's systems refuse more than 825
	renewalDays    = 30  // before the end
)

// A certificate holds the console's TLS certificate: the configured files if they exist, or else a self-signed
// certificate.
type certificate struct {
	Options
	current     atomic.Pointer[tls.Certificate]
	complaint   string // the last error, so that it is logged only once
	unpublished bool   // writing trustFile has failed, and that is logged
}

// refresh reads the files again. If they can't be used, as in the middle of a renewal, the current certificate stays.
func (c *certificate) refresh(now time.Time) error {
	var next tls.Certificate
	_, err := os.Stat(c.Cert)
	if errors.Is(err, fs.ErrNotExist) {
		next, err = c.selfSigned(now)
	} else if next, err = loadKeyPair(c.Cert, c.Key); err != nil {
		err = fmt.Errorf("%s with %s: %w", c.Cert, c.Key, err)
	}
	if err != nil && err.Error() != c.complaint {
		c.Log.Error("can't use the certificate", "error", err)
	}

	c.complaint = fmt.Sprint(err)

	old := c.current.Load()
	if err != nil && old == nil {
		if next, err = c.selfSigned(now); err != nil {
			return fmt.Errorf("make a certificate: %w", err)
		}
	}
	if err == nil {
		c.current.Store(&next)
		if old == nil || !old.Leaf.Equal(next.Leaf) {
			c.Log.Info("Using a certificate",
				"issuer", next.Leaf.Issuer.CommonName, "expires", next.Leaf.NotAfter.Format(time.DateOnly), "fingerprint", c.fingerprint())
		}
	}

	return nil
}

func loadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, err := input.ReadKeys(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}

	key, err := input.ReadKeys(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}

	pair, err := tls.X509KeyPair(cert, key)
	return pair, input.Explain(err, string(cert)+string(key))
}

// fingerprint is the SHA-256 of the certificate, as browsers and openssl show it.
func (c *certificate) fingerprint() string {
	return strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(c.current.Load().Leaf.Raw)), " ", ":")
}

// selfSigned returns the certificate in the state folder, or a new one if that is missing or about to expire. A
// console's first certificate signs itself. The console's authority signs all later ones.
func (c *certificate) selfSigned(now time.Time) (tls.Certificate, error) {
	cert, err := c.readPair(selfSignedFile, now)
	if err != nil {
		return tls.Certificate{}, err
	}

	authority, authorityErr := c.readPair(authorityFile, now)
	if cert == nil {
		template := serverTemplate(now)
		if authority != nil && len(authority.Leaf.PermittedDNSDomains) > 0 {
			template.DNSNames = authority.Leaf.PermittedDNSDomains // a new host name would make the whole certificate invalid
		}

		if cert, err = c.writePair(selfSignedFile, template, authority); err != nil {
			return tls.Certificate{}, err
		}
	}

	if authorityErr == nil {
		authorityErr = c.publish(authority, cert.Leaf, now)
	}
	if authorityErr != nil && !c.unpublished { // browsers don't need it
		c.Log.Error("can't write the certificate for clients",
			"file", filepath.Join(c.State, trustFile), "error", authorityErr)
	}

	c.unpublished = authorityErr != nil
	return *cert, nil
}

// serverTemplate describes a certificate for this machine's name and addresses.
func serverTemplate(now time.Time) *x509.Certificate {
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "Drover console"},
		DNSNames:              hostNames(),
		NotBefore:             now.AddDate(0, 0, -1),
		NotAfter:              now.AddDate(0, 0, selfSignedDays),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}

	addresses, _ := net.InterfaceAddrs() // without them, clients go by the name
	for _, a := range addresses {
		if network, ok := a.(*net.IPNet); ok && !network.IP.IsLinkLocalUnicast() {
			template.IPAddresses = append(template.IPAddresses, network.IP)
		}
	}

	return template
}

var domainName = lazy.Compile(`^[\w-]+(\.[\w-]+)*$`)

// hostNames returns localhost, and the machine's name if a certificate can hold it.
func hostNames() []string {
	host, _ := os.Hostname()
	host = strings.TrimSuffix(host, ".")
	if !domainName.MatchString(host) {
		return []string{"localhost"}
	}
	return []string{"localhost", host}
}
