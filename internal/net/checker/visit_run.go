package checker

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"time"
)

// Run sends the request on an open TCP connection, which the caller closes. Once ctx has ended, it begins no further step.
func (v *Visit) Run(ctx context.Context, conn net.Conn) Progress {
	wire := &visitConn{Conn: conn, timeout: v.Timeout, ended: ctx.Err}
	p := v.converse(wire)
	p.Bytes = wire.received

	switch {
	case p.Stage != "":
	case errors.Is(wire.err, os.ErrDeadlineExceeded):
		p.Stage = Stalled
	case wire.err != nil:
		p.Stage = Closed
	default:
		p.Stage = Garbled
	}

	return p
}

// converse speaks the URL's protocol. It leaves the stage empty unless it has understood the server's whole response.
func (v *Visit) converse(wire *visitConn) Progress {
	switch v.Scheme() {
	case SchemeHTTPS:
		return v.visitHTTPS(wire)
	case SchemeTLS:
		return v.visitTLS(wire)
	case SchemeMySQL:
		return v.visitMySQL(wire)
	case SchemeSMTP:
		return v.visitSMTP(wire)
	case SchemeDNS:
		return judge(v.question().query(dnsStream{wire}))
	default:
		return v.fetch(wire)
	}
}

// visitSMTP passes if the server accepts HELO. Some servers hang up at QUIT without a word.
func (v *Visit) visitSMTP(wire *visitConn) Progress {
	session := newSMTPSession(wire)
	if err := session.greet((&SMTP{HELO: v.HELO}).Name()); err != nil {
		return judge(err)
	}

	_ = session.quit()
	return Progress{Stage: Passed}
}

// question returns the query of a URL such as dns://example.com.
func (v *Visit) question() *DNS { return &DNS{Name: v.Host(), Type: cmp.Or(v.Type, "SOA")} }

// judge turns the result of a health check's dialog into that of a visit.
func judge(err error) Progress {
	if err == nil {
		return Progress{Stage: Passed}
	}
	if refusal, ok := errors.AsType[refusalError](err); ok {
		return Progress{Stage: WrongStatus, Status: refusal.code}
	}

	return Progress{}
}

// A visitConn applies a timeout to each read and write, counts what arrives, and remembers the last error.
type visitConn struct {
	net.Conn
	timeout  time.Duration
	ended    func() error // reports that the whole visit is out of time
	deadline time.Time    // if it is set, it replaces timeout and ended
	received int64
	err      error
}

func (c *visitConn) Read(b []byte) (int, error) {
	n, err := c.step(c.Conn.Read, b)
	c.received += int64(n)
	return n, err
}

func (c *visitConn) Write(b []byte) (int, error) { return c.step(c.Conn.Write, b) }

func (c *visitConn) step(do func([]byte) (int, error), b []byte) (n int, err error) {
	switch {
	case !c.deadline.IsZero():
		err = c.SetDeadline(c.deadline)
	case c.ended() != nil:
		err = os.ErrDeadlineExceeded
	default:
		err = c.SetDeadline(time.Now().Add(c.timeout))
	}

	if err == nil {
		n, err = do(b)
	}
	if err != nil {
		c.err = err
	}

	return n, err
}
