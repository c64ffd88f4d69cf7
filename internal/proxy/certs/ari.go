package certs

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"
)

// How often the authority is asked about a name. The shortest time also spaces the orders if it
// wants each certificate replaced.
const (
	shortestPoll = time.Hour
	usualPoll    = 6 * time.Hour
	longestPoll  = 24 * time.Hour
)

// A window is when the authority wants a certificate renewed (RFC 9773). A revoked certificate's window is in the past.
type window struct{ Start, End time.Time }

// renewalInfo is what the authority has last said of a name. It is not stored: each start asks again.
type renewalInfo struct {
	leaf     *x509.Certificate // that window and renew are for
	window   window
	renew    time.Time // a random time in the window
	nextPoll time.Time
}

// renewsAt returns when leaf is due. The authority can only bring that forward. The caller holds a.mu.
func (a *auto) renewsAt(leaf *x509.Certificate) time.Time {
	if a.info.leaf == leaf && a.info.renew.Before(renewalTime(leaf)) {
		return a.info.renew
	}
	return renewalTime(leaf)
}

// toPoll returns the certificate if it is time to ask the directory about it, or nil.
func (a *auto) toPoll(directory string, now time.Time) *x509.Certificate {
	a.mu.Lock()
	defer a.mu.Unlock()

	if now.Before(a.info.nextPoll) || a.due(directory, now) {
		return nil
	}

	return a.slot.Load().Leaf
}

// pollRenewals asks for the windows of those certificates whose turn it is.
func (m *Manager) pollRenewals(ctx context.Context, c *Config) {
	for _, a := range c.autos {
		leaf := a.toPoll(c.directory(), time.Now())
		if leaf == nil {
			continue
		}

		w, wait, err := m.window(ctx, c.authority, leaf)
		if ctx.Err() != nil {
			return
		} else if err != nil {
			m.options.Log.Warn("Asking the authority when to renew has failed",
				"name", a.name, "error", oneLine(err.Error()))
		}

		a.mu.Lock()
		a.info.nextPoll = time.Now().Add(min(max(wait, shortestPoll), longestPoll))

		if w.End.After(w.Start) && (a.info.leaf != leaf || a.info.window != w) {
			a.info.leaf = leaf
			a.info.window = w
			a.info.renew = w.Start.Add(rand.N(w.End.Sub(w.Start)))
		}
		a.mu.Unlock()
	}
}

// fetchWindow returns a certificate's window, and the time until the next question. Without ARI, the window is zero.
// golang.org/x/crypto/acme does not know ARI.
func fetchWindow(ctx context.Context, ca *authority, leaf *x509.Certificate) (w window, wait time.Duration, err error) {
	var directory struct{ RenewalInfo string }
	if wait, err = ca.get(ctx, ca.directory, &directory); err != nil {
		return w, wait, err
	} else if directory.RenewalInfo == "" {
		return w, longestPoll, nil
	}

	var answer struct{ SuggestedWindow window }
	if wait, err = ca.get(ctx, strings.TrimSuffix(directory.RenewalInfo, "/")+"/"+certificateID(leaf), &answer); err != nil {
		return w, wait, err
	}

	w = (window{answer.SuggestedWindow.Start.UTC(), answer.SuggestedWindow.End.UTC()})
	if w.Start.IsZero() || !w.End.After(w.Start) {
		return window{}, wait, errors.New("its answer has no valid window")
	}

	if wait <= 0 {
		wait = usualPoll
	}

	return w, wait, nil
}

// certificateID follows RFC 9773, Section 4.1: the serial number is as in DER, with room for a sign bit.
func certificateID(c *x509.Certificate) string {
	serial := c.SerialNumber.FillBytes(make([]byte, c.SerialNumber.BitLen()/8+1))
	return base64.RawURLEncoding.EncodeToString(c.AuthorityKeyId) + "." + base64.RawURLEncoding.EncodeToString(serial)
}

// get decodes the JSON at a URL, and returns the answer's Retry-After.
func (ca *authority) get(ctx context.Context, url string, value any) (time.Duration, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0, err
	}

	request.Header.Set("User-Agent", "drover")

	response, err := ca.http.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()

	wait := retryAfter(response.Header, time.Now(), 0)
	if response.StatusCode != http.StatusOK {
		return wait, fmt.Errorf("it answers %s", response.Status)
	}

	return wait, json.NewDecoder(io.LimitReader(response.Body, largestFile)).Decode(value)
}
