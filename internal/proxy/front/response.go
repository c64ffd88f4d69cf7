package front

import (
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

const (
	// maxPending is how many bytes of a body may wait for the body's end. A short body thus gets a
	// Content-Length, and in HTTP/2 is sent together with its header.
	maxPending = 4 << 10
	// defaultWriteTimeout applies until the handler sets its own.
	defaultWriteTimeout = time.Minute
)

// A wire is a protocol's way to send a response. With last, nothing follows, not even trailers.
type wire interface {
	sendInterim(status int)
	sendHeader(last bool) error
	sendBody(p []byte, last bool) error
	sendTrailer() error
}

// An exchange is what a request and its response have in both protocols.
type exchange struct {
	wire     wire
	request  message.Request
	text     message.Text
	lifetime lifetime

	header, trailer message.Header
	status          int
	reason          message.Reason
	length          int64 // from Content-Length, or -1
	written         int64
	pending         []byte // the start of the body, until the header is sent
	headerSent      bool
	timeout         time.Duration
	err             error // of the first write that failed
}

// open completes a request that has just been read.
func (x *exchange) open(c *conn) {
	x.request.TLS = c.tls
	x.request.Context = &x.lifetime
	x.request.Text = &x.text
	x.timeout = defaultWriteTimeout
}

// reset wipes the request, and keeps its memory.
func (x *exchange) reset() {
	x.lifetime.reset()
	x.text.Reset()
	x.header.Reset()
	x.request.Header.Reset()
	x.request = message.Request{Header: x.request.Header}

	x.trailer = nil
	x.status = 0
	x.reason = message.Reason{}
	x.written = 0
	x.pending = x.pending[:0]
	x.headerSent = false
	x.err = nil
}

func (x *exchange) Header() *message.Header         { return &x.header }
func (x *exchange) SetReason(r message.Reason)      { x.reason = r }
func (x *exchange) SetTrailer(h message.Header)     { x.trailer = h }
func (x *exchange) SetWriteTimeout(d time.Duration) { x.timeout = d }

// WriteHeader sends an interim response at once. It only records a final status, which begin sends.
func (x *exchange) WriteHeader(status int) {
	switch {
	case x.status != 0:
		// The first final status stands.
	case status < http.StatusOK:
		x.wire.sendInterim(status)
	default:
		x.status = status
		x.length, _ = x.header.Length()
		if x.length < 0 {
			x.header.Del("Content-Length")
		}
	}
}

func (x *exchange) hasBody() bool {
	return message.HasBody(x.status) && x.request.Method != http.MethodHead
}

func (x *exchange) Write(p []byte) (int, error) {
	x.WriteHeader(http.StatusOK)
	if !x.hasBody() || len(p) == 0 {
		return len(p), nil
	}

	x.written += int64(len(p))
	switch {
	case x.err != nil:
		// An earlier write has failed.
	case x.length >= 0 && x.written > x.length:
		x.err = http.ErrContentLength
	case x.canDelay(len(p)):
		x.pending = append(x.pending, p...)
	case x.begin(false) == nil:
		x.err = x.wire.sendBody(p, false)
	}

	if x.err != nil {
		return 0, x.err
	}

	return len(p), nil
}

// canDelay reports whether n more bytes of the body should wait with the header. See maxPending.
func (x *exchange) canDelay(n int) bool {
	if x.headerSent || len(x.pending)+n > maxPending {
		return false
	}

	return x.length < 0 || x.request.Version == message.HTTP2
}

// begin sends the header and the pending bytes, unless it has done so before. If last is set, they
// are the whole response.
func (x *exchange) begin(last bool) error {
	x.WriteHeader(http.StatusOK)
	if x.headerSent || x.err != nil {
		return x.err
	}

	x.headerSent = true
	x.err = x.wire.sendHeader(last && len(x.pending) == 0)
	if x.err == nil && len(x.pending) > 0 {
		x.err = x.wire.sendBody(x.pending, last)
	}

	return x.err
}

// finish ends the response. After an error, the client must not take it for complete.
func (x *exchange) finish() error {
	x.WriteHeader(http.StatusOK)

	if x.hasBody() && x.length >= 0 && x.written != x.length {
		return http.ErrContentLength
	}

	// If the whole response is still pending, its length is known.
	if !x.headerSent && x.trailer == nil {
		if x.length < 0 && x.hasBody() {
			x.length = x.written
			x.header.Add("Content-Length", x.text.Number(x.length, 10))
		}
		return x.begin(true)
	}

	if err := x.begin(false); err != nil {
		return err
	}

	return x.wire.sendTrailer()
}

// refuse answers a request that the handler can't get.
func (x *exchange) refuse(status int, reason error) {
	x.header.Add("Date", message.Date())
	x.header.Add("Content-Type", "text/plain; charset=utf-8")
	x.header.Add("X-Content-Type-Options", "nosniff")
	x.WriteHeader(status)

	code := x.text.Number(int64(status), 10)
	body := []byte(code + " " + http.StatusText(status) + ": " + reason.Error() + "\n")
	_, _ = x.Write(body) // finish returns the error
}
