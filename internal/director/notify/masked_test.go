package notify

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/test/must"
)

// closedURL returns a URL that refuses connections. Its address is not that of the tests' servers, because one of them
// may get the same port.
func closedURL(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.2:0")
	must.NoError(t, err)
	defer l.Close()
	return "http://" + l.Addr().String()
}

// TestMaskedErrors: a web hook's errors don't reveal its secrets, even if the server echoes them.
func TestMaskedErrors(t *testing.T) {
	t.Parallel()

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		http.Error(w, "no robot at "+r.URL.String()+" for "+string(body), http.StatusForbidden)
	}))

	gone := closedURL(t)
	t.Cleanup(server.Close)

	e := event("DOWN", nil, nil)
	for address, want := range map[string]string{server.URL: "403 Forbidden: no robot at ", gone: "connection refused"} {
		hook := &config.Webhook{Kind: "dingtalk", URL: address + "/hooks/SECRET-PATH?access_token=SECRET-TOKEN", Secret: "SECRET-KEY"}
		_, err := (&webhook{Webhook: *hook}).send(t.Context(), []*notice{{Event: e}}, false)
		if err == nil {
			t.Fatalf("%s: no error", address)
		}
		if text := err.Error(); !strings.Contains(text, want) || strings.Contains(text, "SECRET") {
			t.Errorf("%s, want %q and no secret", text, want)
		}
	}
}

// TestMaskedLog: the log shows only the host of a web hook's URL.
func TestMaskedLog(t *testing.T) {
	t.Parallel()

	gone := closedURL(t)
	n, log := newNotifier(&config.Config{Drover: config.Drover{Webhooks: []config.Webhook{{Kind: "generic", URL: gone + "/SECRET-PATH"}}}})
	for range 2 * outboxLength {
		n.Emit(event("DOWN", nil, nil))
	}

	must.Eventually(t, "the log reports the failure", func() bool { return strings.Contains(log.text(), "was not delivered") })
	n.Close(time.Millisecond)
	if strings.Contains(log.text(), "SECRET") || strings.Count(log.text(), gone+"/***") < 2 {
		t.Errorf("the log:\n%s", log.text())
	}
}
