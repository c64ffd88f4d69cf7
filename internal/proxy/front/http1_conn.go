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
		x.wire, x.lifetime.watch = x, x.watch
	}

	x.conn = c
	next := x.serveAll()
	x.reset()
	x.conn = nil
	x.body = message.Body{}
	c.server.spareRequests.Put(x)
	next(c)
}

// serveAll returns what becomes of the connection.
func (x *request1) serveAll() (next func(*conn)) {
	c := x.conn

	// A connection is busy, and waits awake, if it is new or if a request has followed another soon.
	for busy := !c.served; ; x.reset() {
		if next := c.awaitRequest(busy); next != nil {
			return next
		}

		busy = c.served && (busy || time.Since(c.waitingSince) < awakeTime)

		err := x.readHead()
		c.headTimeout = 0
		if errors.Is(err, errHTTP2) {
			return func(c *conn) { c.startHTTP2(preface[len(prefaceLine)+2:]) }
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
		c.lineEnds = 0
		if x.request.Method == http.MethodPost {
			c.lineEnds = 4 // old clients end its body with a line end too many: RFC 9112, Section 2.2
		}
	}
}

// awaitRequest returns nil once a request has begun to arrive, or else what becomes of the connection.
func (c *conn) awaitRequest(busy bool) (next func(*conn)) {
	for ; ; c.lineEnds-- {
		if c.in.Buffered() == 0 && !c.hasFirst {
			if next := c.awaitByte(busy); next != nil {
				return next
			}
		}

		if first, _ := c.in.Peek(1); c.lineEnds == 0 || first[0] != '\r' && first[0] != '\n' {
			break
		}

		_, _ = c.in.Discard(1)
	}

	c.idle.Store(false)
	c.headTimeout = c.server.settings.HeaderTimeout
	if !c.served {
		c.headTimeout = max(c.headTimeout-time.Since(c.waitingSince), 1)
	}

	return nil
}

func (c *conn) awaitByte(busy bool) (next func(*conn)) {
	timeout := c.server.settings.IdleTimeout
	if !c.served {
		timeout = c.server.settings.HeaderTimeout
	}

	c.idle.Store(true)

	if busy && c.setIdleDeadline(c.waitingSince.Add(min(awakeTime, timeout))) {
		if _, err := c.in.Peek(1); err == nil {
			return nil
		} else if !isTimeout(err) {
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
