package cluster

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/net/trust"
)

// Credentials authenticate directors and agents to each other: by their certificates if both are members, and by the
// shared key files otherwise. They need no session, and notice when the machine joins or leaves.
//
// A client asks for the certificate by sending the cluster's ID as the server name, which Drover 0.2.0 ignores. Dates
// don't count here, so a wrong clock or a missed renewal hides no server from its directors.
type Credentials struct {
	folder string
	file   trust.KeyFile

	mu      sync.Mutex
	session *Session // on the disk alone
}

var _ trust.Negotiating = (*Credentials)(nil)

// NewCredentials returns the credentials of the machine with this cluster folder and key file. One
// of them may be missing.
func NewCredentials(folder string, file trust.KeyFile) *Credentials {
	return &Credentials{folder: folder, file: file}
}

// member returns nil unless this machine is a member that can act in the role of its key file.
func (c *Credentials) member() *Session {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.session == nil || !c.session.stillMember() {
		var err error
		if c.session, err = load(c.folder); err != nil { // the agent reports a damaged folder
			return nil
		}
	}

	if m := c.session.Self(); c.session.Err() != nil || c.file.Role == trust.Director && !m.Has(Director) {
		return nil
	}

	return c.session
}

// TLS returns the settings for a peer at an unknown address. It fails if this machine has no way to authenticate.
func (c *Credentials) TLS(peer trust.Role) (*tls.Config, error) {
	return c.ClientTLS(peer, netip.Addr{})
}

// ClientTLS returns settings for one connection. At a member's address, it accepts only that member.
func (c *Credentials) ClientTLS(peer trust.Role, address netip.Addr) (*tls.Config, error) {
	s := c.member()
	if s == nil {
		return c.file.TLS(peer)
	}

	config, err := s.OpenTLS()
	if err != nil {
		return nil, err
	}

	own := &config.Certificates[0]
	config.ServerName = s.self.Cluster
	config.InsecureSkipVerify = true // VerifyConnection checks the server
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own, nil }

	config.VerifyConnection = func(state tls.ConnectionState) error {
		there := slices.DeleteFunc(s.Roster().Machines, func(m Machine) bool { return m.Address.Addr() != address })
		m, _ := s.Identify(state)
		if len(there) > 0 && !slices.ContainsFunc(there, func(o Machine) bool { return o.ID == m.ID }) {
			return untrusted{fmt.Errorf("it lacks the certificate of %s, which has this address", there[0].Name)}
		}

		if s.certifies(state) {
			return s.checkRole(peer, state)
		}

		shared, err := c.file.TLS(peer)
		if err != nil {
			return untrusted{fmt.Errorf("%w: run drover cluster join there", ErrStranger)}
		}

		own = &shared.Certificates[0]
		return shared.VerifyConnection(state)
	}

	return config, nil
}

// ServerTLS returns the settings for a client.
func (c *Credentials) ServerTLS(peer trust.Role, hello *tls.ClientHelloInfo) (*tls.Config, error) {
	s := c.member()
	if s == nil || hello.ServerName != s.self.Cluster {
		return c.file.TLS(peer)
	}

	config, err := s.ServerTLS()
	if err != nil {
		return nil, err
	}

	config.VerifyConnection = func(state tls.ConnectionState) error { return s.checkRole(peer, state) }
	return config, nil
}

// Recheck fails if the other machine has been removed, or a member's key file has been replaced, since the handshake.
func (c *Credentials) Recheck(peer trust.Role, state tls.ConnectionState) error {
	s := c.member()
	switch {
	case s != nil && s.certifies(state):
		return s.checkRole(peer, state)
	case s == nil && len(state.PeerCertificates) == 1: // key files make no chain
		return nil
	case s == nil:
		return untrusted{ErrNotMember}
	}

	shared, err := c.file.TLS(peer)
	if err != nil {
		return untrusted{err}
	}

	return shared.VerifyConnection(state)
}

// certifies reports whether the peer claims to have a certificate of this cluster.
func (s *Session) certifies(state tls.ConnectionState) bool {
	return len(state.PeerCertificates) > 0 &&
		slices.Equal(state.PeerCertificates[0].RawIssuer, s.authority().RawSubject)
}

// checkRole checks that the peer is a member that may act in the role. Every member runs an agent.
func (s *Session) checkRole(peer trust.Role, state tls.ConnectionState) error {
	m, err := s.Identify(state)
	if err == nil && peer != trust.Agent && !m.Has(Role(peer)) {
		err = errors.New(m.Name + " is not a " + string(peer))
	}
	if err != nil {
		return untrusted{err}
	}

	return nil
}

// An untrusted error counts as trust.ErrOtherKey, with a more exact text.
type untrusted struct{ error }

func (u untrusted) Unwrap() []error { return []error{u.error, trust.ErrOtherKey} }
