package forward

import (
	"errors"
	"net/http"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/message"
)

// tryHTTP1 sends the request on an idle connection, or else on a new connection.
func (x *exchange) tryHTTP1() error {
	a := &x.attempt
	key := x.key()
	x.upgrade = upgradeOf(x.Request)

	if conn := x.handler.idle.Get(key); conn != nil {
		a.reused = true

		err := x.roundTrip(conn)
		if err == nil || !x.mayReconnect(err) {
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

// mayReconnect reports whether a request that has failed on a reused connection may be sent again on
// a new connection. A healthy server may close an idle connection just as the request is sent.
func (x *exchange) mayReconnect(err error) bool {
	a := &x.attempt
	if a.received || !x.repeatable() {
		return false
	}

	return !errors.Is(err, os.ErrDeadlineExceeded) && a.r.Context.Err() == nil
}

// roundTrip sends the request on conn, relays the response, and releases conn.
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

	// A body of unknown length gets a length if all of it has arrived. Trailers need chunks.
	chunked := x.Request.ContentLength < 0 && !x.in.ended || x.sendsTrailers()
	x.wire = x.appendHead(x.wire[:0], chunked)
	x.wire = x.appendBody(x.wire, x.in.collected, chunked, x.in.ended)

	// A write error is left to the read: a server may answer, and close, before it has the whole request.
	inMemory := x.in.ended && x.in.spooled == nil
	if inMemory {
		conn.SendAndWait(x.wire)
	} else {
		x.startUpload(conn, chunked)
	}

	response, err := x.readResponse(conn)
	_, unclearEnd := errors.AsType[http1.FramingError](err)
	switch {
	case err != nil && !unclearEnd:
	case x.replaces(response.Status, a.w.Header()):
		err = nil // nobody will read the body
	case err == nil && response.Length > 0 && x.repeatable():
		// The client gets the header with the body's first byte, so until then another server can take over.
		err = conn.AwaitBody()
	}

	a.received = conn.Received()
	if err != nil {
		return err
	}

	if !x.accept(response.Status) {
		return errRetryStatus
	}

	if response.Status == http.StatusSwitchingProtocols {
		return x.tunnel(conn, response.Reason)
	}

	a.w.SetReason(response.Reason)
	x.relay(response.Status, response.Length, conn)
	return nil
}

// readResponse passes on interim responses, and returns the final one.
func (x *exchange) readResponse(conn *http1.Conn) (http1.Response, error) {
	a := &x.attempt
	for range maxInterim {
		response, err := conn.ReadResponse(a.r.Method, a.w.Header(), a.r.Text)
		if err != nil {
			return response, err
		}

		final := response.Status >= http.StatusOK || response.Status == http.StatusSwitchingProtocols
		if final {
			return response, nil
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
