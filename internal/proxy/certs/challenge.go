package certs

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

const challengePath = "/.well-known/acme-challenge/"

// A challenge is the answer that the authority expects for a name. The zero value is none.
type challenge struct {
	Token    string    `json:"token,omitempty"` // for http-01
	Response string    `json:"response,omitempty"`
	PEM      string    `json:"pem,omitempty"` // for tls-alpn-01
	Until    time.Time `json:"until,omitzero"`
}

// keyAuthorization matches the response to an http-01 challenge (RFC 8555, Section 8.1).
var keyAuthorization = lazy.Compile(`^[\w=-]{1,256}\.[\w-]{43}$`)

// setChallenge makes this process answer a challenge, and through the store also its successor.
func (m *Manager) setChallenge(a *auto, c challenge) {
	c.Until = time.Now().Add(orderTimeout)
	a.mu.Lock()
	a.challenge = c
	a.mu.Unlock()
	_ = m.store.write(a.name+".challenge", c) // only an upgrade at this moment needs it, and save reports a broken store
}

func (m *Manager) dropChallenge(a *auto) {
	a.mu.Lock()
	a.challenge = challenge{}
	a.mu.Unlock()
	_ = privsep.Remove(m.store.path(a.name + ".challenge")) // it expires anyway
}

// challengeFor returns the latest challenge for a configured name.
func (m *Manager) challengeFor(name string) (c challenge) {
	a := m.config.Load().autoNamed[name]
	if a == nil {
		return c
	}

	_ = m.store.read(name+".challenge", &c) // usually there is none

	a.mu.Lock()
	defer a.mu.Unlock()

	if a.challenge.Until.After(c.Until) {
		c = a.challenge
	}
	if time.Now().After(c.Until) {
		return challenge{}
	}

	return c
}

// ServeChallenge answers a request for a pending challenge, and reports whether it did. Other
// tokens are left to the site, whose servers may order certificates of their own.
func (m *Manager) ServeChallenge(w message.ResponseWriter, r *message.Request) bool {
	token, ok := strings.CutPrefix(r.Target, challengePath)
	token, _, _ = strings.Cut(token, "?")
	if !ok || token == "" || r.Method != http.MethodGet || r.ContentLength != 0 {
		return false
	}

	c := m.challengeFor(strings.Clone(route.HostName(r.Host)))
	if c.Token != token {
		return false
	}

	w.Header().Set("Date", message.Date())
	w.Header().Set("Content-Type", "text/plain")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = io.WriteString(w, c.Response) // the authority reports it

	return true
}

func (m *Manager) challengeCertificate(name string) (*tls.Certificate, error) {
	c := m.challengeFor(name)
	if c.PEM == "" {
		return nil, fmt.Errorf("no challenge is pending for %q", name)
	}
	return parseFor(name, c.PEM)
}
