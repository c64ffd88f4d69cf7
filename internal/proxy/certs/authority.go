package certs

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/input"
)

// An authority is an ACME server, and this node's account there.
type authority struct {
	directory, email string
	caText           string // the content of ca_file
	http             *http.Client

	mu      sync.Mutex   // one registration at a time; protects what follows
	client  *acme.Client // nil until the account is registered
	refusal error        // why the authority has refused the registration
	retry   time.Time    // until then, all names get that error
}

func (m *Manager) prepareAuthority(settings model.ACME) (*authority, error) {
	ca := &authority{directory: cmp.Or(settings.Directory, acme.LetsEncryptURL), email: settings.Email}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: 10 * time.Second}
	if settings.CAFile != "" {
		var err error
		if ca.caText, err = readFile(settings.CAFile); err != nil {
			return nil, err
		}

		ca.caText = string(input.PlainKeys(ca.caText))
		if _, err := parseChain(ca.caText); err != nil {
			return nil, fmt.Errorf("%s: %w", settings.CAFile, err)
		}

		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		transport.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(ca.caText))
	}

	old := m.config.Load().authority
	if old != nil && old.directory == ca.directory && old.email == ca.email && old.caText == ca.caText {
		return old, nil
	}

	ca.http = &http.Client{Transport: transport, Timeout: 30 * time.Second}
	return ca, nil
}

// account returns a client whose account is registered.
func (ca *authority) account(ctx context.Context, s store) (*acme.Client, error) {
	ca.mu.Lock()
	defer ca.mu.Unlock()

	if ca.client != nil {
		return ca.client, nil
	} else if time.Now().Before(ca.retry) {
		return nil, ca.refusal
	}

	key, err := s.accountKey()
	if err != nil {
		return nil, err
	}

	client := &acme.Client{
		Key:          key,
		DirectoryURL: ca.directory,
		HTTPClient:   ca.http,
		UserAgent:    "drover",
		RetryBackoff: retryRequest,
	}

	account := &acme.Account{}
	if ca.email != "" {
		account.Contact = []string{"mailto:" + ca.email}
	}

	switch _, err := client.Register(ctx, account, acme.AcceptTOS); {
	case errors.Is(err, acme.ErrAccountAlreadyExists):
		if ca.email != "" {
			_, _ = client.UpdateReg(ctx, account) // an old contact must not stop a renewal
		}
	case err != nil:
		if _, refused, limit := explain(err, time.Now()); refused {
			ca.refusal = err
			ca.retry = time.Now().Add(max(min(limit, longestLimit), backoff[0]/2))
		}
		return nil, err
	}

	ca.client = client
	return client, nil
}

// forgetAccount makes the next order register again, if err says that the authority has lost the account.
func (ca *authority) forgetAccount(err error) {
	e, ok := errors.AsType[*acme.Error](err)
	if ok && strings.HasSuffix(e.ProblemType, ":accountDoesNotExist") {
		ca.mu.Lock()
		defer ca.mu.Unlock()
		ca.client = nil
	}
}

// retryRequest returns the wait before one request is repeated, or 0 to give up. The library's own
// repeats it for ever, even against a rate limit.
func retryRequest(n int, _ *http.Request, r *http.Response) time.Duration {
	switch {
	case r.StatusCode == http.StatusBadRequest && n <= 10: // a stale nonce
		return time.Duration(n) * 20 * time.Millisecond
	case r.StatusCode >= 500 && n <= 2 && r.Header.Get("Retry-After") == "":
		return time.Duration(n) * time.Second
	}

	return 0
}

// explain returns an order's error as one line, whether the authority has refused the order, and
// how long it asks to wait.
func explain(err error, now time.Time) (reason string, refused bool, limit time.Duration) {
	if e, ok := errors.AsType[*acme.AuthorizationError](err); ok {
		refused = true
		if len(e.Errors) > 0 {
			err = e.Errors[0]
		}
	} else if e, ok := errors.AsType[*acme.OrderError](err); ok {
		refused = true
		if e.Problem != nil {
			err = e.Problem
		}
	}

	reason = err.Error()
	if e, ok := errors.AsType[*acme.Error](err); ok {
		reason = "the authority says: " + cmp.Or(e.Detail, e.ProblemType, http.StatusText(e.StatusCode))
		if _, limited := acme.RateLimit(e); limited || e.StatusCode == http.StatusTooManyRequests {
			limit = time.Hour
		}
		limit = retryAfter(e.Header, now, limit)
		refused = refused || e.ProblemType != "" // without a type, a proxy on the way has answered
	} else if e, ok := errors.AsType[*url.Error](err); ok {
		reason = "can't reach the authority: " + e.Err.Error()
	} else if errors.Is(err, context.DeadlineExceeded) {
		reason = fmt.Sprint("the authority has not finished the order in ", orderTimeout)
	}

	return oneLine(reason), refused, limit
}

func retryAfter(h http.Header, now time.Time, otherwise time.Duration) time.Duration {
	if seconds, err := strconv.ParseUint(h.Get("Retry-After"), 10, 31); err == nil {
		return time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(h.Get("Retry-After")); err == nil {
		return at.Sub(now)
	}
	return otherwise
}

// oneLine makes another machine's text safe to print.
func oneLine(text string) string {
	return input.Clip(strings.Join(strings.FieldsFunc(text, func(c rune) bool { return c == ' ' || !strconv.IsPrint(c) }), " "))
}
