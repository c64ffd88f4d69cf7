package front

import (
	"errors"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// serveHTTP1 answers requests until the connection ends or sleeps.
func (c *conn) serveHTTP1() {
	x, _ := c.server.spareRequests.Get().(*request1)
	if x == nil {
		x = new(request1)
		x.wire = x
		x.lifetime.watch = x.watch
	}

	x.conn = c
	next := x.serveAll()

	// The request goes back to its pool first, because next may go on to serve HTTP/2.
	x.reset()
	x.conn = nil
	x.body = message.Body{}
	c.server.spareRequests.Put(x)

	next(c)
}

// serveAll answers one request after another. It returns the connection's next step, such as close or sleep.
func (x *request1) serveAll() (next func(*conn)) {
	c := x.conn

	// A connection is busy, and waits awake, if it is new or if a request has followed another soon.
	busy := !c.served
	for {
		if next := c.awaitRequest(busy); next != nil {
			return next
		}

		busy = c.served && (busy || time.Since(c.waitingSince) < awakeTime)

		err := x.readHead()
		c.headTimeout = 0
		if errors.Is(err, errHTTP2) {
			// readHead has consumed the first line of the preface.
			return func(c *conn) { c.startHTTP2(preface[len(prefaceLine+"\r\n"):]) }
		}

		x.serve(err)

		switch {
		case x.hijacked:
			return (*conn).dropBuffer
		case x.closeAfter:
			if x.lingers || c.in.Buffered() > 0 {
				linger(c.socket)
			}
			return (*conn).close
		}

		c.waitingSince = time.Now()
		c.served = true

		// Old clients send an extra line end after the body of a POST (RFC 9112, Section 2.2).
		c.lineEnds = 0
		if x.request.Method == http.MethodPost {
			c.lineEnds = len("\r\n\r\n")
		}

		x.reset()
	}
}

// awaitRequest returns nil once a request has begun to arrive, or else the connection's next step.
func (c *conn) awaitRequest(busy bool) (next func(*conn)) {
	for {
		if c.in.Buffered() == 0 && !c.hasFirst {
			if next := c.awaitByte(busy); next != nil {
				return next
			}
		}

		first, _ := c.in.Peek(1)
		skip := c.lineEnds != 0 && (first[0] == '\r' || first[0] == '\n')
		if !skip {
			break
		}

		_, _ = c.in.Discard(1)
		c.lineEnds--
	}

	c.idle.Store(false)

	c.headTimeout = c.server.settings.HeaderTimeout
	if !c.served {
		// The wait for the first request counts against its timeout. Zero would mean no timeout.
		c.headTimeout = max(c.headTimeout-time.Since(c.waitingSince), time.Nanosecond)
	}

	return nil
}

// awaitByte returns nil if a busy connection receives a byte within awakeTime. Otherwise it returns
// the connection's next step.
func (c *conn) awaitByte(busy bool) (next func(*conn)) {
	timeout := c.server.settings.IdleTimeout
	if !c.served {
		timeout = c.server.settings.HeaderTimeout
	}

	c.idle.Store(true)

	if busy && c.setIdleDeadline(c.waitingSince.Add(min(awakeTime, timeout))) {
		_, err := c.in.Peek(1)
		if err == nil {
			return nil
		}
		if !isTimeout(err) {
			return (*conn).close
		}
	}

	if c.setIdleDeadline(c.waitingSince.Add(timeout)) {
		return (*conn).sleep
	}

	return (*conn).close
}

// setIdleDeadline sets an idle connection's deadline. It reports false after Shutdown, whose own
// deadline it may have replaced.
func (c *conn) setIdleDeadline(t time.Time) bool {
	return c.SetReadDeadline(t) == nil && !c.server.stopping.Load()
}
