package forward

import (
	"errors"
	"io"
	"net/http"
	"sync"
	"syscall"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/http1"
)

const copySize = 32 << 10

var copyBuffers = sync.Pool{New: func() any { return new([copySize]byte) }}

// A responseBody is the body of a server's response.
type responseBody interface {
	io.Reader
	Buffered() int // bytes that Read is known to return without waiting
	Trailer() http.Header
}

// relay passes on a response whose headers are in the attempt's writer. A length of -1 is unknown. If the body breaks off,
// relay aborts the client's response too.
func (x *exchange) relay(status int, length int64, body responseBody) {
	w := x.attempt.w
	h := w.Header()
	dropHopByHop(h)
	w.WriteHeader(status)
	if x.out.replaced && x.direct() {
		return
	}
	if length != 0 {
		if err := x.copyBody(w, length, body); err != nil {
			x.abort(err)
		}
	}
	if trailer := body.Trailer(); len(trailer) > 0 && !x.out.replaced {
		flush(w) // or net/http would give a short body a length, and then have no place for trailers
		for name, values := range trailer {
			if httpguts.ValidTrailerHeader(name) {
				delete(h, name)
				h[http.TrailerPrefix+name] = values
			}
		}
	}
}

// copyBody sends each part as it arrives. The last part is not flushed, so a small response leaves in one packet.
func (x *exchange) copyBody(w http.ResponseWriter, length int64, body responseBody) error {
	if length < 0 && body.Buffered() == 0 {
		flush(w) // an event stream's first event may be far away
	}
	buffer := copyBuffers.Get().(*[copySize]byte)
	defer copyBuffers.Put(buffer)
	conn, _ := body.(*http1.Conn)
	for {
		n, err := body.Read(buffer[:])
		if n > 0 {
			if _, err := w.Write(buffer[:n]); err != nil {
				return err
			}
			length -= int64(n)
		}
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case length != 0:
			flush(w)
		}
		if conn != nil && conn.CanSplice() && x.direct() && x.out.canSplice() {
			select {
			case splices <- struct{}{}:
				return x.splice(conn)
			default:
			}
		}
	}
}

// splices bounds the bodies that the kernel copies at once. Each holds a pipe, with its memory and two file descriptors,
// for as long as the client takes.
var splices = make(chan struct{}, 64)

// splice lets the kernel copy the rest of a body, and frees its place in splices.
func (x *exchange) splice(conn *http1.Conn) error {
	defer func() { <-splices }()
	_, err := conn.Splice(toSocket{&x.out}, x.clientWrite())
	if errors.Is(err, http1.ErrSink) || errors.Is(err, syscall.EPIPE) {
		x.out.err = err
	}
	return err
}

func flush(w http.ResponseWriter) {
	if flusher, ok := w.(http.Flusher); ok {
		flusher.Flush()
	}
}
