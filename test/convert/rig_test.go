// Package convert compares imported and exported configurations with the real nginx and HAProxy:
// the same requests must get the same status, and reach the same server with the same path and
// headers.
package convert

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/test/engine"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestMain(m *testing.M) { os.Exit(links.Apart(m, "192.0.2.1/32")) }

// front is where each peer listens in its turn. The servers are on ports 9001 to 9004.
const front = "127.0.0.1:8080"

func serve(t *testing.T, address string, s *http.Server) {
	l, err := net.Listen("tcp", address)
	must.NoError(t, err)
	go func() { _ = s.Serve(l) }() // it ends with Close
	t.Cleanup(func() { s.Close() })
}

// echo answers with the request that it got. The last word of the path can ask for a 404 or a redirect, and
// /auth admits only requests with X-B: 2.
func echo(port int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // a cut body shows in the comparison
		seen := fmt.Sprint(port, " ", r.Method, " ", r.RequestURI, " host=", r.Host)
		for _, name := range []string{"X-A", "X-B", "X-Real-Ip"} {
			seen += fmt.Sprint(" ", name, r.Header[name])
		}

		w.Header().Set("X-Seen", seen)
		w.Header().Set("X-Secret", "1")

		switch {
		case r.URL.Path == "/auth" && r.Header.Get("X-B") == "":
			w.Header().Set("WWW-Authenticate", "Bearer")
			w.WriteHeader(401)
		case r.URL.Path == "/auth" && r.Header.Get("X-B") != "2":
			w.WriteHeader(403)
		case strings.HasSuffix(r.URL.Path, "missing"):
			w.WriteHeader(404)
		case strings.HasSuffix(r.URL.Path, "moved"):
			w.Header().Set("Location", "http://"+r.Host+r.URL.Path+"/there")
			w.WriteHeader(302)
		}
	}
}

func startServers(t *testing.T) {
	for port := 9001; port <= 9004; port++ {
		serve(t, fmt.Sprint("127.0.0.1:", port), &http.Server{Handler: echo(port)})
	}
}

// A request is sent byte for byte.
type request struct {
	From, Method, Host, URI, Header string
	Body                            int
}

// An outcome is what is compared.
type outcome struct {
	Status                        int
	Seen, Location, Headers, Text string
}

var ownOrigin = regexp.MustCompile(`^http://[\w.]+\.example(:\d+)?/`)

func send(t *testing.T, r request) outcome {
	o, err := sendTo(front, r)
	if err != nil {
		t.Fatalf("%+v: %v", r, err)
	}
	return o
}

func sendTo(address string, r request) (outcome, error) {
	conn, err := net.DialTCP("tcp", &net.TCPAddr{IP: net.ParseIP(r.From)}, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(address)))
	if err != nil {
		return outcome{}, err
	}
	defer conn.Close()

	// A reset leaves no port in TIME_WAIT, where thousands would slow down the search for a free one.
	if err := errors.Join(conn.SetLinger(0), conn.SetDeadline(time.Now().Add(time.Minute))); err != nil {
		return outcome{}, err
	}
	if r.Header != "" {
		r.Header += "\r\n"
	}

	fmt.Fprintf(conn, "%s %s HTTP/1.1\r\nHost: %s\r\n%sContent-Length: %d\r\n\r\n%s",
		r.Method, r.URI, r.Host, r.Header, r.Body, strings.Repeat("x", r.Body))
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return outcome{}, err
	}

	h := response.Header
	o := outcome{Status: response.StatusCode, Seen: h.Get("X-Seen"), Location: ownOrigin.ReplaceAllString(h.Get("Location"), "/")}
	o.Location, _ = url.PathUnescape(o.Location)
	if o.Seen != "" || o.Status < 400 { // each program words its own errors
		o.Headers = fmt.Sprint(h["X-Out"], h["X-Always"], h["X-Secret"])
	}

	o.Headers += h.Get("WWW-Authenticate")
	text, err := io.ReadAll(response.Body)
	if o.Seen == "" && o.Status == 200 && !strings.Contains(r.URI, "monitor") || bytes.HasPrefix(text, []byte("file ")) {
		o.Text = string(text)
	}

	return o, err
}

// throughDrover sends the requests through the proxy's handler.
func throughDrover(t *testing.T, c *model.Config, requests []request) (outcomes []outcome) {
	pools := upstream.New(upstream.Options{})
	h := forward.New(forward.Options{Pools: pools, Log: slog.New(slog.DiscardHandler)})
	defer h.Close()

	prepared, err := h.Prepare(c)
	must.NoError(t, err)
	pools.Set(c.Pools)
	h.Set(prepared)

	const beside = "127.0.0.1:7778" // so that a peer can go on running
	defer engine.Serve(t, must.Get(net.Listen("tcp", beside)), h, front)()

	for _, r := range requests {
		o, err := sendTo(beside, r)
		if errors.Is(err, io.ErrUnexpectedEOF) && o.Status == 0 {
			o.Status = 444 // nginx's name for a close without a response
			err = nil
		}

		must.NoError(t, err)
		outcomes = append(outcomes, o)
	}

	return outcomes
}
