package front

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// awakeTime is how long a busy connection keeps its buffer and its grown stack while it waits for
// more bytes. After that time it sleeps without them.
const awakeTime = time.Second

// plainHTTPResponse answers a client that speaks HTTP without TLS to a listener with TLS.
const plainHTTPResponse = "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n"

// longAgo is a deadline in the past. Setting it interrupts a blocked read.
var longAgo = time.Unix(1, 0)

var readers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, 4<<10) }}

// A conn is a client's connection. One goroutine reads it at a time.
type conn struct {
	net.Conn          // with TLS, if the listener uses TLS
	socket   net.Conn // as it was accepted
	server   *Server
	handler  message.Handler
	tls      *tls.ConnectionState
	http2    atomic.Pointer[session] // nil for HTTP/1
	idle     atomic.Bool             // no byte of the next HTTP/1 request has arrived

	removed bool // guarded by the server's lock

	in       *bufio.Reader // nil while the connection sleeps
	first    [1]byte       // the byte that woke the connection
	hasFirst bool
	// headTimeout is set while a request's head is read. Its deadline is set only if the head needs another read.
	headTimeout time.Duration

	waitingSince time.Time // when the wait for the next request began
	served       bool      // the connection has served a request
	lineEnds     int       // how many CR or LF bytes may be skipped before the next request
}

// start serves a new connection in the protocol that TLS has negotiated, or else in HTTP/1.
func (c *conn) start() {
	defer c.recoverPanic()

	c.idle.Store(true)
	c.handler = c.server.settings.Open(c.socket)

	if config := c.server.settings.TLS; config != nil && !c.handshake(config) {
		c.close()
		return
	}

	c.waitingSince = time.Now()
	c.takeBuffer()

	switch {
	case c.tls == nil || c.tls.NegotiatedProtocol == "" || c.tls.NegotiatedProtocol == "http/1.1":
		c.serveHTTP1()
	case c.tls.NegotiatedProtocol == "h2":
		c.startHTTP2(preface)
	default:
		// A certificate authority has validated a name by tls-alpn-01, which needs only the handshake.
		c.close()
	}
}

// handshake puts TLS on the connection, and reports whether that succeeded.
func (c *conn) handshake(config *tls.Config) bool {
	secure := tls.Server(c.socket, config)
	_ = secure.SetDeadline(time.Now().Add(c.server.settings.HeaderTimeout)) // fails only where the handshake does

	err := secure.Handshake()
	if isPlainHTTP(err) {
		_, _ = io.WriteString(c.socket, plainHTTPResponse)
		linger(c.socket)
	}
	if err != nil {
		c.server.settings.Log.Debug("TLS handshake failed", "client", c.RemoteAddr(), "error", err)
		return false
	}

	c.Conn = secure
	c.tls = new(secure.ConnectionState())
	c.allowKeyUpdate()

	return true
}

// isPlainHTTP reports whether a handshake failed because the client seems to speak HTTP without TLS.
// A method begins with a capital letter, and a TLS record does not.
func isPlainHTTP(err error) bool {
	record, ok := errors.AsType[tls.RecordHeaderError](err)
	if !ok || record.Conn == nil {
		return false
	}

	first := record.RecordHeader[0]
	return 'A' <= first && first <= 'Z'
}

// allowKeyUpdate clears the write deadline after a write. A TLS read may have to answer a key
// update, and an expired deadline would then fail the connection.
func (c *conn) allowKeyUpdate() {
	if c.tls != nil {
		_ = c.SetWriteDeadline(time.Time{})
	}
}

// recoverPanic closes the connection after a panic, so that the other connections survive. It must be deferred.
func (c *conn) recoverPanic() {
	if p := recover(); p != nil {
		c.server.logPanic(p)
		c.socket.Close()
		c.server.remove(c)

		// The streams must end too. The panic may have left their lock taken, so this comes last.
		if h2 := c.http2.Load(); h2 != nil {
			h2.end(errClosed)
		}
	}
}

// A source fills a conn's buffer: first with the byte that woke the connection, and then from the network.
type source struct{ *conn }

func (s source) Read(p []byte) (int, error) {
	if s.hasFirst {
		p[0] = s.first[0]
		s.hasFirst = false
		return 1, nil
	}

	if s.headTimeout > 0 {
		_ = s.SetReadDeadline(time.Now().Add(s.headTimeout)) // fails only where Read does
		s.headTimeout = 0
	}

	return s.Conn.Read(p)
}

func (c *conn) takeBuffer() {
	c.in = readers.Get().(*bufio.Reader)
	c.in.Reset(source{c})
}

func (c *conn) dropBuffer() {
	if c.in != nil {
		c.in.Reset(nil)
		readers.Put(c.in)
		c.in = nil
	}
}

// sleep waits for a byte until the read deadline, on a new goroutine whose stack is still small.
// The caller must return.
func (c *conn) sleep() {
	c.dropBuffer()

	go func() {
		defer c.recoverPanic()

		n, err := c.Conn.Read(c.first[:])
		c.wake(n > 0, err)
	}()
}

// wake resumes a connection after sleep. It is not inlined, so that the sleeping goroutine's stack stays small.
//
//go:noinline
func (c *conn) wake(arrived bool, err error) {
	c.hasFirst = arrived

	h2 := c.http2.Load()
	switch {
	case h2 != nil && (arrived || isTimeout(err)):
		// Handlers may still be running, so the session decides whether a timeout ends it.
		c.takeBuffer()
		h2.read()
	case h2 != nil:
		h2.end(err)
	case arrived:
		growStack(0)
		c.takeBuffer()
		c.serveHTTP1()
	default:
		c.close()
	}
}

func (c *conn) close() {
	c.dropBuffer()
	c.Close()
	c.server.remove(c)
}

// linger makes Close drain a client that may still be sending.
func linger(socket net.Conn) {
	if conn, ok := socket.(interface{ Linger() }); ok {
		conn.Linger()
	}
}

func isTimeout(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) }
