package front

import (
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

const (
	// maxPending bytes of a body wait for its end, so that a short one gets a length, and in HTTP/2
	// leaves with its header.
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
	length          int64 // that the header states, or -1
	written         int64
	pending         []byte
	headerSent      bool // the wire has the header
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
	x.written = 0
	x.pending = x.pending[:0]
	x.headerSent = false
	x.err = nil
}

func (x *exchange) Header() *message.Header         { return &x.header }
func (x *exchange) SetTrailer(h message.Header)     { x.trailer = h }
func (x *exchange) SetWriteTimeout(d time.Duration) { x.timeout = d }

func (x *exchange) WriteHeader(status int) {
	switch {
	case x.status != 0:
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
	case x.length >= 0 && x.written > x.length:
		x.err = http.ErrContentLength
	case !x.headerSent && len(x.pending)+len(p) <= maxPending && (x.length < 0 || x.request.Version == message.HTTP2):
		x.pending = append(x.pending, p...)
	case x.begin(false) == nil:
		x.err = x.wire.sendBody(p, false)
	}

	if x.err != nil {
		return 0, x.err
	}

	return len(p), nil
}

// begin sends the header and the held bytes.
func (x *exchange) begin(last bool) error {
	x.WriteHeader(http.StatusOK)

	if !x.headerSent && x.err == nil {
		x.headerSent = true
		x.err = x.wire.sendHeader(last && len(x.pending) == 0)
		if x.err == nil && len(x.pending) > 0 {
			x.err = x.wire.sendBody(x.pending, last)
		}
	}

	return x.err
}

// finish ends the response. After an error, the client must not take it for complete.
func (x *exchange) finish() error {
	x.WriteHeader(http.StatusOK)

	switch whole := !x.headerSent && x.trailer == nil; {
	case x.hasBody() && x.length >= 0 && x.written != x.length:
		return http.ErrContentLength
	case whole:
		if x.length < 0 && x.hasBody() {
			x.length = x.written
			x.header.Add("Content-Length", x.text.Number(x.length, 10))
		}
		return x.begin(true)
	case x.begin(false) != nil:
		return x.err
	}

	return x.wire.sendTrailer()
}

// refuse answers a request that the handler can't get.
func (x *exchange) refuse(status int, reason error) {
	x.header.Add("Date", message.Date())
	x.header.Add("Content-Type", "text/plain; charset=utf-8")
	x.header.Add("X-Content-Type-Options", "nosniff")
	x.WriteHeader(status)
	_, _ = x.Write([]byte(x.text.Number(int64(status), 10) + " " + http.StatusText(status) + ": " + reason.Error() + "\n")) // finish has the error
}
