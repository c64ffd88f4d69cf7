package checker

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/text/input"
)

// LoadTLS reads the client key, the certificate and the CA of SSL_GET from PEM files. Each path may be empty. The
// password decrypts a key in the legacy format (RFC 1421); PKCS #8 keys must be unencrypted.
func LoadTLS(key, certificate, ca, password string) (*TLS, error) {
	t := &TLS{}
	if ca != "" {
		text, err := input.ReadKeys(ca)
		if err != nil {
			return nil, err
		}
		if !x509.NewCertPool().AppendCertsFromPEM(text) {
			return nil, input.Explain(fmt.Errorf("%s: no certificate in PEM", ca), string(text))
		}

		t.CA = text
	}

	if key == "" && certificate == "" {
		return t, nil
	}
	if key == "" || certificate == "" {
		return nil, errors.New("expected both key and certificate, or neither")
	}

	certText, err := input.ReadKeys(certificate)
	if err != nil {
		return nil, err
	}

	keyText, err := input.ReadKeys(key)
	if err != nil {
		return nil, err
	}

	if keyText, err = decrypt(keyText, password); err != nil {
		return nil, fmt.Errorf("%s: %w", key, err)
	}

	pair, err := tls.X509KeyPair(certText, keyText)
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", certificate, key, input.Explain(err, string(certText)))
	}

	t.Certificates = []tls.Certificate{pair}
	sum := sha256.Sum256(append(certText, keyText...))
	t.Print = hex.EncodeToString(sum[:])

	return t, nil
}

// Authorities returns the certificates of the CA's file, in PEM. It leaves out all else, such as a private key.
func (t *TLS) Authorities() string {
	var certificates []byte
	for block, rest := pem.Decode(t.CA); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			certificates = append(certificates, pem.EncodeToMemory(block)...)
		}
	}

	return string(certificates)
}

func decrypt(text []byte, password string) ([]byte, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, input.Explain(errors.New("no key in PEM"), string(text))
	}

	//nolint:staticcheck // keepalived's users have such keys; file permissions are the real protection
	if !x509.IsEncryptedPEMBlock(block) {
		return text, nil
	}

	//nolint:staticcheck // as above
	der, err := x509.DecryptPEMBlock(block, []byte(password))
	if err != nil {
		return nil, err
	}

	return pem.EncodeToMemory(&pem.Block{Type: block.Type, Bytes: der}), nil
}

// cipherSuites are Go's defaults plus the other AES suites, which OpenSSL offers too. Old servers support only RSA key
// exchange. Go still prefers the strongest suite.
var cipherSuites = func() (ids []uint16) {
	for _, s := range tls.CipherSuites() {
		ids = append(ids, s.ID)
	}

	for _, s := range tls.InsecureCipherSuites() {
		if strings.Contains(s.Name, "_AES_") {
			ids = append(ids, s.ID)
		}
	}

	return ids
}()

// config returns the TLS client configuration for a server name. t may be nil.
func (t *TLS) config(name string) *tls.Config {
	c := &tls.Config{ServerName: name, InsecureSkipVerify: true, MinVersion: tls.VersionTLS10} //nolint:gosec // as keepalived's
	c.CipherSuites = cipherSuites

	if t == nil {
		return c
	}

	c.Certificates = t.Certificates

	if len(t.CA) > 0 {
		c.RootCAs = x509.NewCertPool()
		c.RootCAs.AppendCertsFromPEM(t.CA)

		c.VerifyConnection = func(state tls.ConnectionState) error {
			chain := x509.NewCertPool()
			for _, cert := range state.PeerCertificates[1:] {
				chain.AddCert(cert)
			}
			_, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: c.RootCAs, Intermediates: chain})
			return err
		}
	}

	return c
}
