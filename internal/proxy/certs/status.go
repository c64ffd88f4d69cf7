package certs

import (
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/tls"
	"fmt"
	"time"
)

// A State says how long a certificate will serve.
type State string

// The states. A short-lived certificate is Expiring in the last sixth of its lifetime, and Ending in the last twelfth.
const (
	Valid    State = "valid"
	Expiring State = "expiring" // less than 14 days are left
	Ending   State = "ending"   // less than 3 days are left
	Expired  State = "expired"
	Early    State = "not_yet_valid"
	Missing  State = "missing" // none has been issued yet
)

// A Report is the status of all certificates. Its JSON is a stable interface.
type Report struct {
	Certificates []Status     `json:"certificates"`
	Uncovered    []Uncovered  `json:"uncovered_names,omitempty"`
	Peers        []PeerStatus `json:"peers,omitempty"`
}

// A Status describes one certificate.
type Status struct {
	Names     []string  `json:"names"`
	File      string    `json:"file,omitempty"` // absent for an automatic certificate
	State     State     `json:"state"`
	Key       string    `json:"key,omitempty"`
	Issuer    string    `json:"issuer,omitempty"`
	Serial    string    `json:"serial,omitempty"`
	NotBefore time.Time `json:"not_before,omitzero"`
	NotAfter  time.Time `json:"not_after,omitzero"`
	NextOrder time.Time `json:"next_order,omitzero"` // the renewal, or the retry after a failure
	Overdue   bool      `json:"overdue,omitempty"`   // the authority's window for a renewal has passed, as after a revocation
	// Error says why the last order has failed, or why the changed file is not in use.
	Error      string    `json:"error,omitempty"`
	ErrorSince time.Time `json:"error_since,omitzero"`
	StoreError string    `json:"store_error,omitempty"` // the certificate is only in memory
	ChainError string    `json:"chain_error,omitempty"` // the file has a missing, wrong or expired intermediate
}

// Uncovered is a site's name for which a TLS listener has no certificate.
type Uncovered struct {
	Name string `json:"name"`
	Site string `json:"site"` // FILE:LINE
}

// A PeerStatus describes the contact with another node.
type PeerStatus struct {
	Address    string    `json:"address"`
	Synced     time.Time `json:"synced,omitzero"`
	Error      string    `json:"error,omitempty"`
	ErrorSince time.Time `json:"error_since,omitzero"`
}

// Report returns the status at the given time: first the files, then the automatic certificates.
func (m *Manager) Report(now time.Time) Report {
	c := m.config.Load()
	r := Report{Certificates: make([]Status, 0, len(c.files)+len(c.autos))}
	if x := c.index.Load(); x != nil {
		r.Uncovered = x.uncovered
	}

	for _, f := range c.files {
		s := describe(f.slot.Load(), now)
		s.File = f.File
		s.ChainError = *f.fault.Load()

		if t := f.trouble.Load(); t != nil {
			s.Error = t.reason
			s.ErrorSince = t.since
		}

		r.Certificates = append(r.Certificates, s)
	}

	for _, a := range c.autos {
		r.Certificates = append(r.Certificates, a.status(c.directory(), now))
	}

	for _, p := range c.peers {
		if s, self := p.status(); !self {
			r.Peers = append(r.Peers, s)
		}
	}

	return r
}

func (a *auto) status(directory string, now time.Time) Status {
	a.mu.Lock()
	defer a.mu.Unlock()

	pair := a.slot.Load()
	s := describe(pair, now)
	s.Names = []string{a.name}
	s.Overdue = pair != nil && a.info.leaf == pair.Leaf && now.After(a.info.window.End)

	if f := a.record.failed(directory); f.Count > 0 {
		s.Error = f.Reason
		s.ErrorSince = f.Since
		s.NextOrder = f.Retry
	} else if !a.due(directory, now) {
		s.NextOrder = a.renewsAt(pair.Leaf)
	}

	if a.unsaved != nil && pair != nil {
		s.StoreError = a.unsaved.reason
	}

	return s
}

func (p *peer) status() (s PeerStatus, self bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	s = PeerStatus{Address: p.address.String(), Synced: p.synced}
	if p.trouble != nil {
		s.Error = p.trouble.reason
		s.ErrorSince = p.trouble.since
	}

	return s, p.self
}

func describe(pair *tls.Certificate, now time.Time) Status {
	if pair == nil {
		return Status{State: Missing}
	}

	c := pair.Leaf
	s := Status{
		Names:     namesOf(c),
		State:     Valid,
		Key:       c.PublicKeyAlgorithm.String(),
		Issuer:    c.Issuer.CommonName,
		Serial:    c.SerialNumber.Text(16),
		NotBefore: c.NotBefore,
		NotAfter:  c.NotAfter,
	}

	switch key := c.PublicKey.(type) {
	case *rsa.PublicKey:
		s.Key = fmt.Sprint("RSA ", key.N.BitLen())
	case *ecdsa.PublicKey:
		s.Key = "ECDSA " + key.Params().Name
	}

	const day = 24 * time.Hour
	switch left := c.NotAfter.Sub(now); {
	case left < 0:
		s.State = Expired
	case c.NotBefore.Sub(now) > time.Minute: // the authority's clock may be a little ahead
		s.State = Early
	case left < min(3*day, lifetime(c)/12):
		s.State = Ending
	case left < min(14*day, lifetime(c)/6):
		s.State = Expiring
	}

	return s
}

// Date formats a time for messages about certificates.
func Date(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
