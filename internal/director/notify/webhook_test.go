package notify

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config"
)

// TestRobotRefuses: an error code in a chat bot's 200 response is logged, and the event is resent.
func TestRobotRefuses(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		kind, first, later, logged string
		calls                      int32
	}{
		{"dingtalk", `{"errcode":310000,"errmsg":"sign not match"}`, `{"errcode":0,"errmsg":"ok"}`, "error 310000: sign not match", 2},
		{"dingtalk", `{"status":1111,"wait":5,"source":"x5","punish":"deny"}`, `{"errcode":0,"errmsg":"ok"}`, "too many calls", 2},
		{"wecom", `{"errcode":93000,"errmsg":"invalid SECRET-KEY"}`, `{"errcode":0,"errmsg":"ok"}`, "error 93000: invalid ***", 2},
		{"feishu", `{"code":11232,"data":{},"msg":"frequency limited"}`, `{"StatusCode":0,"code":0,"msg":"success"}`, "error 11232: frequency limited", 2},
		{"generic", `{"code":200}`, "", "", 1},
	} {
		t.Run(c.kind, func(t *testing.T) {
			t.Parallel()

			var calls atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if calls.Add(1) == 1 {
					fmt.Fprint(w, c.first)
				} else {
					fmt.Fprint(w, c.later)
				}
			}))
			t.Cleanup(server.Close)

			n, log := newNotifier(&config.Config{Drover: config.Drover{Alerts: config.AlertEvents, Webhooks: []config.Webhook{{Kind: c.kind, URL: server.URL + "?key=SECRET-KEY"}}}})
			n.Emit(event("DOWN", nil, nil))
			n.Close(time.Minute)
			if calls.Load() != c.calls || !strings.Contains(log.text(), c.logged) {
				t.Errorf("%d calls, want %d and %q in the log:\n%s", calls.Load(), c.calls, c.logged, log.text())
			}
		})
	}
}

// TestStatusDecides: a generic hook that answers 200 has the event, even if the rest of its answer never comes.
func TestStatusDecides(t *testing.T) {
	t.Parallel()

	for name, handler := range map[string]http.HandlerFunc{
		"cut short": func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", "10") },
		"endless": func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		},
	} {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)

		hook := &webhook{config.Webhook{Kind: "generic", URL: server.URL}, server.Client().Transport}
		if _, err := hook.send(t.Context(), []*notice{{}}, false); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
