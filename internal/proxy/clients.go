package proxy

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	proxyproto "github.com/pires/go-proxyproto"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/slots"
	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

// A clientListener counts its connections against the proxy's limit, and reads their PROXY protocol headers.
type clientListener struct {
	net.Listener
	limiter *slots.Limiter
	senders []netip.Prefix // peers that must send a header
	timeout time.Duration  // for that header
	closed  chan struct{}
	once    sync.Once
}

func (l *clientListener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &clientConn{Conn: tcp.New(accepted.(*net.TCPConn)), limiter: l.limiter}
	peer := c.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap().WithZone("")
	c.slot.SetClient(peer)
	l.limiter.Acquire(&c.slot, c, l.closed)
	if !slices.ContainsFunc(l.senders, func(p netip.Prefix) bool { return p.Contains(peer) }) {
		return c, nil
	}
	return proxiedConn{proxyproto.NewConn(c, proxyproto.WithPolicy(proxyproto.REQUIRE), proxyproto.SetReadHeaderTimeout(l.timeout)), c}, nil
}

func (l *clientListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// A clientConn releases its slot when it is closed. It keeps the methods of a TCPConn that splice needs.
type clientConn struct {
	*tcp.Conn
	limiter *slots.Limiter
	slot    slots.Slot
	streams atomic.Int32 // HTTP/2 requests whose handlers run
}

// Sending implements slots.Conn.
func (c *clientConn) Sending() bool {
	queued := 0
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { queued, _ = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) }) // a closed socket has nothing
	}
	return queued > 0
}

func (c *clientConn) Close() error {
	c.limiter.Release(&c.slot)
	return c.TCPConn.Close()
}

// A proxiedConn has the addresses of its PROXY protocol header, which it reads when it is first used.
type proxiedConn struct {
	*proxyproto.Conn
	tcp *clientConn
}

func (c proxiedConn) CloseWrite() error           { return c.tcp.CloseWrite() }
func (c proxiedConn) SetLinger(seconds int) error { return c.tcp.SetLinger(seconds) }

// RemoteAddr ignores a header's addresses unless they are TCP's. The server calls it first, and from then on the
// connection counts for the client, not for the sender.
func (c proxiedConn) RemoteAddr() net.Addr {
	client := tcpOr(c.Conn.RemoteAddr(), c.tcp.RemoteAddr())
	c.tcp.slot.SetClient(client.(*net.TCPAddr).AddrPort().Addr())
	return client
}

func (c proxiedConn) LocalAddr() net.Addr { return tcpOr(c.Conn.LocalAddr(), c.tcp.LocalAddr()) }

func tcpOr(a, fallback net.Addr) net.Addr {
	if _, ok := a.(*net.TCPAddr); ok {
		return a
	}
	return fallback
}
