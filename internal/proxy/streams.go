package proxy

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"runtime"

	"github.com/drover-lvs/drover/internal/proxy/forward"
)

type clientKey struct{}

// connContext lets a request find its clientConn.
func connContext(ctx context.Context, conn net.Conn) context.Context {
	ctx = forward.ConnContext(ctx, conn)
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	if proxied, ok := conn.(proxiedConn); ok {
		conn = proxied.tcp
	}
	return context.WithValue(ctx, clientKey{}, conn)
}

// beginStream prepares for an HTTP/2 request, and counts it in the streams of the connection that it returns.
func beginStream(r *http.Request) *clientConn {
	growStack(0)
	c := r.Context().Value(clientKey{}).(*clientConn)
	c.streams.Add(1)
	return c
}

// growStack grows a new goroutine's stack to what a request needs, in one step and while few frames are on it. Each
// HTTP/2 request has a new goroutine, and the runtime copies the stack each time it doubles.
//
//go:noinline
func growStack(i int) byte {
	var frame [5 << 10]byte
	frame[i] = 1
	return frame[len(frame)-1-i]
}

// Write lets the connection's other HTTP/2 requests run first. net/http flushes whenever no frame is queued, so it would
// send each response's headers and body in packets of their own. What they queue meanwhile leaves in one.
func (c *clientConn) Write(p []byte) (int, error) {
	if c.streams.Load() > 0 {
		runtime.Gosched()
	}
	return c.Conn.Write(p)
}
