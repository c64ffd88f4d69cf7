package checker

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestHTTP(t *testing.T) {
	t.Parallel()

	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { fmt.Fprintf(w, "hello %s %s", r.Host, r.Proto) })
	mux.HandleFunc("/agent", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s|%v|%s", r.UserAgent(), r.Close, r.Header.Get("Connection"))
	})
	mux.HandleFunc("/down", func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "no", http.StatusServiceUnavailable) })
	mux.HandleFunc("/fixed", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "fixed\n") })

	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)

	secure := httptest.NewTLSServer(mux)
	t.Cleanup(secure.Close)

	get := func(u URL) Check {
		return Check{Kind: KindHTTP, Endpoint: endpointOf(server.Listener), HTTP: &HTTP{Version: HTTP10, URLs: []URL{u}}}
	}
	regex := func(r Regex) *Regex {
		if err := r.Compile(); err != nil {
			t.Fatal(err)
		}
		return &r
	}

	raw := func(answer string) Check {
		c := get(URL{Path: "/"})
		c.Endpoint = endpointOf(serveTCP(t, func(c net.Conn) {
			_, _ = http.ReadRequest(bufio.NewReader(c))
			_, _ = io.WriteString(c, answer)
		}))
		return c
	}

	with := func(c Check, change func(*Check)) Check {
		change(&c)
		return c
	}

	for _, c := range []struct {
		name  string
		check Check
		want  string
	}{
		{"2xx", get(URL{Path: "/"}), "ok"},
		{"another status", get(URL{Path: "/down"}), "HTTP status 503, expected 200-299"},
		{"a status that is wanted", get(URL{Path: "/down", Status: []StatusRange{{200, 200}, {500, 599}}}), "ok"},
		{"statuses in words", get(URL{Path: "/", Status: []StatusRange{{404, 404}, {500, 599}}}), "HTTP status 200, expected 404 500-599"},
		{"a digest", get(URL{Path: "/fixed", Digest: "708837c1d238f0955c23a38051f5ebb7"}), "ok"},
		{"another digest", get(URL{Path: "/fixed", Digest: "73796e3e99b50e6358d9e72cf3b4b33a"}), "the body's MD5 is 708837c1d238f0955c23a38051f5ebb7, expected 73796e3e99b50e6358d9e72cf3b4b33a"},
		{"a regex, and a bad status", get(URL{Path: "/down", Regex: regex(Regex{Pattern: "no"})}), "HTTP status 503, expected 200-299"},
		{"regex_no_match, and a bad status", get(URL{Path: "/down", Regex: regex(Regex{Pattern: "error", Not: true})}), "HTTP status 503, expected 200-299"},
		{"a digest, and a bad status", get(URL{Path: "/down", Digest: "e4ac654ba9b61686c2dc854a1128a323"}), "HTTP status 503, expected 200-299"},
		{"a regex", get(URL{Path: "/fixed", Regex: regex(Regex{Pattern: "^fix.d$", Flags: "m"})}), "ok"},
		{"a regex that must not match", get(URL{Path: "/fixed", Regex: regex(Regex{Pattern: "fix", Not: true})}), `the body matches "fix"`},
		{"a regex beyond an offset", get(URL{Path: "/fixed", Regex: regex(Regex{Pattern: "f", MinOffset: 1})}), `the body does not match "f"`},
		{"a regex before an offset", get(URL{Path: "/fixed", Regex: regex(Regex{Pattern: "x", MaxOffset: 1})}), `the body does not match "x"`},
		{"the host's name", get(URL{Path: "/", VirtualHost: "www.example.com", Regex: regex(Regex{Pattern: "^hello www.example.com HTTP/1.0$"})}), "ok"},
		{"the check's host's name", with(get(URL{Path: "/", Regex: regex(Regex{Pattern: "^hello w "})}), func(c *Check) { c.HTTP.VirtualHost = "w" }), "ok"},
		{"the address as name", get(URL{Path: "/", Regex: regex(Regex{Pattern: "^hello " + server.Listener.Addr().String()})}), "ok"},
		{"HTTP/1.1", with(get(URL{Path: "/agent", Regex: regex(Regex{Pattern: `^KeepAliveClient\|true\|close$`})}), func(c *Check) { c.HTTP.Version = HTTP11 }), "ok"},
		{"HTTP/1.0C", with(get(URL{Path: "/agent", Regex: regex(Regex{Pattern: `^KeepAliveClient\|true\|close$`})}), func(c *Check) { c.HTTP.Version = HTTP10C }), "ok"},
		{"HTTP/1.1K", with(get(URL{Path: "/agent", Regex: regex(Regex{Pattern: `^KeepAliveClient\|false\|keep-alive$`})}), func(c *Check) { c.HTTP.Version = HTTP11K }), "ok"},
		{"no HTTP", raw("220 mail\r\n"), "the answer is not HTTP"},
		{"nothing at all", raw(""), "the server has closed the connection"},
		{"an endless head", raw("HTTP/1.0 200 OK\r\n" + strings.Repeat("A: b\r\n", 20000)), "the answer's head is longer than 65536 bytes"},
		{"a server that says nothing", with(get(URL{Path: "/"}), func(c *Check) {
			c.Endpoint = endpointOf(serveTCP(t, silent))
			c.Timing.Timeout = 50 * time.Millisecond
		}), "no answer in 50ms"},
		{"TLS", with(get(URL{Path: "/"}), func(c *Check) {
			c.Kind = KindSSL
			c.Endpoint = endpointOf(secure.Listener)
		}), "ok"},
		{"TLS with another authority", with(get(URL{Path: "/"}), func(c *Check) {
			c.Kind = KindSSL
			c.Endpoint = endpointOf(secure.Listener)
			c.HTTP.TLS = &TLS{CA: []byte("none")}
		}), "TLS handshake: x509: certificate signed by unknown authority"},
		{"TLS to a server without", with(get(URL{Path: "/"}), func(c *Check) { c.Kind = KindSSL }), "TLS handshake: tls: first record does not look like a TLS handshake"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if got := probeOnce(t, c.check); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

func TestTLSSilent(t *testing.T) {
	t.Parallel()
	check := Check{Kind: KindSSL, Endpoint: endpointOf(serveTCP(t, silent)), HTTP: &HTTP{URLs: []URL{{Path: "/"}}}}
	probeSilent(t, check, "TLS handshake: no answer in TIMEOUT")
}

// TestURLs checks that all URLs must pass, and that the one that failed is requested first.
func TestURLs(t *testing.T) {
	t.Parallel()

	var asked []string
	bad := "/b"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.URL.Path)
		if r.URL.Path == bad {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)

	c := Check{Kind: KindHTTP, Endpoint: endpointOf(server.Listener), Timing: unhurried, HTTP: &HTTP{Version: HTTP10, URLs: []URL{{Path: "/a"}, {Path: "/b"}, {Path: "/c"}}}}
	a := newProber(&c)
	for _, step := range []struct{ bad, want, reason string }{
		{"/b", "/a /b", "/b: HTTP status 404, expected 200-299"},
		{"/b", "/b", "/b: HTTP status 404, expected 200-299"},
		{"/a", "/b /c /a", "/a: HTTP status 404, expected 200-299"},
		{"", "/a /b /c", ""},
	} {
		asked = nil
		bad = step.bad
		r := runProbe(t.Context(), a)
		if got := strings.Join(asked, " "); got != step.want || r.Reason != step.reason {
			t.Errorf("asked %s: %s; want %s: %s", got, r.Reason, step.want, step.reason)
		}
	}
}

func TestSNI(t *testing.T) {
	t.Parallel()

	names := make(chan string, 1)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.TLS = &tls.Config{GetConfigForClient: func(h *tls.ClientHelloInfo) (*tls.Config, error) {
		names <- h.ServerName
		return nil, nil
	}}

	server.StartTLS()
	t.Cleanup(server.Close)

	for _, c := range []struct {
		http HTTP
		want string
	}{
		{HTTP{VirtualHost: "a.example.com"}, ""},
		{HTTP{VirtualHost: "a.example.com", SNI: true}, "a.example.com"},
		{HTTP{VirtualHost: "a.example.com", SNI: true, SNIName: "b.example.com"}, "b.example.com"},
	} {
		c.http.URLs = []URL{{Path: "/"}}
		if got := probeOnce(t, Check{Kind: KindSSL, Endpoint: endpointOf(server.Listener), HTTP: &c.http}); got != "ok" {
			t.Error(got)
		}
		if got := <-names; got != c.want {
			t.Errorf("named %q, want %q", got, c.want)
		}
	}
}
