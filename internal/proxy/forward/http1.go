package forward

import (
	"errors"
	"net/http"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/message"
)

func (x *exchange) tryHTTP1() error {
	a, key := &x.attempt, x.key()
	x.upgrade = upgradeOf(x.Request)

	if conn := x.handler.idle.Get(key); conn != nil {
		// The server may close an idle connection just as the request is sent. That is no failure of the server.
		a.reused = true

		err := x.roundTrip(conn)
		if err == nil ||
			a.received ||
			!x.repeatable() ||
			errors.Is(err, os.ErrDeadlineExceeded) ||
			a.r.Context.Err() != nil {
			return err
		}

		a.reused = false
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
	conn.Begin(a.r.Context, x.serverRead(), x.serverWrite())
	defer func() {
		x.in.endUpload()
		if !a.released {
			conn.Release()
		}
	}()

	// A write error is left to the read: a server may answer, and close, before it has the whole request.
	chunked := x.Request.ContentLength < 0 && (!x.in.ended || x.sendsTrailers())
	x.wire = x.appendHead(x.wire[:0], chunked)
	x.wire = x.appendBody(x.wire, x.in.collected, chunked, x.in.ended)
	if x.in.ended && x.in.spooled == nil {
		conn.SendAndWait(x.wire)
	} else {
		x.in.stopUpload = x.upload(conn, chunked)
	}

	response, err := x.readResponse(conn)
	if err == nil && response.Length > 0 && x.repeatable() {
		err = conn.AwaitBody() // the header leaves with the first byte, so until then another server can take over
	}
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
		response, err := conn.ReadResponse(a.r.Method, a.w.Header(), a.r.Text)
		if err != nil || response.Status >= 200 || response.Status == http.StatusSwitchingProtocols {
			return response, err
		}

		if x.direct() {
			x.out.interim(response.Status)
		}

		a.w.Header().Reset()
	}

	return http1.Response{}, errInterim
}

// direct reports whether the response goes straight to the client, not through the cache.
func (x *exchange) direct() bool { return x.attempt.w == message.ResponseWriter(&x.out) }
