package front

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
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

	last     bool // the connection ends after the response
	lingers  bool // the client may then still be sending
	chunked  bool // the response is
	hijacked bool

	mu          sync.Mutex // guards the fields below, and interim responses, against the goroutine that reads the body
	ended       bool       // the whole request was read
	mayContinue bool       // the client waits for "100 Continue"
	wanted      bool       // the handler wants to know when the client leaves
	watching    chan struct{}
}

// serveHTTP1 answers requests until the connection ends or sleeps.
func (c *conn) serveHTTP1() {
	x, _ := c.server.spareRequests.Get().(*request1)
	if x == nil {
		x = new(request1)
		x.wire, x.lifetime.watch = x, x.watch
	}
	x.conn = c
	next := x.serveAll()
	x.reset()
	x.conn, x.body = nil, message.Body{}
	c.server.spareRequests.Put(x)
	next(c)
}

// serveAll returns what becomes of the connection.
func (x *request1) serveAll() (next func(*conn)) {
	c := x.conn
	// A connection's first request tells nothing about the next. One that has woken it soon does.
	for busy := !c.served || time.Since(c.since) < awake; ; x.reset() {
		if next := c.awaitRequest(busy); next != nil {
			return next
		}
		busy = busy && c.served
		err := x.readHead()
		c.headTimeout = 0
		if errors.Is(err, errHTTP2) {
			return func(c *conn) { c.startHTTP2(preface[len(prefaceLine)+2:]) }
		}
		switch x.serve(err); {
		case x.hijacked:
			return (*conn).dropBuffer
		case x.last:
			if x.lingers || c.in.Buffered() > 0 {
				linger(c.socket)
			}
			return (*conn).close
		}
		busy = busy || c.served && time.Since(c.since) < awake
		if c.since, c.served, c.lineEnds = time.Now(), true, 0; x.request.Method == http.MethodPost {
			c.lineEnds = 4 // old clients end its body with a line end too many: RFC 9112, Section 2.2
		}
	}
}

// awaitRequest returns nil once a request has begun to arrive, or else what becomes of the connection.
func (c *conn) awaitRequest(busy bool) (next func(*conn)) {
	settings := &c.server.settings
	timeout := settings.IdleTimeout
	if !c.served {
		timeout = settings.HeaderTimeout
	}
	for ; ; c.lineEnds-- {
		if c.in.Buffered() == 0 && !c.hasFirst {
			if c.idle.Store(true); c.server.stopping.Load() {
				return (*conn).close
			}
			if busy {
				_ = c.SetReadDeadline(c.since.Add(min(awake, timeout))) // fails only where Read does
				if _, err := c.in.Peek(1); err != nil && !isTimeout(err) {
					return (*conn).close
				}
			}
			if c.in.Buffered() == 0 {
				_ = c.SetDeadline(c.since.Add(timeout)) // a read of TLS may have to write
				return (*conn).sleep
			}
		}
		if first, _ := c.in.Peek(1); c.lineEnds == 0 || first[0] != '\r' && first[0] != '\n' {
			break
		}
		_, _ = c.in.Discard(1)
	}
	c.idle.Store(false)
	if c.headTimeout = settings.HeaderTimeout; !c.served {
		c.headTimeout = max(c.headTimeout-time.Since(c.since), 1)
	}
	return nil
}

// serve answers a request whose head was read with this result.
func (x *request1) serve(err error) {
	c := x.conn
	x.open(c)
	complete := false
	if err == nil {
		if !x.ended {
			_ = c.SetDeadline(time.Time{})
		}
		complete = c.server.call(c.handler, x, &x.request)
		x.unwatch()
	} else if status := refusalOf(err); status != 0 {
		x.request.Version, x.last, x.lingers, complete = message.HTTP11, true, true, true
		x.refuse(status, err)
	}
	if !x.hijacked && (!complete || x.finish() != nil || x.Flush() != nil) {
		x.last = true
	}
	x.dropWriter()
}

func (x *request1) reset() {
	x.exchange.reset()
	x.last, x.lingers, x.chunked, x.hijacked, x.ended, x.mayContinue, x.wanted = false, false, false, false, false, false, false
}

func (x *request1) CloseAfter() { x.last = true }

func (x *request1) Trailer() message.Header { return x.body.Trailer() }

func (x *request1) Read(p []byte) (int, error) {
	x.mu.Lock()
	if x.mayContinue {
		x.mayContinue = false
		_, _ = x.conn.write([]byte("HTTP/1.1 100 Continue\r\n\r\n"), usualWriteTimeout) // the read fails too
	}
	x.mu.Unlock()
	n, err := x.body.Read(p)
	if err == io.EOF {
		x.mu.Lock()
		defer x.mu.Unlock()
		x.ended = true
		x.startWatching()
	} else if _, isNetwork := errors.AsType[*net.OpError](err); isNetwork && !isTimeout(err) || errors.Is(err, io.ErrUnexpectedEOF) {
		x.lifetime.leave()
	}
	return n, err
}

func (x *request1) SetReadDeadline(t time.Time) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !x.ended {
		_ = x.conn.SetReadDeadline(t) // fails only where Read does
	}
}

// watch ends the request's context when the client leaves. Only a read can tell, so that waits for the body's end.
func (x *request1) watch() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.wanted = true
	x.startWatching()
}

func (x *request1) startWatching() {
	if !x.wanted || !x.ended || x.watching != nil || x.hijacked {
		return
	}
	_ = x.conn.SetReadDeadline(time.Time{})
	done := make(chan struct{})
	x.watching = done
	go func() {
		defer close(done)
		in := x.conn.in
		if _, err := in.Peek(in.Buffered() + 1); err != nil && !isTimeout(err) && !errors.Is(err, bufio.ErrBufferFull) {
			x.lifetime.leave()
		}
	}()
}

func (x *request1) unwatch() {
	x.mu.Lock()
	done := x.watching
	x.watching, x.wanted = nil, false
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
