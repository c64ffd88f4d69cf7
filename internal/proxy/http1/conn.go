// Package http1 is the proxy's HTTP/1.1 client (RFC 9112). Unlike net/http's Transport, it writes and reads on the
// caller's goroutine, and it lets the kernel copy large bodies.
package http1

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

const (
	bufferSize = 16 << 10
	// WatchAfter is how long a read waits before it watches the request's context. Most responses come sooner, and
	// save the front a goroutine.
	WatchAfter = 200 * time.Millisecond
)

// A Conn is a connection to a server. It carries one request at a time: Begin, Write, ReadResponse, Read, Release.
// One other goroutine may write the request's body between BeginUpload and EndUpload.
type Conn struct {
	conn   net.Conn
	socket net.Conn      // conn without TLS
	stream io.ReadWriter // conn, or a cheaper way to its bytes
	probe  probe
	in     *bufio.Reader
	piece  io.LimitedReader // of Splice

	idle     *Idle
	key      Key
	expires  time.Time // while idle
	requests int       // that it has carried

	ctx                       context.Context
	unwatch                   func() bool
	readTimeout, writeTimeout time.Duration
	waitingSince              time.Time // when SendAndWait began to wait, until the next read
	received                  bool
	uploading                 atomic.Bool
	stalled                   atomic.Bool // a write has timed out
	spoiled                   atomic.Bool // must not carry another request

	message.Body               // of the response
	keepAlive    time.Duration // 0 if the last response forbids reuse
}

// Begin starts a request. Reads end when ctx does, and a read or write fails after its timeout without progress.
func (c *Conn) Begin(ctx context.Context, readTimeout, writeTimeout time.Duration) {
	c.ctx = ctx
	c.readTimeout = readTimeout
	c.writeTimeout = writeTimeout
	c.received = false
	c.keepAlive = 0
	c.Body = message.Body{Left: -1}
}

// Received reports whether any byte has arrived since Begin.
func (c *Conn) Received() bool { return c.received }

// Write sends a part of the request. After an error, the server's response may still be there to read.
func (c *Conn) Write(p []byte) (int, error) {
	_ = c.conn.SetWriteDeadline(time.Now().Add(c.writeTimeout)) // fails only where Write does

	n, err := c.stream.Write(p)
	if err != nil {
		c.spoiled.Store(true)
		c.stalled.Store(errors.Is(err, os.ErrDeadlineExceeded))
	}

	return n, err
}

// SendAndWait is Write for a whole request.
func (c *Conn) SendAndWait(p []byte) {
	if plain, ok := c.stream.(*tcp.Conn); ok && c.requests > 0 { // a new connection was not probed: its server may have spoken first
		c.waitingSince = time.Now()
		_ = plain.SetReadDeadline(c.waitingSince.Add(min(c.readTimeout, WatchAfter)))
		p = p[plain.SendAndWait(p):]
		if len(p) == 0 {
			return
		}

		c.waitingSince = time.Time{}
	}

	_, _ = c.Write(p)
}

// BeginUpload suspends the timeout of reads: a server may be silent while it receives a body.
func (c *Conn) BeginUpload() { c.uploading.Store(true) }

// EndUpload starts the timeout of reads again.
func (c *Conn) EndUpload() {
	c.uploading.Store(false)
	_ = c.conn.SetReadDeadline(time.Now()) // wakes the reader, which sets its own deadline
}

// Uploading reports whether a part of the request's body is still to be sent.
func (c *Conn) Uploading() bool { return c.uploading.Load() }

// FinishUpload lets an upload go on after the whole response. It calls respond, and then waits until the upload ends
// or the server closes the connection.
func (c *Conn) FinishUpload(respond func()) {
	// A client that has sent all and has its response may leave.
	if c.unwatch != nil {
		c.unwatch()
	}

	respond()

	// EndUpload ends this read with a deadline.
	_ = c.conn.SetReadDeadline(time.Time{})
	if c.Uploading() {
		c.spoiled.Store(true)
		_, _ = io.Copy(io.Discard, c.stream)
	}
}

// Abort closes the connection, which ends any read or write. Any goroutine may call it.
func (c *Conn) Abort() {
	c.spoiled.Store(true)
	c.socket.Close()
}

// Release ends the request. It keeps the connection for another one if the response was read to its end.
func (c *Conn) Release() {
	aborted := c.unwatch != nil && !c.unwatch()
	c.ctx = nil
	c.unwatch = nil

	if aborted || c.spoiled.Load() || !c.Ended() || c.keepAlive <= 0 || c.in.Buffered() > 0 {
		c.socket.Close()
		return
	}

	c.idle.put(c)
}

// Hijack returns the connection after a 101 response, and the bytes that came with that response. The caller still
// calls Release, which closes the connection.
func (c *Conn) Hijack() (net.Conn, []byte) {
	if c.unwatch != nil {
		c.unwatch()
	}
	c.spoiled.Store(true)
	early, _ := c.in.Peek(c.in.Buffered())
	return c.conn, early
}

// source reads from the server, with the timeout and the context of the current request.
type source struct{ *Conn }

func (s source) Read(p []byte) (int, error) {
	c := s.Conn
	now := c.waitingSince
	armed := !c.waitingSince.IsZero()

	c.waitingSince = (time.Time{})
	if !armed {
		now = time.Now()
	}

	since := now
	for {
		// A read that saw an upload in progress counts the server's silence from the moment at which it wakes.
		uploading := c.uploading.Load()
		deadline := since.Add(c.readTimeout)
		if soon := now.Add(WatchAfter); c.unwatch == nil && soon.Before(deadline) {
			deadline = soon
		}

		if !armed {
			_ = c.conn.SetReadDeadline(deadline) // fails only where Read does
		}

		armed = false

		n, err := c.stream.Read(p)
		if n > 0 {
			c.received = true
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
		if n > 0 {
			return n, nil
		}
		if c.stalled.Load() && !c.received {
			return 0, err
		}

		now = time.Now()
		if uploading {
			since = now
		} else if now.Sub(since) >= c.readTimeout {
			return 0, err
		}

		if c.unwatch == nil {
			c.unwatch = context.AfterFunc(c.ctx, c.Abort)
		}
	}
}
