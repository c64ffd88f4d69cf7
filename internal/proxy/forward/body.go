package forward

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxCollected bytes of a body arrive before a server is picked, so that a slow client holds none of its workers.
	maxCollected = 64 << 10
	// linger is how long the rest of an unwanted body is read. Closing with unread bytes would reset the connection, and
	// the client might lose the response.
	linger = 2 * time.Second
)

var errBodyTooLarge = errors.New("the request's body is above max_body")

// A requestBody reads the client's body, with the rule's limit and timeout.
type requestBody struct {
	x     *exchange
	limit int64 // 0 for none
	// duplex is set for gRPC, where either side may be silent while the other sends.
	duplex    bool
	collected []byte
	pooled    *[]byte
	streamed  bool // a server has got bytes that are not in collected
	// interrupted is set if stop found the client still there. net/http cancels the request's context after any failed read.
	interrupted atomic.Bool

	mu      sync.Mutex // guards the fields below while another goroutine reads
	size    int64
	ended   bool // the whole body was read
	stopped bool
	err     error
}

var collectBuffers = sync.Pool{New: func() any { return new([]byte) }}

// renew restarts the client's timeout. After the body, net/http watches the connection, and a deadline would end that.
func (b *requestBody) renew() {
	if !b.ended {
		b.setDeadline(time.Now().Add(b.x.timeout))
	}
}

func (b *requestBody) setDeadline(t time.Time) {
	_ = http.NewResponseController(b.x.out.client).SetReadDeadline(t)
}

func (b *requestBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	if ended := b.ended; ended || b.stopped {
		b.mu.Unlock()
		if ended {
			return 0, io.EOF
		}
		return 0, net.ErrClosed
	}
	start := time.Now()
	if !b.duplex {
		b.renew()
	}
	b.mu.Unlock()

	n, err := b.x.Request.Body.Read(p)

	b.mu.Lock()
	defer b.mu.Unlock()
	if b.size += int64(n); b.limit > 0 && b.size > b.limit {
		n, err = 0, errBodyTooLarge
	}
	// A read that times out cancels the request's context, so stop may have got the lock first.
	timedOut := err != nil && !b.duplex && time.Since(start) >= b.x.timeout
	if b.ended = err == io.EOF; !b.ended && (!b.stopped || timedOut) {
		b.err = err
	}
	if err == nil && b.x.Request.ProtoMajor == 2 && !b.duplex {
		b.setDeadline(time.Time{}) // HTTP/2's deadline also passes while the server keeps us from reading
	}
	return n, err
}

// collect reads the body up to maxCollected. The buffer grows with what arrives, not with what the client announces.
func (b *requestBody) collect() error {
	if b.ended || b.pooled != nil {
		return nil
	}
	b.pooled = collectBuffers.Get().(*[]byte)
	b.collected = (*b.pooled)[:0]
	for !b.ended && len(b.collected) <= maxCollected {
		if size := len(b.collected); size == cap(b.collected) {
			b.collected = append(make([]byte, 0, min(max(4*size, 1<<10+1), maxCollected+1)), b.collected...)
		}
		n, err := b.Read(b.collected[len(b.collected):cap(b.collected)])
		if b.collected = b.collected[:len(b.collected)+n]; err != nil && err != io.EOF {
			return err
		}
	}
	return nil
}

// whole returns a new reader of a body that collect has read to its end, and the body's size.
func (b *requestBody) whole() (io.Reader, int64) {
	return bytes.NewReader(b.collected), int64(len(b.collected))
}

func (b *requestBody) release() {
	if b.pooled != nil {
		*b.pooled = b.collected
		collectBuffers.Put(b.pooled)
	}
}

// state reports whether the whole body was read, and why it cannot be.
func (b *requestBody) state() (ended bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.ended, b.err
}

// stop ends a Read on another goroutine, and all later ones.
func (b *requestBody) stop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.stopped = true; !b.ended {
		b.interrupted.Store(b.x.Request.Context().Err() == nil)
		b.setDeadline(time.Unix(1, 0))
	}
}

// abandon prepares for a response that begins before the body has ended. The client's HTTP/1 connection then closes after
// the response, gracefully. net/http offers that only through MaxBytesReader.
func (b *requestBody) abandon() {
	_, _ = http.MaxBytesReader(b.x.out.client, io.NopCloser(strings.NewReader(".")), 0).Read(make([]byte, 1))
}

// statusOfBody returns the status for an error of the client's body.
func statusOfBody(err error) int {
	var network *net.OpError
	switch {
	case errors.Is(err, errBodyTooLarge):
		return http.StatusRequestEntityTooLarge
	case errors.Is(err, os.ErrDeadlineExceeded):
		return http.StatusRequestTimeout
	case errors.As(err, &network):
		return StatusClientLeft
	}
	return http.StatusBadRequest
}
