package proxy

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	proxyproto "github.com/pires/go-proxyproto"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/slots"
	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

// A clientListener counts its connections against the proxy's limit, and reads their PROXY protocol headers.
type clientListener struct {
	net.Listener
	proxy   *Proxy
	limiter *slots.Limiter
	senders []netip.Prefix // peers that must send a header
	timeout time.Duration  // for that header
	closed  chan struct{}
	once    sync.Once

	// deliveryTimeout is how long the client of a closed connection may pause in taking the last bytes.
	deliveryTimeout time.Duration
}

func (p *Proxy) newClientListener(listener net.Listener, c *model.Config, l model.Listener) *clientListener {
	return &clientListener{
		Listener: listener,
		proxy:    p,
		limiter:  &p.clients,
		senders:  l.AcceptProxy,
		timeout:  c.HeaderTimeout,
		closed:   make(chan struct{}),

		deliveryTimeout: max(c.IdleTimeout, time.Minute),
	}
}

func (l *clientListener) Accept() (net.Conn, error) {
	accepted, err := l.acceptUnreserved()
	if err != nil {
		return nil, err
	}

	c := &clientConn{listener: l}
	if conn, ok := accepted.(*net.TCPConn); ok {
		c.Conn = tcp.New(conn)
	} else {
		c.Conn = unixConn{accepted.(*net.UnixConn)}
	}

	peer := c.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap().WithZone("")
	c.slot.SetClient(peer)
	l.limiter.Acquire(&c.slot, evictable{c}, l.closed)

	if !slices.ContainsFunc(l.senders, func(p netip.Prefix) bool { return p.Contains(peer) }) {
		return c, nil
	}

	return proxiedConn{proxyproto.NewConn(c, proxyproto.WithPolicy(proxyproto.REQUIRE), proxyproto.SetReadHeaderTimeout(l.timeout)), c}, nil
}

// acceptUnreserved closes the connections that would use a reserved file.
func (l *clientListener) acceptUnreserved() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
			slots.RecordShortage(slots.Files)
		}
		if err != nil {
			return nil, err
		}

		if slots.CheckConn(conn.(syscall.Conn)) == nil {
			return conn, nil
		}
		conn.Close()
	}
}

func (l *clientListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

func (l *clientListener) isClosed() bool {
	select {
	case <-l.closed:
		return true
	default:
		return false
	}
}

// A halfCloser can end one direction, or reset the connection.
type halfCloser interface {
	net.Conn
	CloseWrite() error
	SetLinger(seconds int) error
}

// A Conn is a client's TCP or Unix socket, with the methods that sendfile needs.
type Conn interface {
	halfCloser
	syscall.Conn
	io.ReaderFrom
	More(follows bool)
}

// A clientConn releases its slot when it is closed.
type clientConn struct {
	Conn
	listener *clientListener
	slot     slots.Slot

	closing   sync.Once
	lingers   atomic.Bool             // see Linger
	abrupt    atomic.Bool             // the socket must not linger
	lingering atomic.Pointer[os.File] // the socket after Close, if it lingers
}

// clientOf unwraps a connection.
func clientOf(conn net.Conn) *clientConn {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}

	if replay, ok := conn.(*replayConn); ok {
		conn = replay.halfCloser
	}

	if proxied, ok := conn.(proxiedConn); ok {
		conn = proxied.tcp
	}

	return conn.(*clientConn)
}

// An evictable is the slots.Conn of a connection that is open or lingers.
type evictable struct{ conn *clientConn }

func (e evictable) Sending() bool {
	if file := e.conn.lingering.Load(); file != nil {
		return unacknowledged(file) > 0
	}
	return unacknowledged(e.conn) > 0
}

// Close frees the socket at once, because another client takes its place.
func (e evictable) Close() error {
	e.conn.abrupt.Store(true)
	err := e.conn.Close()

	if file := e.conn.lingering.Load(); file != nil {
		return file.Close()
	}
	return err
}

// A proxiedConn has the addresses of its PROXY protocol header, which it reads when it is first used.
type proxiedConn struct {
	*proxyproto.Conn
	tcp *clientConn
}

func (c proxiedConn) CloseWrite() error           { return c.tcp.CloseWrite() }
func (c proxiedConn) SetLinger(seconds int) error { return c.tcp.SetLinger(seconds) }

// SyscallConn lets package forward see how full the socket is.
func (c proxiedConn) SyscallConn() (syscall.RawConn, error) { return c.tcp.SyscallConn() }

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

// awaitProxyHeader reads the header of a peer that must send one. After that, the connection counts for its client.
func awaitProxyHeader(conn net.Conn) error {
	if proxied, ok := conn.(proxiedConn); ok && proxied.ProxyHeader() == nil {
		return proxyproto.ErrNoProxyProtocol
	}
	conn.RemoteAddr()
	return nil
}

// A replayConn first returns the bytes that were read to find its site.
type replayConn struct {
	halfCloser
	unread []byte
}

func (c *replayConn) SyscallConn() (syscall.RawConn, error) { return clientOf(c).SyscallConn() }

func (c *replayConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.halfCloser.Read(p)
	}

	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	if len(c.unread) == 0 {
		c.unread = nil // frees them
	}

	return n, nil
}
