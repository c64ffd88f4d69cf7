package verdict

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"net"
	"sync"
	"time"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// A keyring has the certificates of all labs.
type keyring struct {
	good    tls.Certificate
	bad     map[Behaviour]tls.Certificate // each has one flaw
	trusted []byte                        // in PEM, for clients and the client_check
	roots   *x509.CertPool                // the same
}

var certificates = sync.OnceValue(func() keyring {
	const month = 30 * 24 * time.Hour

	k := keyring{roots: x509.NewCertPool()}
	issue := func(name string, life time.Duration, isTrusted bool) tls.Certificate {
		certificate, key := selfsigned.PEM(&x509.Certificate{
			SerialNumber: big.NewInt(1),
			Subject:      pkix.Name{CommonName: name},
			DNSNames:     []string{name},
			NotBefore:    time.Now().Add(-month),
			NotAfter:     time.Now().Add(life),
		})
		if isTrusted {
			k.trusted = append(k.trusted, certificate...)
		}

		return must.Get(tls.X509KeyPair(certificate, key))
	}

	k.good = issue(siteName, 12*month, true)
	k.bad = map[Behaviour]tls.Certificate{
		WrongName:     issue("other."+zone, 12*month, true),
		Expired:       issue(siteName, -time.Hour, true),
		UnknownIssuer: issue(siteName, 12*month, false),
	}

	k.roots.AppendCertsFromPEM(k.trusted)
	return k
})

// greetTLS does the handshake of a client that verifies the certificate.
func greetTLS(socket net.Conn) (dialog, error) {
	conn := tls.Client(socket, &tls.Config{ServerName: siteName, RootCAs: certificates().roots})

	err := conn.Handshake()
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return nil, errors.New("bad certificate") // the error's own text has the time of day
	}
	if err != nil {
		return nil, failure("handshake", err)
	}

	return newHTTPDialog(conn), nil
}

// serverTLS returns the server's side of TLS, with the application's certificate.
func serverTLS(socket net.Conn, a Application) net.Conn {
	certificate, isBad := certificates().bad[a.Does]
	if !isBad {
		certificate = certificates().good
	}

	return tls.Server(socket, &tls.Config{Certificates: []tls.Certificate{certificate}})
}
