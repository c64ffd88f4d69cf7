package forward

import (
	"errors"
	"io"
	"sync"
	"syscall"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

const copySize = 32 << 10

var copyBuffers = sync.Pool{New: func() any { return new([copySize]byte) }}

// A responseBody is the body of a server's response. Its Read may move to another goroutine while relay runs.
type responseBody interface {
	io.Reader
	Buffered() int // bytes that Read is known to return without waiting
	Trailer() message.Header
	Abort()   // ends a Read on another goroutine
	Release() // frees the connection; relay calls it together with x.release, after io.EOF

	Uploading() bool // the server still lacks a part of the request's body
	// FinishUpload calls respond, and then waits for the upload, even if the client leaves. It comes after io.EOF.
	FinishUpload(respond func())
}

// relay passes on a response whose headers are in the attempt's writer. A length of -1 is unknown.
// If the body breaks off, relay aborts the client's response too.
func (x *exchange) relay(status int, length int64, body responseBody) {
	w := x.attempt.w
	h := w.Header()
	dropHopByHop(h)
	x.attempt.openEnded = length < 0

	f := x.newFeed(body, status, h)
	defer f.close()

	w.WriteHeader(status)
	if x.out.replaced || x.attempt.recovered {
		// An error page, a detour or a stale response has taken its place, and the cache stores no such response.
		return
	}

	if length == 0 {
		f.recordRead(io.EOF)
	} else if err := x.copyBody(w, length, f); err != nil {
		x.abort(err)
	}

	f.trailer.DeleteFunc(func(name string) bool { return !httpguts.ValidTrailerHeader(name) })
	if len(f.trailer) > 0 {
		w.SetTrailer(f.trailer)
	}

	if f.early {
		body.FinishUpload(func() { _ = w.Flush() }) // the server gets the body even if the client has left
		f.releaseServer()
	}
}

// copyBody sends each part as it arrives. The last part is not flushed, so a small response leaves in one packet.
func (x *exchange) copyBody(w message.ResponseWriter, length int64, f *feed) error {
	// The header is sent at once, because an event stream's first event may take long.
	if length < 0 && f.body.Buffered() == 0 {
		_ = f.send(w, nil, true)
	}

	buffer := copyBuffers.Get().(*[copySize]byte)
	defer copyBuffers.Put(buffer)

	conn, _ := f.body.(*http1.Conn)
	for {
		n, err := f.Read(buffer[:])
		length -= int64(n)

		more := err == nil
		canSplice := more && !f.ahead && x.canSplice(conn)

		// A splice that finds bytes at once flushes this part too.
		flush := more && length != 0
		if flush && canSplice {
			flush = !conn.MoreArrived()
		}

		if err := f.send(w, buffer[:n], flush); err != nil {
			return err
		}

		// The feed may have begun to read ahead during send.
		if canSplice && !f.ahead {
			err = x.splice(conn, f.mayReadAhead)
		}

		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// canSplice reports whether the kernel can copy the body from conn to the client. conn is nil unless
// the server speaks HTTP/1.
func (x *exchange) canSplice(conn *http1.Conn) bool {
	return conn != nil && conn.CanSplice() && x.direct() && x.out.canSplice()
}

// splices bounds the bodies that the kernel copies at once. Each holds a pipe, with its memory and
// two file descriptors.
var splices = make(chan struct{}, 64)

// splice lets the kernel copy more of a body. Nothing can read ahead meanwhile, so with mayReadAhead
// it stops before the client blocks.
func (x *exchange) splice(conn *http1.Conn, mayReadAhead bool) error {
	select {
	case splices <- struct{}{}:
		defer func() { <-splices }()
	default:
		return nil
	}

	var gauge *tcp.Gauge
	if mayReadAhead {
		gauge = x.peer.gauge()
	}

	err := conn.Splice(toSocket{&x.out}, x.clientWrite(), gauge)
	x.out.client.SetWriteTimeout(x.clientWrite())

	// An error such as ECONNRESET does not say which of the two sockets has failed.
	clientFailed := errors.Is(err, http1.ErrSink) || errors.Is(err, syscall.EPIPE) || err != nil && tcp.IsBroken(x.peer.socket)
	if clientFailed {
		x.out.err = err
	}

	return err
}
