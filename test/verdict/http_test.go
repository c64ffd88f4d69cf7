package verdict

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"
)

var errRedirected = errors.New("redirected")

// An httpDialog is an HTTP client, with or without TLS.
type httpDialog struct {
	net.Conn
	answers *bufio.Reader
}

func newHTTPDialog(conn net.Conn) httpDialog { return httpDialog{conn, bufio.NewReader(conn)} }

func (h httpDialog) ask(q question) error {
	method := http.MethodGet
	if q.up > 0 {
		method = http.MethodPost
	}

	connection := "keep-alive"
	if q.isLast {
		connection = "close"
	}

	_, err := fmt.Fprintf(h, "%s /%d?hold=%v HTTP/1.1\r\nHost: %s\r\nConnection: %s\r\nContent-Length: %d\r\n\r\n%s",
		method, q.down, q.hold, siteName, connection, q.up, filler[:q.up])
	if err != nil {
		return failure("send", err)
	}

	response, err := http.ReadResponse(h.answers, nil)
	if err != nil {
		return failure("answer", err)
	}
	if response.Header.Get("Location") != "" {
		return errRedirected
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", response.StatusCode)
	}
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return failure("body", err)
	}

	return nil
}

// An exchange is the server's side of an HTTP connection.
type exchange struct {
	net.Conn // the socket, or TLS over it

	socket      net.Conn
	requests    *bufio.Reader
	application func() Application
}

// serveHTTP answers /N?hold=DURATION with N bytes, until the connection ends. The client reports what goes wrong.
func (r *rig) serveHTTP(e exchange) {
	for {
		request, err := http.ReadRequest(e.requests)
		if isMalformed(err) {
			respond(e, http.StatusBadRequest, 150)
		}
		if err != nil {
			return
		}

		// Only the first request has a time limit, so that pools keep their connections.
		_ = e.SetDeadline(time.Time{})

		if _, err := io.Copy(io.Discard, request.Body); err != nil {
			return
		}
		if !r.answer(e, request) || request.Close {
			return
		}
	}
}

// isMalformed reports whether an error of ReadRequest is about the request's text, and not about the connection.
func isMalformed(err error) bool {
	_, isNetwork := errors.AsType[net.Error](err)
	return err != nil && !isNetwork && !errors.Is(err, io.EOF)
}

// answer handles one request, and reports whether the connection stays open.
func (r *rig) answer(e exchange, request *http.Request) bool {
	size, err := strconv.Atoi(strings.TrimPrefix(request.URL.Path, "/"))
	if err != nil || size > len(filler) {
		size = pageSize
	}

	a := e.application()
	switch a.Does {
	case Resets:
		abort(e.socket)
		return false
	case Closes, ClosesAtOnce:
		return false
	case Stalls, Hangs:
		r.pause(idleLimit)
		return false
	case Answers500:
		respond(e, http.StatusInternalServerError, pageSize)
		return true
	case Redirects:
		fmt.Fprintf(e, "HTTP/1.1 %d %s\r\nLocation: %s\r\nContent-Length: 0\r\n\r\n", a.Status, http.StatusText(a.Status), r.url(request))
		return true
	case Truncates:
		fmt.Fprintf(e, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", size, filler[:min(size, a.Buffer)])
		return size <= a.Buffer
	}

	hold, _ := time.ParseDuration(request.URL.Query().Get("hold")) // a client_check has none
	r.pause(a.Delay + hold)

	if request.Header.Get("Upgrade") != "" {
		r.upgrade(e, request)
		return false
	}

	respond(e, http.StatusOK, size)
	return true
}

// url returns the address that a request asked for.
func (r *rig) url(request *http.Request) string {
	scheme := "http://"
	if r.Site.Protocol == HTTPS {
		scheme = "https://"
	}

	return scheme + request.Host + request.URL.Path
}

func respond(w io.Writer, status, size int) {
	fmt.Fprintf(w, "HTTP/1.1 %d %s\r\nContent-Length: %d\r\n\r\n%s", status, http.StatusText(status), size, filler[:size])
}
