package notify

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A hookServer is a web hook without sockets, so that it runs on synctest's clock.
type hookServer struct {
	// refuse answers a call that the server doesn't take, and reports whether it did.
	refuse func(w http.ResponseWriter, r *http.Request, text string) bool

	mu    sync.Mutex // protects what follows, and the calls of refuse
	calls []time.Time
	taken []string
}

func (s *hookServer) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	w := httptest.NewRecorder()
	if r.Method == http.MethodPost {
		var body struct {
			Message string
			Text    struct{ Content string }
		}

		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			return nil, err
		}

		s.calls = append(s.calls, time.Now())
		if text := body.Message + body.Text.Content; s.refuse == nil || !s.refuse(w, r, text) {
			s.taken = append(s.taken, text)
		}
	}

	return w.Result(), nil
}

func (s *hookServer) messages() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.taken)
}

func (s *hookServer) notifier(t *testing.T, kind string) *Notifier {
	n := New(slog.New(slog.DiscardHandler))
	n.transport = s
	n.Set(&config.Config{Global: config.Global{RouterID: "lvs1"}, Drover: config.Drover{Alerts: config.AlertEvents, Webhooks: []config.Webhook{{Kind: kind, URL: "http://192.0.2.1/hook"}}}})
	t.Cleanup(func() { n.Close(time.Second) })
	return n
}

func alert(message string) status.Event {
	return status.Event{Kind: status.KindServer, State: "DOWN", Level: slog.LevelWarn, Message: message, Time: time.Now()}
}

// results returns the counters of a Notifier with one receiver.
func results(t *testing.T, n *Notifier) string {
	t.Helper()

	registry := prometheus.NewRegistry()
	registry.MustRegister(n)

	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}

	samples := families[0].GetMetric()
	return fmt.Sprintf("%v delivered, %v lost", samples[0].GetCounter().GetValue(), samples[1].GetCounter().GetValue())
}

// TestRobotRateLimit: two directors share a robot with WeCom's limits. All alerts of a long storm arrive, in order.
func TestRobotRateLimit(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := &hookServer{}
		s.refuse = func(_ http.ResponseWriter, _ *http.Request, text string) bool {
			if n := len(s.calls); n > 20 && time.Since(s.calls[n-21]) < time.Minute || len(text) > 2048 {
				t.Errorf("call %d, of %d bytes, is over the limit", n, len(text))
			}
			return false
		}

		first := s.notifier(t, "wecom")
		second := s.notifier(t, "wecom")
		var want, got []string
		for i := range 600 {
			want = append(want, fmt.Sprintf("[lvs1] first director, alert %d", i))
			first.Emit(alert(strings.TrimPrefix(want[i], "[lvs1] ")))
			second.Emit(alert("the second director has a longer text"))
			time.Sleep(300 * time.Millisecond)
		}

		time.Sleep(time.Minute)
		for _, text := range s.messages() {
			if strings.Contains(text, "first") {
				got = append(got, strings.Split(text, "\n")...)
			}
		}

		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("lines (-want +got):\n%s", diff)
		}
	})
}

// TestAlertBehindRoutine: an alert doesn't wait for the messages of a large site's start.
func TestAlertBehindRoutine(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := &hookServer{}
		n := s.notifier(t, "wecom")
		for range 2000 {
			n.Emit(status.Event{Kind: status.KindVirtual, State: "UP", Message: "Gained quorum"})
		}

		n.Emit(alert("fire"))
		n.Emit(alert(strings.Repeat("长", 1000)))
		time.Sleep(time.Second)

		got := s.messages()
		if len(got) != 2 || !strings.HasPrefix(got[0], "[lvs1] fire\n[lvs1] 2000 routine events") || len(got[1]) > 2048 {
			t.Errorf("messages: %q", got)
		}
	})
}

