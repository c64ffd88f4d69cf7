package cluster

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"time"
)

// OpenTLS returns settings for a server that strangers may reach, in order to join. It checks no client certificate:
// handlers call Peer.
func (s *Session) OpenTLS() (*tls.Config, error) {
	c, err := readCertificate(CertificateFile(s.folder))
	if err != nil {
		return nil, err
	}

	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{{Certificate: [][]byte{c.Raw, s.authority().Raw}, PrivateKey: s.self.SigningKey, Leaf: c}},
		ClientAuth:             tls.RequestClientCert,
		SessionTicketsDisabled: true,
	}, nil
}

// ServerTLS returns settings for a server that admits only members with a certificate of a current CA. To end the
// connections of a machine that is removed later, call Peer again after each change of the roster.
func (s *Session) ServerTLS() (*tls.Config, error) {
	config, err := s.OpenTLS()
	if err != nil {
		return nil, err
	}

	config.ClientAuth = tls.RequireAnyClientCert
	config.VerifyConnection = func(state tls.ConnectionState) error {
		m, err := s.Peer(state)
		if err == nil && !s.certified(state.PeerCertificates[0]) {
			return fmt.Errorf("%s has a certificate of a former CA: %w", m.Name, ErrExpired)
		}
		return err
	}

	return config, nil
}

// ClientTLS returns settings for a connection to the member with this ID, or to any member if id is empty.
func (s *Session) ClientTLS(id string) (*tls.Config, error) {
	config, err := s.OpenTLS()
	if err != nil {
		return nil, err
	}

	config.InsecureSkipVerify = true // VerifyConnection checks the roster, not a host name
	config.VerifyConnection = func(state tls.ConnectionState) error {
		m, err := s.Identify(state)
		if err == nil && id != "" && m.ID != id {
			return fmt.Errorf("%s has answered in place of %s", m.Name, id)
		}
		return err
	}

	return config, nil
}

// Peer returns the member at the other end of a connection, by the current roster. It may return ErrStranger,
// ErrRevoked or ErrExpired.
func (s *Session) Peer(state tls.ConnectionState) (Machine, error) {
	m, err := s.Identify(state)
	if err != nil {
		return Machine{}, err
	}

	c := state.PeerCertificates[0]
	now := time.Now()
	if now.Before(c.NotBefore) || now.After(c.NotAfter) {
		return Machine{}, fmt.Errorf("%s: %w", m.Name, ErrExpired)
	}

	return m, nil
}

// Identify is Peer without the dates. A machine that was off for long, or while the CA was replaced, can thus renew its
// certificate, unless it was removed.
func (s *Session) Identify(state tls.ConnectionState) (Machine, error) {
	if len(state.PeerCertificates) == 0 {
		return Machine{}, ErrStranger
	}

	c := state.PeerCertificates[0]
	m, err := s.current().roster.member(c.Subject.CommonName)
	// A former director still has the CA's key, so the roster's key decides. Only a removed machine
	// is known by the CA alone.
	hasWrongKey := err == nil && !m.SigningKey.Equal(keyOf(c))
	isUnknown := err != nil && !s.certified(c)
	if hasWrongKey || isUnknown {
		return Machine{}, ErrStranger
	}

	return m, err
}

// MayAsk returns nil if the cluster port should read a client's request. A present or removed
// member may always ask. A client without a certificate wants to join, and may ask only while a
// token of this machine has not expired.
func (s *Session) MayAsk(state tls.ConnectionState) error {
	if len(state.PeerCertificates) > 0 {
		if _, err := s.Identify(state); !errors.Is(err, ErrRevoked) {
			return err
		}
		return nil
	}

	valid := func(i Invitation) bool { return i.By == s.self.ID && !time.Now().After(i.Expires) }
	if !slices.ContainsFunc(s.Roster().Invitations, valid) {
		return refuse("this token has expired, or was withdrawn: %s", getNewToken)
	}

	return nil
}
