package trust

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/keyring"
)

// Credentials authenticate this machine to a peer, and the peer to this machine.
type Credentials interface {
	// TLS returns settings for a client or a server that only talks to machines of one role.
	TLS(peer Role) (*tls.Config, error)
}

// Negotiating Credentials choose for each connection how to authenticate, and can withdraw their
// trust while it is open. Client and Serve use these methods in place of TLS.
type Negotiating interface {
	Credentials
	// ClientTLS returns settings for one connection to the machine at address.
	ClientTLS(peer Role, address netip.Addr) (*tls.Config, error)
	// ServerTLS returns settings for the client that has sent hello.
	ServerTLS(peer Role, hello *tls.ClientHelloInfo) (*tls.Config, error)
	// Recheck is called for each request. If it returns an error, the connection is closed.
	Recheck(peer Role, state tls.ConnectionState) error
}

// fixed is Negotiating with nothing to choose.
type fixed struct{ Credentials }

func (f fixed) ClientTLS(peer Role, _ netip.Addr) (*tls.Config, error) { return f.TLS(peer) }

func (f fixed) ServerTLS(peer Role, _ *tls.ClientHelloInfo) (*tls.Config, error) { return f.TLS(peer) }

// Recheck ends a connection whose key file has been replaced.
func (f fixed) Recheck(peer Role, s tls.ConnectionState) error {
	if file, ok := f.Credentials.(KeyFile); ok {
		return file.verify(peer, s)
	}
	return nil
}

func negotiating(c Credentials) Negotiating {
	if n, ok := c.(Negotiating); ok {
		return n
	}
	return fixed{c}
}

// ErrOtherKey says that the other machine does not hold the expected key.
var ErrOtherKey = errors.New("it has another key")

// TLS returns a configuration that accepts the other machine only if it holds the cluster's key for
// the given role, director or agent. It ignores names and dates in certificates, so clocks need not
// agree.
func (k *Key) TLS(peer Role) (*tls.Config, error) {
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "drover " + string(k.role)},
		NotBefore: time.Unix(0, 0),
		NotAfter:  time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // never: RFC 5280, Section 4.1.2.5
	}

	certificate, err := x509.CreateCertificate(rand.Reader, template, template, k.private.Public(), k.private)
	if err != nil {
		return nil, fmt.Errorf("make a certificate: %w", err)
	}

	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		Certificates:       []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: k.private}},
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true, // there is no chain to check; the handshake still proves that the peer holds the pinned key
		VerifyConnection:   func(s tls.ConnectionState) error { return k.verify(peer, s) },
	}, nil
}

func (k *Key) verify(peer Role, s tls.ConnectionState) error {
	if len(s.PeerCertificates) == 0 || !k.public[peer].Equal(s.PeerCertificates[0].PublicKey) {
		return ErrOtherKey
	}
	return nil
}

// A KeyFile implements Credentials with a key file. The file is read for each connection, so the key may appear or
// change at any time.
type KeyFile struct {
	Path string
	Role Role
}

// TLS reads this machine's key file, and returns a configuration that accepts the other machine only if it holds the
// cluster's key for the given role, director or agent.
func (f KeyFile) TLS(peer Role) (*tls.Config, error) {
	k, err := ReadKey(f.Path, f.Role)
	if err != nil {
		return nil, err
	}

	config, err := k.TLS(peer)
	if err == nil {
		config.VerifyConnection = func(s tls.ConnectionState) error { return f.verify(peer, s) }
	}

	return config, err
}

// keys returns the keys that this machine accepts: more than one during a rotation.
func (f KeyFile) keys() ([]*Key, error) {
	read := func(path string) (*Key, error) { return ReadKey(path, f.Role) }
	k, err := read(f.Path)
	if err != nil {
		return nil, err
	}
	return append(keyring.Staged(f.Path, read), k), nil
}

func (f KeyFile) verify(peer Role, s tls.ConnectionState) error {
	keys, err := f.keys()
	if err == nil && !slices.ContainsFunc(keys, func(k *Key) bool { return k.verify(peer, s) == nil }) {
		return ErrOtherKey
	}
	return err
}

// onlyKey returns the text of the only accepted key, or "" during a rotation.
func (f KeyFile) onlyKey() string {
	if keys, _ := f.keys(); len(keys) == 1 { // the next handshake reports the error
		return keys[0].Text()
	}
	return ""
}
