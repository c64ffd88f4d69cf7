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

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// The digests that keepalived 2.2.7's genhash prints of the answers below.
const (
	md5Hello  = "5d41402abc4b2a76b9719d911017c592"
	md5Hel    = "46356afe55fa3cea9cbe73ad442cad47"
	md5Empty  = "d41d8cd98f00b204e9800998ecf8427e"
	md5Chunks = "79e9489e3bd3f0cb0158215341de046d"
)

// TestWrongLength checks that a wrong Content-Length doesn't fail a check, and that the digest covers the same bytes as
// keepalived's.
func TestWrongLength(t *testing.T) {
	t.Parallel()

	chunks := "Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n"
	for _, c := range []struct{ name, answer, digest, note string }{
		{"right", "Content-Length: 5\r\n\r\nhello", md5Hello, ""},
		{"short", "Content-Length: 100\r\n\r\nhello", md5Hello, "Content-Length is 100, the body has 5 bytes"},
		{"nothing comes", "Content-Length: 100\r\n\r\n", md5Empty, "Content-Length is 100, the body has 0 bytes"},
		{"long", "Content-Length: 3\r\n\r\nhello", md5Hel, "Content-Length is 3, the body has more bytes"},
		{"nothing is announced", "Content-Length: 0\r\n\r\nhello", md5Empty, "Content-Length is 0, the body has more bytes"},
		{"two", "Content-Length: 3\r\nContent-Length: 4\r\n\r\nhello", md5Hel, "Content-Length is 3, the body has more bytes"},
		{"no number", "Content-Length: abc\r\n\r\nhello", md5Hello, ""},
		{"less than nothing", "Content-Length: -5\r\n\r\nhello", md5Hello, ""},
		{"a header without a colon", "hello\r\n\r\nhello", md5Hello, ""},
		{"identity", "Transfer-Encoding: identity\r\n\r\nhello", md5Hello, ""},
		{"chunks", chunks + "0\r\n\r\n", md5Chunks, ""},
		{"chunks, of their text", chunks + "0\r\n\r\n", md5Hello, ""},
		{"the last chunk is missing", chunks, md5Hello, "the body does not end as one in chunks does"},
		{"no chunks at all", "Transfer-Encoding: chunked\r\n\r\nhello", md5Hello, "the body does not end as one in chunks does"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			serve := func(conn net.Conn) {
				_, _ = http.ReadRequest(bufio.NewReader(conn))
				_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\n"+c.answer)
			}

			regex := &Regex{Pattern: "lo\\s*"}
			must.NoError(t, regex.Compile())

			urls := []URL{{Path: "/"}, {Path: "/", Digest: c.digest}}
			if strings.Contains(c.answer, "hello") {
				urls = append(urls, URL{Path: "/", Regex: regex})
			}

			for _, u := range urls {
				check := Check{Kind: KindHTTP, Endpoint: endpointOf(serveTCP(t, serve)), HTTP: &HTTP{URLs: []URL{u}}, Timing: Timing{Timeout: time.Minute}}
				got := runProbe(t.Context(), newProber(&check))

				want := Result{OK: true}
				if c.note != "" {
					want.Note = "/: " + c.note
				}

				got.At = want.At
				got.Took = want.Took
				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("%+v (-want +got):\n%s", u, diff)
				}
			}
		})
	}
}

// TestWrongLengthOverTLS checks that a short body also passes over TLS without close_notify, unless tls_compliant is
// set.
func TestWrongLengthOverTLS(t *testing.T) {
	t.Parallel()

	identity := httptest.NewTLSServer(nil)
	defer identity.Close()

	for _, c := range []struct {
		name                 string
		says, cut, compliant bool
		want                 string
	}{
		{"it says that it ends", true, false, false, "ok"},
		{"it does not", false, false, false, "ok"},
		{"in the middle of a record", false, true, false, "ok"},
		{"the same with tls_compliant", false, true, true, "the server has closed the connection"},
	} {
		l := serveTCP(t, func(conn net.Conn) {
			secured := tls.Server(conn, &tls.Config{Certificates: identity.TLS.Certificates})
			_, _ = http.ReadRequest(bufio.NewReader(secured))
			_, _ = io.WriteString(secured, "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhello")

			switch {
			case c.says:
				secured.Close()
			case c.cut:
				_, _ = conn.Write([]byte{23, 3, 3, 0, 100, 1, 2}) // of a record of 100 bytes
			}
		})

		check := Check{Kind: KindSSL, Endpoint: endpointOf(l), HTTP: &HTTP{TLSCompliant: c.compliant, URLs: []URL{{Path: "/", Digest: md5Hello}}}}
		if got := probeOnce(t, check); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// TestBrokenOff checks that a reset or a stall fails the check, unless the body was complete.
func TestBrokenOff(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name    string
		length  int
		reset   bool
		timeout time.Duration
		want    string
	}{
		{"reset before the end", 100, true, time.Minute, "connection reset by peer"},
		{"silent before the end", 100, false, time.Second, "no answer in 1s"},
		{"silent after the end", 5, false, time.Minute, "ok"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			l := serveTCP(t, func(conn net.Conn) {
				_, _ = http.ReadRequest(bufio.NewReader(conn))
				_, _ = fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\nhello", c.length)
				if c.reset {
					_ = conn.(*net.TCPConn).SetLinger(0)
					return
				}

				silent(conn)
			})

			regex := &Regex{Pattern: "^hello$"}
			must.NoError(t, regex.Compile())

			check := Check{Kind: KindHTTP, Endpoint: endpointOf(l), HTTP: &HTTP{URLs: []URL{{Path: "/", Regex: regex}}}, Timing: Timing{Timeout: c.timeout}}
			if got := probeOnce(t, check); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}
