package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func TestLoadWrongInput(t *testing.T) {
	site := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request was sent") }))
	defer site.Close()

	for line, want := range map[string]string{
		"example":                            "URL: expected http://",
		"U -R 0":                             "rate 0: expected 1 to",
		"U -d 0":                             "duration 0s: expected",
		"U -d 2h":                            "at most 1h",
		"U -c 0":                             "expected more than 0",
		"U --max-errors 0.01":                "expected a percentage",
		"U --max-errors NaN%":                "expected a percentage",
		"U --max-latency 200":                "at most the --timeout",
		"U --html --json":                    "expected a file",
		"U --max-rate 9":                     "needs --find-limit",
		"U --find-limit --max-rate 9":        "expected 50 (the --rate)",
		"U -H secret":                        "--header number 1: expected",
		"U --data @/dev/zero":                "--data: ",
		"U --resolve other:80:127.0.0.1":     "expected ADDRESS or",
		"U --html /dev/null/page":            "not a directory",
		"U --director U":                     "expected https://HOST:PORT",
		"U --director https://127.0.0.1:443": "needs --token-file",
	} {
		status, _, stderr := runDrover(strings.Fields("load " + strings.ReplaceAll(line, "U", site.URL))...)
		if status != 2 || !strings.Contains(stderr, want) || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%s: status %d and %q; want 2 and one line with %q", line, status, stderr, want)
		}
	}
}

// One TLS server plays the site and the director's console.
func TestLoadThroughConsole(t *testing.T) {
	var served atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch token := r.Header.Get("Authorization") == "Bearer good"; {
		case r.Header.Get("Authorization") == "Bearer narrow" && r.URL.Path == "/v1/services":
			fmt.Fprint(w, "[]")
		case strings.HasPrefix(r.URL.Path, "/v1/") && !token:
			http.Error(w, `{"error": "unknown token"}`, http.StatusUnauthorized)
		case r.URL.Path == "/v1/services":
			fmt.Fprintf(w, `[{"service": "tcp/%s", "servers": [{"server": "192.0.2.11:80", "total": {"connections": %d}}]}]`,
				r.Host, served.Load())
		case r.URL.Path == "/v1/status":
			fmt.Fprint(w, "{}")
		case served.Add(1) > 0 && (token || r.Method != "POST" || r.TLS.ServerName != "example.com" || r.Host != "example.com" || string(body) != "a=1" || r.Header.Get("Accept") != "*/*"):
			w.WriteHeader(http.StatusBadGateway)
		}
	}))
	defer server.Close()

	t.Chdir(t.TempDir())

	for name, text := range map[string][]byte{
		"ca": certificateOf(server), "good": []byte("good\n"), "bad": []byte("bad\n"),
		"narrow": []byte("narrow\n"),
	} {
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	common := fmt.Sprintf("load %s -R 1000 -d 2ms --timeout 1min --cacert ca --director %[1]s --director-cacert ca --host example.com ", server.URL)
	for _, row := range []struct {
		line   string
		status int
		want   string
	}{
		{"--token-file good --data a=1 --html page", 0, "192.0.2.11:80 2 100%"},
		{"--token-file good", 1, "2 100% status 5xx"},
		{"--token-file good --max-errors 99% --json", 1, `"verdict": "Failed: no request succeeded."`},
		{"--token-file good --data a=1 --max-latency 1ns", 1, "Failed: p99 was"},
		{"--token-file good --data a=1 --find-limit --max-rate 1000 --max-latency 1min", 3, "at least 1,000 requests"},
		{"--token-file bad", 1, "read the director: GET /v1/services: unknown token"},
		{"--token-file narrow --data a=1", 0, "reports are missing, because the director did not answer: GET /v1/status: unknown token"},
	} {
		status, stdout, stderr := runDrover(strings.Fields(common + row.line)...)
		if status != row.status || !strings.Contains(strings.Join(strings.Fields(stdout+stderr), " "), row.want) {
			t.Errorf("%s: want status %d and %q, got %d:\n%s%s", row.line, row.status, row.want, status, stdout, stderr)
		}
	}

	if page, err := os.ReadFile("page"); !strings.Contains(string(page), "<svg") {
		t.Errorf("the page has no plot: %v", err)
	}
}

// With keep-alive, net/http covers up two faults of a server.
func TestLoadShowsFaultsOfReusedConnections(t *testing.T) {
	var answered sync.Map // by the client's address
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/long" {
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()

			fmt.Fprint(conn, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok, and more")
			_, _ = io.Copy(io.Discard, conn)
		} else if _, again := answered.LoadOrStore(r.RemoteAddr, true); again {
			panic(http.ErrAbortHandler)
		}
	}))
	defer server.Close()

	for path, want := range map[string]string{"/drop": "only when they were sent again", "/long": "longer than their Content-Length"} {
		_, stdout, stderr := runDrover(strings.Fields("load --keep-alive -c 1 -R 1000 -d 40ms --timeout 1min " + server.URL + path)...)
		if !strings.Contains(strings.Join(strings.Fields(stdout), " "), want) {
			t.Errorf("%s: want %q, got:\n%s%s", path, want, stdout, stderr)
		}
	}
}
