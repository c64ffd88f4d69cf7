package checker

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"

	"github.com/drover-lvs/drover/internal/text/input"
)

// A Flaw is the reason why clients refuse a certificate.
type Flaw string

// The values of Flaw.
const (
	FlawTime  Flaw = "time"  // it has expired, or is not yet valid
	FlawName  Flaw = "name"  // it is for other names
	FlawChain Flaw = "chain" // no trusted CA has signed it, or the server leaves out an intermediate certificate
)

// longestCA leaves room for a few certificates in a director's message to a sender.
const longestCA = 8 << 10

// CheckRoots returns an error if the visit relies on this machine's CAs, and the machine has none. Each certificate
// would then look bad.
func (v *Visit) CheckRoots() error {
	if !v.Verify || v.CA != "" {
		return nil
	}

	roots, err := x509.SystemCertPool()
	if err != nil || roots.Equal(x509.NewCertPool()) {
		return errors.New("it trusts no CA: install ca-certificates there, or set ca in client_check")
	}

	return nil
}

func (v *Visit) compileCA() error {
	switch {
	case v.CA == "":
	case len(v.CA) > longestCA:
		return fmt.Errorf("the file of ca is %w: for public CAs, use verify_certificate alone", &input.TooLargeError{Limit: longestCA})
	case !x509.NewCertPool().AppendCertsFromPEM([]byte(v.CA)):
		return errors.New("expected a certificate in PEM for ca")
	}

	return nil
}

func (v *Visit) tlsConfig() *tls.Config {
	config := (*TLS)(nil).config(v.Host())
	config.InsecureSkipVerify = !v.Verify

	if v.CA != "" {
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM([]byte(v.CA))
	}

	return config
}

func (v *Visit) visitHTTPS(wire *visitConn) Progress {
	secured := tls.Client(wire, v.tlsConfig())
	if err := secured.Handshake(); err != nil {
		return failedHandshake(err)
	}
	return v.fetch(secured)
}

// visitTLS passes if the handshake succeeds, or gets as far as it can without a client's certificate. A server asks
// for that after it has shown its own.
func (v *Visit) visitTLS(wire *visitConn) Progress {
	wasAsked := false
	config := v.tlsConfig()
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		wasAsked = true
		return &tls.Certificate{}, nil
	}

	secured := tls.Client(wire, config)
	err := secured.Handshake()

	lacksCertificate := wasAsked && !errors.Is(err, os.ErrDeadlineExceeded)
	if err != nil && !lacksCertificate {
		return failedHandshake(err)
	}

	_ = secured.CloseWrite() // without this alert, servers log an error
	return Progress{Stage: Passed}
}

func failedHandshake(err error) Progress {
	if refused, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return Progress{Stage: BadCertificate, InTLSHandshake: true, Flaw: flawOf(refused.Err)}
	}
	return Progress{InTLSHandshake: true}
}

func flawOf(err error) Flaw {
	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return FlawName
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return FlawTime
	}

	return FlawChain
}
