package load

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// oneRequest returns the errors of a test with one request.
func oneRequest(t *testing.T, o Options) []Failure {
	t.Helper()

	o.Rate = 1
	o.Duration = time.Second
	o.Timeout = time.Minute

	r, err := Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if r.Requests != 1 {
		t.Fatalf("%d requests", r.Requests)
	}

	return r.Errors
}

func TestCausesOfConnecting(t *testing.T) {
	for errno, want := range map[syscall.Errno]Cause{
		syscall.ECONNREFUSED: Refused, syscall.EHOSTUNREACH: Unreachable, syscall.EADDRNOTAVAIL: NoPorts, syscall.EMFILE: NoFiles,
		syscall.EPERM: Other, 0: ConnectTimeout,
	} {
		synctest.Test(t, func(t *testing.T) {
			got := oneRequest(t, Options{URL: "http://site.example", Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
				if errno == 0 {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return nil, &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", errno)}
			}})
			if len(got) != 1 || got[0].Cause != want {
				t.Errorf("%v: got %v, want %s", errno, got, want)
			}
		})
	}
}

func TestCausesOfAnswers(t *testing.T) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()

		if r.URL.Path == "/reset" {
			_ = conn.(*net.TCPConn).SetLinger(0)
		}

		_, _ = io.WriteString(conn, map[string]string{
			"/":         "HTTP/1.1 204 No Content\r\n\r\n",
			"/half":     "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf",
			"/ssh":      "SSH-2.0\r\n",
			"/location": "HTTP/1.1 302 Found\r\nLocation: http://[\r\n\r\n",
		}[r.URL.Path])
	})

	plain := httptest.NewServer(handler)
	secure := httptest.NewUnstartedServer(handler)
	secure.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, 0)
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()

	for _, row := range []struct {
		name, want string
		options    Options
	}{
		{"reset", "[{reset 1 connection reset}]", Options{URL: plain.URL + "/reset"}},
		{"empty answer", "[{closed 1 ", Options{URL: plain.URL + "/empty"}},
		{"half an answer", "[{closed 1 ", Options{URL: plain.URL + "/half"}},
		{"not HTTP", "malformed HTTP response", Options{URL: plain.URL + "/ssh"}},
		{"bad redirect", "[{other 1 ", Options{URL: plain.URL + "/location"}},
		{"not TLS", "[{tls 1 TLS failed: the server does not speak TLS", Options{URL: strings.Replace(plain.URL, "http", "https", 1)}},
		{"unknown authority", "[{tls 1 TLS failed: failed to verify certificate", Options{URL: secure.URL}},
		{"insecure", "[]", Options{URL: secure.URL, TLS: &tls.Config{InsecureSkipVerify: true}}},
		{"another address", "[]", Options{URL: "http://site.example/", Address: plain.Listener.Addr().String()}},
	} {
		if got := fmt.Sprint(oneRequest(t, row.options)); !strings.Contains(got, row.want) {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}
