package proxy

import (
	"context"
	"net"
	"runtime"

	"github.com/drover-lvs/drover/internal/proxy/forward"
)

type clientKey struct{}

// connContext lets a request find its clientConn.
func connContext(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(forward.ConnContext(ctx, conn), clientKey{}, clientOf(conn))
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
