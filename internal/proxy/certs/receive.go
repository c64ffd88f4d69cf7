package certs

import (
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"golang.org/x/crypto/acme"
)

// clockSkew is how far a peer's certificate may begin in the future.
const clockSkew = 5 * time.Minute

// receive takes what a peer has sent for the configured names. It returns the error of a certificate that it refuses.
func (m *Manager) receive(c *Config, from peerMessage) (refused error) {
	for name, answer := range from.Challenges {
		a := c.autoNamed[name]
		if a != nil && (answer.Token == "" || keyAuthorization.MatchString(answer.Response)) {
			m.setChallenge(a, answer)
		}
	}

	for name, r := range from.Records {
		a := c.autoNamed[name]
		if a == nil {
			continue
		}

		taken, err := a.adopt(c.authority, r, time.Now())
		if err != nil {
			refused = fmt.Errorf("its certificate for %s is refused: %w", name, err)
		} else if taken {
			m.options.Log.Info("A peer has sent a certificate", "name", name, "expires", a.slot.Load().Leaf.NotAfter)
			m.dropChallenge(a)
		}

		if a.adoptFailure(c.directory(), r.Failure, time.Now()) || taken {
			m.save(a)
		}
	}

	return refused
}

// adopt puts a peer's certificate into use, if it is newer than this node's and passes the checks.
func (a *auto) adopt(ca *authority, r record, now time.Time) (taken bool, err error) {
	if r.PEM == "" || r.Directory != ca.directory {
		return false, nil
	}

	pair, err := parseFor(a.name, r.PEM)
	switch {
	case err != nil:
		return false, err
	case !pair.Leaf.NotBefore.After(a.have(ca.directory)) || now.After(pair.Leaf.NotAfter):
		return false, nil
	case pair.Leaf.NotBefore.After(now.Add(clockSkew)):
		return false, fmt.Errorf("it is valid only from %s: check both clocks", Date(pair.Leaf.NotBefore))
	}

	// The roots of a private or staging authority are unknown. Then a node demands no more than its
	// own certificate offers.
	if err := ca.verify(r.PEM); err != nil {
		own := a.shared()
		if ca.directory == acme.LetsEncryptURL || own.Directory == ca.directory && ca.verify(own.PEM) == nil {
			return false, err
		}
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	taken = pair.Leaf.NotBefore.After(a.issued(ca.directory))
	if taken {
		a.install(pair, r.Directory, r.PEM)
	}

	return taken, nil
}

// verify checks that a chain leads to a root of the system or of ca_file. It ignores the time.
func (ca *authority) verify(pem string) error {
	chain, err := parseChain(pem)
	if err != nil {
		return err
	}

	options := x509.VerifyOptions{Intermediates: x509.NewCertPool(), CurrentTime: renewalTime(chain[0])}
	if options.Roots, err = x509.SystemCertPool(); err != nil {
		options.Roots = x509.NewCertPool()
	}

	options.Roots.AppendCertsFromPEM([]byte(ca.caText))
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}

	if _, err := chain[0].Verify(options); err != nil {
		return errors.New("no authority that this machine trusts has issued it")
	}

	return nil
}

// adoptFailure makes this node wait as long as a peer that the authority has refused, so that more
// nodes don't make more orders.
func (a *auto) adoptFailure(directory string, f failure, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()

	if !f.Refused || f.Directory != directory || !a.due(directory, now) {
		return false
	}

	isNewer := f.Last.After(a.record.Failure.Last)
	triesAnyway := a.hurried && !f.Limited
	if !isNewer || triesAnyway {
		return false
	}

	if latest := now.Add(backoff[len(backoff)-1]); f.Retry.After(latest) { // a peer can't put a renewal off for long
		f.Retry = latest
	}

	f.Reason = oneLine(f.Reason)
	a.record.Failure = f
	return true
}
