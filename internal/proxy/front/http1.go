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
	chunked    bool // the response is
	hijacked   bool

	mu          sync.Mutex // guards the fields below, and interim responses, against the goroutine that reads the body
	bodyEnded   bool       // the whole request was read
	mayContinue bool       // the client waits for "100 Continue"
	watchWanted bool       // the handler wants to know when the client leaves
	watching    chan struct{}
}

// serve answers a request whose head was read with this result.
func (x *request1) serve(err error) {
	c := x.conn
	x.open(c)

	complete := false
	if err == nil {
		if !x.bodyEnded {
			_ = c.SetReadDeadline(time.Time{})
		}
		complete = c.server.call(c.handler, x, &x.request)
		x.unwatch()
	} else if status := refusalStatus(err); status != 0 {
		x.request.Version = message.HTTP11
		x.closeAfter = true
		x.lingers = true
		complete = true
		x.refuse(status, err)
	}

	if !x.hijacked && (!complete || x.finish() != nil || x.Flush() != nil) {
		x.closeAfter = true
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
	} else if _, isNetwork := errors.AsType[*net.OpError](err); isNetwork && !isTimeout(err) || errors.Is(err, io.ErrUnexpectedEOF) {
		x.lifetime.cancel()
	}

	return n, err
}

func (x *request1) SetReadDeadline(t time.Time) {
	x.mu.Lock()
	defer x.mu.Unlock()

	if !x.bodyEnded {
		_ = x.conn.SetReadDeadline(t) // fails only where Read does
	}
}

// watch ends the request's context when the client leaves. Only a read can tell, so that waits for the body's end.
func (x *request1) watch() {
	x.mu.Lock()
	defer x.mu.Unlock()

	x.watchWanted = true
	x.startWatching()
}

func (x *request1) startWatching() {
	if !x.watchWanted || !x.bodyEnded || x.watching != nil || x.hijacked {
		return
	}

	_ = x.conn.SetReadDeadline(time.Time{})
	done := make(chan struct{})
	x.watching = done

	go func() {
		defer close(done)
		in := x.conn.in
		_, err := in.Peek(in.Buffered() + 1)
		if err != nil && !isTimeout(err) && !errors.Is(err, bufio.ErrBufferFull) {
			x.lifetime.cancel()
		}
	}()
}

func (x *request1) unwatch() {
	x.mu.Lock()
	done := x.watching
	x.watching = nil
	x.watchWanted = false
	x.mu.Unlock()

	if done != nil {
		_ = x.conn.SetReadDeadline(time.Unix(1, 0))
		<-done
	}
}

// Hijack implements message.Hijacker.
func (x *request1) Hijack() (net.Conn, []byte, error) {
	c := x.conn
	x.unwatch()
	x.hijacked = true
	c.server.remove(c)

	early, _ := c.in.Peek(c.in.Buffered())
	early = bytes.Clone(early)
	c.dropBuffer()

	return c.Conn, early, c.SetDeadline(time.Time{})
}
