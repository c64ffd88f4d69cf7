package checker

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestVisit(t *testing.T) {
	const ok, chunked = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3\r\nllo\r\n"
	for name, row := range map[string]struct {
		response string
		hangs    bool
		want     Stage
		status   int
	}{
		"whole":                 {ok + "hello", true, Passed, 200},
		"in chunks":             {chunked + "0\r\n\r\n", true, Passed, 200},
		"up to the end":         {"HTTP/1.0 200 OK\r\n\r\nhello", false, Passed, 200},
		"after early hints":     {"HTTP/1.1 103 Hints\r\n\r\n" + ok + "hello", false, Passed, 200},
		"longer than a head":    {"HTTP/1.0 200 OK\r\n\r\n" + strings.Repeat(" ", maxHead) + "hello", false, Passed, 200},
		"other text":            {ok + "sorry", false, WrongText, 200},
		"no body":               {"HTTP/1.1 204 None\r\n\r\n", true, WrongText, 204},
		"an error":              {"HTTP/1.1 500 Oops\r\n\r\nhello", false, WrongStatus, 500},
		"cut short":             {ok + "hell", false, Closed, 200},
		"the last chunk is cut": {chunked, false, Closed, 200},
		"stalls in the body":    {ok + "hell", true, Stalled, 200},
		"has no end":            {"HTTP/1.0 200 OK\r\n\r\nhello", true, Stalled, 200},
		"stalls at once":        {"", true, Stalled, 0},
		"closes at once":        {"", false, Closed, 0},
		"another protocol":      {"SSH-2.0\r\n", true, Garbled, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			defer client.Close()

			go func() {
				defer server.Close()

				r := must.Get(http.ReadRequest(bufio.NewReader(server)))
				if r.Host != "shop:81" || r.RequestURI != "/a?b" || !r.Close {
					t.Errorf("the request is %+v", r)
				}

				_, _ = io.WriteString(server, row.response)
				if row.hangs {
					_, _ = io.Copy(io.Discard, server)
				}
			}()

			v := Visit{URL: "http://shop:81/a?b", Regex: &Regex{Pattern: "hello"}, Timeout: time.Second}
			must.NoError(t, v.Compile())
			if got, want := v.Run(t.Context(), openEnded{client}), (Progress{Stage: row.want, Status: row.status, Bytes: int64(len(row.response))}); got != want {
				t.Errorf("%s: got %+v, want %+v", name, got, want)
			}
		})
	}
}

// An openEnded connection accepts a deadline after its peer has closed, as TCP does.
type openEnded struct{ net.Conn }

func (c openEnded) SetDeadline(t time.Time) error {
	_ = c.Conn.SetDeadline(t)
	return nil
}

func TestVisitWithTLS(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.TLS.ServerName) }))
	defer server.Close()

	ended, end := context.WithCancel(t.Context())
	end()

	for want, ctx := range map[Stage]context.Context{Passed: t.Context(), Stalled: ended} {
		conn := must.Get(net.Dial("tcp", server.Listener.Addr().String()))
		v := Visit{URL: "https://shop.example", Regex: &Regex{Pattern: "^shop.example$"}, Timeout: LongestVisitTimeout}
		must.NoError(t, v.Compile())
		if got := v.Run(ctx, conn); got.Stage != want {
			t.Errorf("got %+v, want %s", got, want)
		}

		conn.Close()
	}
}

func TestVisitSettings(t *testing.T) {
	for url, port := range map[string]uint16{
		"http://a": 80, "https://[2001:db8::1]/": 443, "http://a:81/": 81, "http://a/" + strings.Repeat("b", longestURL-9): 80,
		"ftp://a:21/": 0, "http:///a": 0, "http://a/?b c": 0, "http://a/\r\nX: y": 0, "http://a/é": 80, "http://u:p@a/": 0, "http://a:65536/": 0,
		"http://a/" + strings.Repeat("b", longestURL): 0,
	} {
		v := Visit{URL: url, Timeout: time.Second}
		if err := v.Compile(); (err != nil) != (port == 0) || err == nil && v.Port() != port {
			t.Errorf("%.30q: port %d and %v, want %d", url, v.Port(), err, port)
		}
	}

	for _, v := range []Visit{{URL: "http://a"}, {URL: "http://a", Timeout: time.Second, Regex: &Regex{Pattern: "("}}} {
		if v.Compile() == nil {
			t.Errorf("%+v is accepted", v)
		}
	}

	for _, s := range Stages {
		if want := strings.Contains("passed status text garbled certificate source", string(s)); s.Responded() != want {
			t.Errorf("%s: want Responded to be %v", s, want)
		}
	}
}

func TestVisitEncodesItsURL(t *testing.T) {
	for url, want := range map[string]string{
		"http://a/商%2F?q=品": "/%E5%95%86%2F?q=%E5%93%81", "http://a/100%": "write %25", "http://商/": "xn--", "http://a/\xc9": "UTF-8",
		"http://a/\u3000": "without blanks", "http://a/" + strings.Repeat("商", 300): "at most 2000",
	} {
		v := Visit{URL: url, Timeout: time.Second}
		got := v.parsed().RequestURI()
		if err := v.Compile(); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%.30q: got %q, want %q", url, got, want)
		}
	}
}
