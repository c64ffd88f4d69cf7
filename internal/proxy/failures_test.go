package proxy

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// troubledServer fails in the way that a request's path names.
func troubledServer(t *testing.T) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/":
			fmt.Fprint(w, "a page")
		case "/500":
			w.WriteHeader(http.StatusInternalServerError)
		case "/404":
			w.WriteHeader(http.StatusNotFound)
		case "/endless":
			w.Header().Set("Content-Length", "1000000000000")
			for part := make([]byte, 64<<10); r.Context().Err() == nil; {
				_, _ = w.Write(part)
			}
		case "/short", "/stalls":
			w.Header().Set("Content-Length", "100")
			fallthrough
		default:
			fmt.Fprint(w, "the beginning")
			w.(http.Flusher).Flush()
			if r.URL.Path == "/stalls" || r.URL.Path == "/events" {
				<-r.Context().Done()
			}
			panic(http.ErrAbortHandler)
		}
	}))
	t.Cleanup(s.Close)

	return strings.Replace(addressOf(s), ":", " ", 1)
}

func TestFailuresBehindStatus200(t *testing.T) {
	t.Parallel()

	const requests = 20
	server := troubledServer(t)

	for _, row := range []struct{ name, path, want string }{
		{"an error page hides a 500", "/500", "warning proxy_site_masked"},
		{"an error page hides a 404", "/404", "ok"},
		{"a maintenance page", "/closed", "ok"},
		{"a body is too short", "/short", "warning proxy_site_cut"},
		{"a body stalls", "/stalls", "warning proxy_site_cut"},
		{"a body without a length breaks off", "/chunks", "warning proxy_site_cut"},
		{"a stream of events times out", "/events", "ok"},
		{"clients cancel their downloads", "/endless", "ok"},
	} {
		t.Run(row.name, func(t *testing.T) {
			port := freePort(t)
			f := start(t, fmt.Sprintf(`pool app { real_server %s }
				site * { listen %s
					pool app
					error_page 404 500 503 reroute /sorry as 200 intercept
					path /sorry { status 200 text sorry }
					path /closed { status 503 }
					path /stalls { timeout 1s }
					path /events { timeout 1s } }
				`, server, port))

			var clients sync.WaitGroup
			for range requests {
				clients.Go(func() { expect(t, "status", readAndLeave(port, row.path), http.StatusOK) })
			}

			clients.Wait()
			must.Eventually(t, "all requests have ended", func() bool { return f.Status().Recent.Requests == requests })
			if row.want != "ok" { // a server that finishes no response at all is a problem of its pool
				expect(t, "a page", once(port, plainGet), "a page")
			}

			expect(t, "verdict", f.codes(), row.want)
		})
	}
}

// readAndLeave reads up to 4 MiB of a response, and resets the connection. It returns the status.
func readAndLeave(address, path string) int {
	c := must.Get(dial(address))
	defer c.Close()

	_ = c.Conn.(*net.TCPConn).SetLinger(0)
	fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: example.com\r\n\r\n", path)

	r := must.Get(http.ReadResponse(c.in, nil))
	_, _ = io.CopyN(io.Discard, r.Body, 4<<20)

	return r.StatusCode
}
