package forward

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/spool"
)

var errBodyTooLarge = errors.New("the request's body is above max_body")

// A requestBody reads the client's body, with the rule's limit and timeout.
type requestBody struct {
	x     *exchange
	limit int64 // 0 for none

	// duplex is set for gRPC, where either side may be silent while the other sends.
	duplex bool

	collected []byte        // what was read before a server was picked
	pooled    *[]byte       // where collected goes back to its pool
	spooled   *spool.Buffer // has the whole body instead of collected; may be nil
	streamed  bool          // the body was passed on without a copy, so it can't be sent again
	upload    *upload       // may be nil

	// interrupted is set if the client was still there when stop was called. The request's context
	// can't show that, because net/http cancels it after any failed read.
	interrupted atomic.Bool

	mu      sync.Mutex // guards the fields below while another goroutine reads
	size    int64
	ended   bool // the whole body was read
	stopped bool
	err     error
}

func (b *requestBody) setDeadline(t time.Time) { b.x.out.client.SetReadDeadline(t) }

func (b *requestBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	if b.ended {
		b.mu.Unlock()
		return 0, io.EOF
	}
	if b.stopped {
		b.mu.Unlock()
		return 0, net.ErrClosed
	}

	// The deadline is set under the lock, so that it can't replace the deadline of stop.
	start := time.Now()
	if !b.duplex {
		b.setDeadline(start.Add(b.x.clientRead()))
	}
	b.mu.Unlock()

	n, err := b.x.Request.Body.Read(p)

	b.mu.Lock()
	defer b.mu.Unlock()

	b.size += int64(n)
	if b.limit > 0 && b.size > b.limit {
		n = 0
		err = errBodyTooLarge
	}

	// An error that stop has caused is not the client's fault. But with net/http, a read that times
	// out cancels the request's context, so stop may have got the lock after a real timeout.
	timedOut := err != nil && !b.duplex && time.Since(start) >= b.x.clientRead()
	causedByStop := b.stopped && !timedOut

	b.ended = err == io.EOF
	if !b.ended && !causedByStop {
		b.err = err
	}

	return n, err
}

// state reports whether the whole body was read, and returns the error that prevents reading it.
func (b *requestBody) state() (ended bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.ended, b.err
}

// stop interrupts a Read on another goroutine, and makes all later reads fail.
func (b *requestBody) stop() {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.stopped = true
	if !b.ended {
		b.interrupted.Store(b.x.Request.Context.Err() == nil)
		b.setDeadline(time.Unix(1, 0))
	}
}

// drop lets the request go on without its body. No attempt may be in progress.
func (b *requestBody) drop() {
	if b.spooled != nil {
		b.spooled.Close()
	}

	b.collected = b.collected[:0]
	b.spooled = nil
	b.streamed = false
	b.ended = true
	b.err = nil
}

// statusOfBody returns the status for an error of the client's body.
func statusOfBody(err error) int {
	var network *net.OpError
	switch {
	case errors.Is(err, errBodyTooLarge):
		return http.StatusRequestEntityTooLarge
	case errors.Is(err, errNoBuffer):
		return http.StatusInsufficientStorage
	case errors.Is(err, os.ErrDeadlineExceeded):
		return http.StatusRequestTimeout
	case errors.As(err, &network):
		return StatusClientLeft
	}

	return http.StatusBadRequest
}
