package front

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A request1 is the current request of an HTTP/1 connection.
type request1 struct {
	exchange
	conn *conn
	body message.Body
	out  *bufio.Writer // nil unless there is something to flush

	closeAfter bool // the connection ends after the response
	lingers    bool // the client may then still be sending
	chunked    bool // the response has chunked encoding
	hijacked   bool

	// mu guards the fields below, and interim responses, against the goroutine that reads the body.
	mu          sync.Mutex
	bodyEnded   bool          // the whole request was read
	mayContinue bool          // the client waits for "100 Continue"
	watchWanted bool          // the handler wants to know when the client leaves
	watching    chan struct{} // closed when the watching goroutine ends; nil if there is none
}

// serve answers a request, or refuses it if readHead has failed with headErr.
func (x *request1) serve(headErr error) {
	c := x.conn
	x.open(c)

	complete := false
	if headErr == nil {
		// The head's deadline must not apply to the body.
		if !x.bodyEnded {
			_ = c.SetReadDeadline(time.Time{})
		}

		complete = c.server.call(c.handler, x, &x.request)
		x.unwatch()
	} else if status := refusalStatus(headErr); status != 0 {
		// The rest of the request stays unread, so no other request can follow.
		x.request.Version = message.HTTP11
		x.closeAfter = true
		x.lingers = true

		x.refuse(status, headErr)
		complete = true
	}

	if !x.hijacked {
		// In HTTP/1, only closing the connection shows the client that a response is incomplete.
		sent := complete && x.finish() == nil && x.Flush() == nil
		if !sent {
			x.closeAfter = true
		}
	}

	x.dropWriter()
}

func (x *request1) reset() {
	x.exchange.reset()

	x.closeAfter = false
	x.lingers = false
	x.chunked = false
	x.hijacked = false
	x.bodyEnded = false
	x.mayContinue = false
	x.watchWanted = false
}

func (x *request1) CloseAfter() { x.closeAfter = true }

func (x *request1) Trailer() message.Header { return x.body.Trailer() }

// Read reads the request's body. It first sends "100 Continue" if the client waits for that.
func (x *request1) Read(p []byte) (int, error) {
	x.mu.Lock()
	if x.mayContinue {
		x.mayContinue = false
		_, _ = x.conn.write([]byte("HTTP/1.1 100 Continue\r\n\r\n"), defaultWriteTimeout) // the read fails too
	}
	x.mu.Unlock()

	n, err := x.body.Read(p)
	if err == io.EOF {
		x.mu.Lock()
		defer x.mu.Unlock()

		x.bodyEnded = true
		x.startWatching()
	} else if isDisconnect(err) {
		x.lifetime.cancel()
	}

	return n, err
}

// isDisconnect reports whether an error from reading a body means that the client has left.
func isDisconnect(err error) bool {
	_, isNetwork := errors.AsType[*net.OpError](err)
	broken := isNetwork && !isTimeout(err)

	return broken || errors.Is(err, io.ErrUnexpectedEOF)
}

// SetReadDeadline does nothing after the body has ended, because a deadline would stop watch.
func (x *request1) SetReadDeadline(t time.Time) {
	x.mu.Lock()
	defer x.mu.Unlock()

	if !x.bodyEnded {
		_ = x.conn.SetReadDeadline(t) // fails only where Read does
	}
}

// watch cancels the request's context when the client leaves. Only a read can detect that, so
// watching begins once the body has ended.
func (x *request1) watch() {
	x.mu.Lock()
	defer x.mu.Unlock()

	x.watchWanted = true
	x.startWatching()
}

// startWatching starts the goroutine for watch, if it is due. The caller holds the lock.
func (x *request1) startWatching() {
	due := x.watchWanted && x.bodyEnded && !x.hijacked
	if !due || x.watching != nil {
		return
	}

	_ = x.conn.SetReadDeadline(time.Time{})
	done := make(chan struct{})
	x.watching = done

	go func() {
		defer close(done)

		// Peek leaves a pipelined request in the buffer. A timeout comes from unwatch.
		in := x.conn.in
		_, err := in.Peek(in.Buffered() + 1)
		if err != nil && !isTimeout(err) && !errors.Is(err, bufio.ErrBufferFull) {
			x.lifetime.cancel()
		}
	}()
}

// unwatch stops the watching goroutine, and waits until it no longer reads the connection.
func (x *request1) unwatch() {
	x.mu.Lock()
	done := x.watching
	x.watching = nil
	x.watchWanted = false
	x.mu.Unlock()

	if done != nil {
		_ = x.conn.SetReadDeadline(longAgo)
		<-done
	}
}

// Hijack implements message.Hijacker.
func (x *request1) Hijack() (net.Conn, []byte, error) {
	c := x.conn
	x.unwatch()
	x.hijacked = true
	c.server.remove(c)

	// The bytes that followed the request are copied, because the buffer goes back to its pool.
	early, _ := c.in.Peek(c.in.Buffered())
	early = bytes.Clone(early)
	c.dropBuffer()

	return c.Conn, early, c.SetDeadline(time.Time{})
}
