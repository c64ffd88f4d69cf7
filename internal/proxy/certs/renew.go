package certs

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"time"
)

// orderTimeout bounds one order, and the life of its challenge.
const orderTimeout = 3 * time.Minute

// renew gets a certificate for a name: from the store, where another process may have put it, from
// a peer, or from the authority.
func (m *Manager) renew(ctx context.Context, c *Config, a *auto) {
	directory := c.authority.directory
	unlock, err := m.store.lock(a.name)
	if errors.Is(err, errLocked) {
		return
	} else if err != nil { // a certificate that can't be stored would be ordered again at each start
		m.failed(c, a, fmt.Errorf("the store can't be written: %w", err))
		return
	}
	defer unlock()

	m.restore(a)
	if !a.mayOrder(directory, time.Now()) {
		m.save(a)
		return
	}

	if !m.claim(ctx, c, a) || !a.mayOrder(directory, time.Now()) {
		return
	}

	limited, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()

	pem, err := m.order(limited, c, a)
	m.dropChallenge(a)
	if err == nil {
		err = m.accept(a, directory, pem)
	}
	if err != nil && ctx.Err() == nil {
		m.failed(c, a, err)
	}

	m.save(a)
	m.broadcast(ctx, c, peerMessage{Records: map[string]record{a.name: a.shared()}})
}

// accept puts a certificate from the authority into use.
func (m *Manager) accept(a *auto, directory, pem string) error {
	pair, err := parseFor(a.name, pem)
	if err != nil {
		return err
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	earlier := a.record.Failure
	a.install(pair, directory, pem)
	m.options.Log.Info("A certificate was issued", "name", a.name, "expires", pair.Leaf.NotAfter)

	if a.due(directory, time.Now()) { // without a wait, orders would follow each other for ever
		a.record.Failure = earlier
		return errors.New("the new certificate is due for renewal already: check this machine's clock")
	}

	return nil
}

func (m *Manager) failed(c *Config, a *auto, err error) {
	f := a.fail(c.authority.directory, err, time.Now())
	m.options.Log.Warn("Ordering a certificate has failed", "name", a.name, "error", f.Reason, "retry", f.Retry)
}

// parseFor parses a chain with its key, which must be for the name.
func parseFor(name, pem string) (*tls.Certificate, error) {
	pair, err := parsePair("the chain", pem, "the key", pem)
	if err == nil && pair.Leaf.VerifyHostname(name) != nil {
		return nil, fmt.Errorf("the certificate is not for %s", name)
	}
	return pair, err
}

// restore takes from the store what is newer than a's state. A damaged record costs an order.
func (m *Manager) restore(a *auto) {
	r, err := m.store.record(a.name)
	var pair *tls.Certificate
	if err == nil && r.PEM != "" {
		pair, err = parseFor(a.name, r.PEM)
	}
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			m.options.Log.Warn("A stored certificate can't be used", "name", a.name, "error", err)
		}
		return
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	if old := a.slot.Load(); pair != nil && (old == nil || pair.Leaf.NotBefore.After(old.Leaf.NotBefore)) {
		a.install(pair, r.Directory, r.PEM)
	}

	if r.PEM == a.record.PEM && r.Failure.Last.After(a.record.Failure.Last) {
		a.record.Failure = r.Failure
	}
}

// save stores a's record. If that fails, the status says so, and renew tries again.
func (m *Manager) save(a *auto) {
	a.saving.Lock()
	defer a.saving.Unlock()

	a.mu.Lock()
	r := a.record
	a.mu.Unlock()

	err := m.store.setRecord(a.name, r)

	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		a.unsaved = nil
	} else {
		a.unsaved = &trouble{cmp.Or(a.unsaved, &trouble{since: time.Now()}).since, err.Error()}
	}
}