// TestRetryPeriod: an event outlasts any failure of ten minutes, and counts as delivered only when it was taken.
func TestRetryPeriod(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name, kind string
		status     int
		body       string
	}{
		{"barred", "dingtalk", 200, `{"errcode":130101,"errmsg":"send too fast"}`},
		{"a proxy's page", "wecom", 200, "<html>Log in</html>"},
		{"moved", "generic", 302, ""},
		{"crashes", "generic", 500, ""},
		{"down", "generic", 502, ""},
	} {
		for outage, want := range map[time.Duration]string{10 * time.Minute: "2 delivered, 0 lost", 12 * time.Minute: "1 delivered, 1 lost"} {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				s := &hookServer{refuse: func(w http.ResponseWriter, _ *http.Request, _ string) bool {
					w.Header().Set("Location", "/new")
					if time.Since(began) >= outage {
						return false
					}

					w.WriteHeader(c.status)
					_, _ = io.WriteString(w, c.body)
					return true
				}}

				n := s.notifier(t, c.kind)
				n.Emit(alert("early"))
				time.Sleep(9 * time.Minute)
				n.Emit(alert("late"))
				if got := results(t, n); got != "0 delivered, 0 lost" {
					t.Errorf("%s: during the outage, %s", c.name, got)
				}

				time.Sleep(4 * time.Minute)
				text := strings.Join(s.messages(), "\n")
				got := results(t, n)
				if got != want || strings.Count(text, "late") != 1 || strings.Index(text, "early") > strings.Index(text, "late") {
					t.Errorf("%s for %v: %s, want %s; it took %q", c.name, outage, got, want, text)
				}
			})
		}
	}
}

// TestOneBadEvent: a receiver that chokes on a kind of event still gets the others at once.
func TestOneBadEvent(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := &hookServer{refuse: func(w http.ResponseWriter, _ *http.Request, text string) bool {
			if text == "bad" {
				w.WriteHeader(http.StatusInternalServerError)
			}
			return text == "bad"
		}}

		n := s.notifier(t, "generic")
		for round := range 3 {
			n.Emit(alert("bad"))
			n.Emit(alert("good"))
			time.Sleep(3 * time.Second)
			if got := s.messages(); len(got) != round+1 {
				t.Errorf("round %d: it took %q", round, got)
			}

			time.Sleep(2 * time.Minute)
		}

		time.Sleep(retryPeriod)
		if got := results(t, n); got != "3 delivered, 3 lost" {
			t.Error(got)
		}
	})
}

func TestRetryAfter(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := &hookServer{}
		s.refuse = func(w http.ResponseWriter, _ *http.Request, _ string) bool {
			if len(s.calls) > 1 {
				if waited := time.Since(s.calls[0]); waited != 90*time.Second {
					t.Errorf("the next call came after %v", waited)
				}
				return false
			}

			w.Header().Set("Retry-After", "90")
			w.WriteHeader(http.StatusTooManyRequests)
			return true
		}

		n := s.notifier(t, "generic")
		n.Emit(alert("one"))
		time.Sleep(time.Second)
		n.Emit(alert("two"))
		time.Sleep(2 * time.Minute)
		if diff := cmp.Diff([]string{"one", "two"}, s.messages()); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

// TestRepeatsAtHooks: a robot hears of a cause once. A program gets every event.
func TestRepeatsAtHooks(t *testing.T) {
	t.Parallel()

	for kind, want := range map[string]int{"dingtalk": 2, "generic": 3} {
		synctest.Test(t, func(t *testing.T) {
			s := &hookServer{}
			n := s.notifier(t, kind)
			for _, e := range []status.Event{event("DOWN", nil, nil), problem("RAISED", "server_down"), problem("RAISED", "hook_lost")} {
				n.Emit(e)
				time.Sleep(time.Second)
			}

			if got := s.messages(); len(got) != want {
				t.Errorf("%s took %q, want %d messages", kind, got, want)
			}
		})
	}
}
