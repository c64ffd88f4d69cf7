package certs

import (
	"context"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestRenewalFollowsTheWindow(t *testing.T) {
	for name, row := range map[string]struct {
		from time.Duration // the start of the window, after that of the certificate
		err  error
		want string // the minutes of the orders
	}{
		"early":               {from: 30 * time.Minute, want: "[0 30 60]"},
		"after its own time":  {from: day, want: "[0 80]"},
		"each one is revoked": {from: -day, want: "[0 0 60]"},
		"no answer":           {err: errors.New("timeout"), want: "[0 80]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := manager(t, t.TempDir(), autoConfig("a.example"))
			began := time.Now()
			var minutes []int
			m.order = func(context.Context, *Config, *auto) (string, error) {
				minutes = append(minutes, int(time.Since(began).Minutes()))
				return sample{names: "a.example", life: 2 * time.Hour}.pem(), nil
			}

			m.window = func(_ context.Context, _ *authority, leaf *x509.Certificate) (w window, _ time.Duration, _ error) {
				if row.err == nil {
					w = window{leaf.NotBefore.Add(row.from), leaf.NotBefore.Add(row.from + time.Second)}
				}
				return w, time.Second, row.err
			}

			m.runFor(85 * time.Minute)
			expect(t, name, fmt.Sprint(minutes), row.want)
			expect(t, name+": overdue", m.Report(time.Now()).Certificates[0].Overdue, false)
		})
	}
}

func TestRevokedCertificateIsOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := manager(t, t.TempDir(), autoConfig("a.example"))
		var refusal error
		m.order = func(context.Context, *Config, *auto) (string, error) {
			return sample{names: "a.example", life: day}.pem(), refusal
		}

		m.window = func(context.Context, *authority, *x509.Certificate) (window, time.Duration, error) {
			refusal = errors.New("refused")
			return window{time.Now().Add(-day), time.Now().Add(-time.Hour)}, 0, nil
		}

		m.runFor(time.Minute)
		s := m.Report(time.Now()).Certificates[0]
		expect(t, "the status", fmt.Sprintf("%s %t %s", s.State, s.Overdue, s.Error), "valid true refused")
	})
}

func TestAskWindow(t *testing.T) {
	// The example of RFC 9773, Section 4.1.
	leaf := &x509.Certificate{SerialNumber: big.NewInt(0x87654321), AuthorityKeyId: must.Get(hex.DecodeString("69885B6B87464041E1B37B847BA0AE2CDE01C8D4"))}
	const good = `{"suggestedWindow": {"start": "2025-01-02T04:00:00Z", "end": "2025-01-03T04:00:00Z"}}`
	for name, row := range map[string]struct{ field, path, answer, retry, want string }{
		"a window":    {"renewalInfo", "/info/", good, "7200", "24h0m0s 2h0m0s <nil>"},
		"no wait":     {"renewalInfo", "/info", good, "", "24h0m0s 6h0m0s <nil>"},
		"without ARI": {"other", "/info", good, "", "0s 24h0m0s <nil>"},
		"unknown":     {"renewalInfo", "/other", good, "", "0s 0s it answers 404 Not Found"},
		"no start":    {"renewalInfo", "/info", `{"suggestedWindow": {"end": "2025-01-03T04:00:00Z"}}`, "", "0s 0s its answer has no valid window"},
	} {
		mux := http.NewServeMux()
		mux.HandleFunc("/dir", func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `{%q: "http://%s%s"}`, row.field, r.Host, row.path)
		})

		mux.HandleFunc("/info/aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", row.retry)
			fmt.Fprint(w, row.answer)
		})

		server := httptest.NewServer(mux)
		w, wait, err := fetchWindow(t.Context(), &authority{directory: server.URL + "/dir", http: server.Client()}, leaf)
		server.Close()
		expect(t, name, fmt.Sprint(w.End.Sub(w.Start), wait, err), row.want)
	}
}
