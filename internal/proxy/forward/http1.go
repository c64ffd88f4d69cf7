package forward

import (
	"errors"
	"io"
	"net/http"
	"os"
	"strconv"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/http1"
)

func (x *exchange) tryHTTP1() error {
	a, key := &x.attempt, x.key()
	x.upgrade = upgradeOf(x.Request)
	if conn := x.handler.idle.Get(key); conn != nil {
		// The server may close an idle connection just as the request is sent. That is no failure of the server.
		err := x.roundTrip(conn)
		if err == nil || a.received || !x.repeatable() || errors.Is(err, os.ErrDeadlineExceeded) || a.r.Context().Err() != nil {
			return err
		}
	}
	conn, err := x.handler.connect(a.pool, key)
	if err != nil {
		return err
	}
	return x.roundTrip(x.handler.idle.NewConn(key, conn))
}

func (x *exchange) roundTrip(conn *http1.Conn) error {
	a := &x.attempt
	x.Connect = time.Since(x.Start)
	conn.Begin(a.r.Context(), x.timeout)
	defer conn.Release()

	// A write error is left to the read: a server may answer, and close, before it has the whole request.
	chunked := x.Request.ContentLength < 0 && (!x.in.ended || len(x.Request.Trailer) > 0)
	x.wire = x.appendHead(x.wire[:0], chunked)
	x.wire = x.appendBody(x.wire, x.in.collected, chunked, x.in.ended)
	if x.in.ended {
		_, _ = conn.Write(x.wire)
	} else {
		defer x.upload(conn, chunked)()
	}

	response, err := x.readResponse(conn)
	a.received = conn.Received()
	switch {
	case err != nil:
		return err
	case !x.accept(response.Status):
		return errRetryStatus
	case response.Status == http.StatusSwitchingProtocols:
		return x.tunnel(conn)
	}
	x.relay(response.Status, response.Length, conn)
	return nil
}

// readResponse passes on interim responses, and returns the final one.
func (x *exchange) readResponse(conn *http1.Conn) (http1.Response, error) {
	a := &x.attempt
	for range maxInterim {
		response, err := conn.ReadResponse(a.r.Method, a.w.Header())
		if err != nil || response.Status >= 200 || response.Status == http.StatusSwitchingProtocols {
			return response, err
		}
		if x.direct() {
			x.out.interim(response.Status)
		}
		clear(a.w.Header())
	}
	return http1.Response{}, errInterim
}

// direct reports whether the response goes straight to the client, not through the cache.
func (x *exchange) direct() bool { return x.attempt.w == http.ResponseWriter(&x.out) }

// appendHead writes the request anew, with one length, whatever the client's framing was.
func (x *exchange) appendHead(b []byte, chunked bool) []byte {
	r, host := x.attempt.r, x.host
	if host == "" {
		host = x.Server.String()
	}
	b = append(append(append(append(b, r.Method...), ' '), x.target...), " HTTP/1.1\r\n"...)
	b = appendField(b, "Host", host)
	for _, f := range x.fields {
		b = appendField(b, f.name, f.value)
	}
	length := r.ContentLength
	if length < 0 {
		length = int64(len(x.in.collected))
	}
	switch {
	case chunked:
		b = appendField(b, "Transfer-Encoding", "chunked")
		for name := range x.trailers() {
			b = appendField(b, "Trailer", name)
		}
	case length > 0 || r.Header["Content-Length"] != nil || r.Method == http.MethodPost || r.Method == http.MethodPut || r.Method == http.MethodPatch:
		b = append(strconv.AppendInt(append(b, "Content-Length: "...), length, 10), "\r\n"...)
	}
	if x.upgrade != "" {
		b = appendField(appendField(b, "Connection", "Upgrade"), "Upgrade", x.upgrade)
	}
	return append(b, "\r\n"...)
}

func appendField(b []byte, name, value string) []byte {
	return append(append(append(append(b, name...), ": "...), value...), "\r\n"...)
}

// appendBody appends a part of the request's body.
func (x *exchange) appendBody(b, part []byte, chunked, last bool) []byte {
	if !chunked {
		return append(b, part...)
	}
	if len(part) > 0 {
		b = append(strconv.AppendInt(b, int64(len(part)), 16), "\r\n"...)
		b = append(append(b, part...), "\r\n"...)
	}
	if !last {
		return b
	}
	b = append(b, "0\r\n"...)
	for name, values := range x.trailers() {
		for _, value := range values {
			b = appendField(b, name, value)
		}
	}
	return append(b, "\r\n"...)
}

// trailers returns the client's trailers that may go on. Their values are known once the body has ended.
func (x *exchange) trailers() (h http.Header) {
	for name, values := range x.Request.Trailer {
		if x.passes(name) && httpguts.ValidTrailerHeader(name) {
			if h == nil {
				h = http.Header{}
			}
			h[name] = values
		}
	}
	return h
}

// upload sends x.wire and the rest of a large body on another goroutine, as the server may answer at any time. The
// returned function ends the upload and waits for it.
func (x *exchange) upload(conn *http1.Conn, chunked bool) (stop func()) {
	x.in.streamed = true
	conn.BeginUpload()
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer conn.EndUpload()
		buffer := copyBuffers.Get().(*[copySize]byte)
		defer copyBuffers.Put(buffer)
		for part, last := x.wire, false; ; {
			if _, err := conn.Write(part); err != nil || last {
				return
			}
			n, err := x.in.Read(buffer[:])
			if last = err == io.EOF; err != nil && !last {
				conn.Abort() // the server must not take the body for complete
				return
			}
			if part = buffer[:n]; chunked {
				x.wire = x.appendBody(x.wire[:0], part, true, last)
				part = x.wire
			}
		}
	}()
	return func() {
		select {
		case <-done:
		default:
			conn.Abort()
			x.in.stop()
			<-done
		}
	}
}
