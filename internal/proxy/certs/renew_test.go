package certs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/test/engine"
	"github.com/drover-lvs/drover/test/must"
)

var errRefused = &acme.Error{StatusCode: http.StatusBadRequest, ProblemType: "urn:ietf:params:acme:error:dns", Detail: "no such\nname"}

// runFor runs the manager in a synctest bubble.
func (m *Manager) runFor(d time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	m.Run(ctx)
}

func (m *Manager) renewFirst() {
	m.renew(context.Background(), m.config.Load(), m.config.Load().autos[0])
}

func TestRenewalAndBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := filepath.Join(t.TempDir(), "store")
		began := time.Now()
		var mu sync.Mutex
		minutes := map[string][]int{}
		start := func() *Manager {
			m := manager(t, folder, autoConfig("bad.example good.example *.example 192.0.2.1"))
			m.order = func(_ context.Context, _ *Config, a *auto) (string, error) {
				mu.Lock()
				defer mu.Unlock()

				minutes[a.name] = append(minutes[a.name], int(time.Since(began).Minutes()))
				if a.name == "bad.example" {
					return "", errRefused
				}

				return sample{label: "good", names: a.name, life: time.Hour}.pem(), nil
			}

			return m
		}

		start().runFor(10 * time.Minute)
		m := start() // a restart changes nothing
		expect(t, "after a restart", m.served("good.example"), "good")
		m.runFor(60 * time.Minute)
		expect(t, "the orders", fmt.Sprint(minutes), "map[bad.example:[0 1 6 21 66] good.example:[0 40]]")
		expect(t, "the error", m.first().Error, "the authority says: no such name")

		_ = filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error {
			expect(t, "the rights of others on "+path, must.Get(os.Stat(path)).Mode()&0o077, fs.FileMode(0))
			return nil
		})
	})
}

func TestWaitAfterFailure(t *testing.T) {
	limited := &acme.Error{StatusCode: 429, ProblemType: "urn:ietf:params:acme:error:rateLimited", Header: http.Header{"Retry-After": {"86400"}}}
	for _, row := range []struct {
		name           string
		err            error
		count          int
		wait, reloaded time.Duration
	}{
		{"the first refusal", errRefused, 1, time.Minute, 0},
		{"many refusals", errRefused, 9, 6 * time.Hour, 15 * time.Minute},
		{"no contact", errors.New("timeout"), 9, 6 * time.Hour, 0},
		{"a rate limit", limited, 1, day, day},
		{"a rate limit without a time", &acme.Error{StatusCode: 429}, 1, time.Hour, time.Hour},
	} {
		a := &auto{}
		now := time.Now()
		for range row.count {
			a.fail(directory, row.err, now)
		}

		expect(t, row.name, a.record.Failure.Retry.Sub(now), row.wait)
		a.hurry(now)
		expect(t, row.name+", after a reload", a.record.Failure.Retry.Sub(now), row.reloaded)
		expect(t, row.name+", at another authority", a.mayOrder("https://ca.example", now), true)
	}
}

func TestRateLimitCostsOneRequest(t *testing.T) {
	var requests atomic.Int32
	ca := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Retry-After", "7200")
		http.Error(w, `{"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many"}`, http.StatusTooManyRequests)
	}))
	defer ca.Close()

	c := autoConfig("a.example b.example")
	c.ACME.Directory = ca.URL
	m := manager(t, t.TempDir(), c)
	m.order = m.orderByACME

	for _, a := range m.config.Load().autos {
		m.renew(t.Context(), m.config.Load(), a)
		expect(t, "the wait", a.record.Failure.Retry.Sub(a.record.Failure.Last), 2*time.Hour)
	}

	expect(t, "requests", requests.Load(), int32(1))
}

func TestStore(t *testing.T) {
	issuing := func(folder, label string, age time.Duration) *Manager {
		m := manager(t, folder, autoConfig("a.example"))
		m.order = func(context.Context, *Config, *auto) (string, error) {
			return sample{label: label, names: "a.example", age: age}.pem(), nil
		}
		m.renewFirst()
		return m
	}

	stored := func(text string) string {
		return filepath.Dir(write(t, filepath.Join(t.TempDir(), "a.example.json"), text))
	}
	version1 := func(directory string) string {
		return stored(fmt.Sprintf(`{"version": 1, "directory": %q, "pem": %q}`,
			directory, sample{label: "stored", names: "a.example"}.pem()))
	}

	expect(t, "version 1", issuing(version1(directory), "new", 0).served("a.example"), "stored")
	expect(t, "from another authority, at first", manager(t, version1("staging"), autoConfig("a.example")).served("a.example"), "stored")
	expect(t, "from another authority", issuing(version1("staging"), "new", 0).served("a.example"), "new")
	expect(t, "damaged", issuing(stored("{"), "new", 0).served("a.example"), "new")
	expectError(t, "a wrong clock", errors.New(issuing(t.TempDir(), "new", 80*day).first().Error), "clock")

	m := issuing(filepath.Join(stored(""), "a.example.json", "below a file"), "new", 0)
	expect(t, "without a store", m.served("a.example"), "none")
	expectError(t, "without a store", errors.New(m.first().Error), "the store can't be written")
}

func TestChallenge(t *testing.T) {
	folder := t.TempDir()
	response := "token." + strings.Repeat("x", 43)
	old := manager(t, folder, autoConfig("a.example b.example"))
	successor := manager(t, folder, autoConfig("a.example"))

	get := func(m *Manager, host, token string) string {
		w := new(engine.Recorder)
		if !m.ServeChallenge(w, &message.Request{Method: "GET", Host: host, Target: challengePath + token}) {
			return "the site's"
		}
		return w.Body.String()
	}

	a := old.config.Load().autos[0]
	old.setChallenge(a, challenge{Token: "token", Response: response})
	expect(t, "the challenge", get(old, "A.example:80", "token"), response)
	expect(t, "in the successor", get(successor, "a.example", "token"), response)
	expect(t, "another token", get(old, "a.example", "other"), "the site's")
	expect(t, "no token", get(old, "b.example", ""), "the site's")
	expect(t, "another name", get(old, "b.example", "token"), "the site's")
	old.dropChallenge(a)
	expect(t, "afterwards", get(successor, "a.example", "token"), "the site's")
}
