package voter

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	handshakeTimeout = 5 * time.Second
	// maxHandshakes bounds the connections of strangers. When all places are taken, the oldest is closed.
	maxHandshakes = 256
	// grpcProtocol is what clients ask for with ALPN. etcd's peers ask for nothing.
	grpcProtocol = "h2"
	// sendTimeout is how long sent data may go unacknowledged before its connection is closed. etcd
	// does not notice a dead stream, so after a partition it would wait for TCP's next
	// retransmission, which can take two minutes.
	sendTimeout = 5 * time.Second
)

// A gate accepts TLS connections, and passes the admitted connections to the listener for their protocol.
type gate struct {
	listener       net.Listener
	config         func() (*tls.Config, error)
	admit          func(tls.ConnectionState, bool) error
	log            *slog.Logger
	peers, clients *queue

	mu      sync.Mutex
	pending []net.Conn // in their handshake, the oldest first
	open    map[*conn]struct{}
	closed  chan struct{}
}

func newGate(l net.Listener, o Options) *gate {
	g := &gate{
		listener: l,
		config:   o.TLS,
		admit:    o.Admit,
		log:      o.Log,
		open:     map[*conn]struct{}{},
		closed:   make(chan struct{}),
	}

	g.peers = newQueue(l.Addr())
	g.clients = newQueue(l.Addr())
	return g
}

func (g *gate) accept() {
	for {
		raw, err := g.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // for example, out of file descriptors
			_ = sleep.For(context.Background(), 100*time.Millisecond)
			continue
		}

		g.mu.Lock()
		g.pending = append(g.pending, raw)
		if len(g.pending) > maxHandshakes {
			g.pending[0].Close()
			g.pending = g.pending[1:]
		}
		g.mu.Unlock()

		go func() {
			if err := g.pass(raw); err != nil {
				raw.Close()
				g.log.Debug("etcd: refused a connection", "from", raw.RemoteAddr(), "error", err)
			}
		}()
	}
}

func (g *gate) pass(raw net.Conn) error {
	limitSending(raw)
	secure, err := g.handshake(raw)

	g.mu.Lock()
	g.pending = slices.DeleteFunc(g.pending, func(c net.Conn) bool { return c == raw })
	g.mu.Unlock()
	if err != nil {
		return err
	}

	c := &conn{Conn: secure, raw: raw, state: secure.ConnectionState(), gate: g}

	// It is listed before it is checked, so that a recheck can't pass between the two.
	g.mu.Lock()
	g.open[c] = struct{}{}
	g.mu.Unlock()

	to := g.clients
	if c.raft() {
		to = g.peers
	}

	err = g.admit(c.state, c.raft())
	if err == nil {
		select {
		case to.conns <- c:
			return nil
		case <-g.closed:
			err = net.ErrClosed
		}
	}

	c.Close()
	return err
}

func limitSending(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil { // it fails only if the connection is closed
			_ = raw.Control(func(fd uintptr) {
				_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(sendTimeout.Milliseconds()))
			})
		}
	}
}

func (g *gate) handshake(raw net.Conn) (*tls.Conn, error) {
	config, err := g.config()
	if err != nil {
		return nil, err
	}

	config = config.Clone()
	config.NextProtos = []string{grpcProtocol, "http/1.1"}
	ctx, cancel := context.WithTimeout(context.Background(), handshakeTimeout)
	defer cancel()

	secure := tls.Server(raw, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, err
	}

	if len(secure.ConnectionState().PeerCertificates) == 0 {
		return nil, errors.New("it has no certificate")
	}

	return secure, nil
}

func (g *gate) connections() []*conn {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Collect(maps.Keys(g.open))
}

// recheck closes the connections that are no longer admitted. A peer has many, and is checked once for each protocol.
func (g *gate) recheck() {
	type peer struct {
		certificate string
		raft        bool
	}

	admitted := map[peer]bool{}
	for _, c := range g.connections() {
		p := peer{string(c.state.PeerCertificates[0].Raw), c.raft()}
		if admitted[p] {
			continue
		}

		if g.admit(c.state, p.raft) == nil {
			admitted[p] = true
		} else {
			c.Close()
		}
	}
}

func (g *gate) close() {
	close(g.closed)
	g.listener.Close()
	for _, c := range g.connections() {
		c.Close()
	}
}

// A conn is an authenticated connection. It hides its *tls.Conn, so that etcd's servers see plain text.
type conn struct {
	net.Conn
	raw   net.Conn
	state tls.ConnectionState
	gate  *gate
}

func (c *conn) raft() bool { return c.state.NegotiatedProtocol != grpcProtocol }

// Close does not send TLS's closing alert, which could block.
func (c *conn) Close() error {
	c.gate.mu.Lock()
	delete(c.gate.open, c)
	c.gate.mu.Unlock()
	return c.raw.Close()
}

// A queue is a net.Listener for connections that the gate has accepted.
type queue struct {
	address net.Addr
	conns   chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func newQueue(address net.Addr) *queue {
	return &queue{address: address, conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (q *queue) Accept() (net.Conn, error) {
	select {
	case c := <-q.conns:
		return c, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

func (q *queue) Close() error {
	q.once.Do(func() { close(q.closed) })
	return nil
}

func (q *queue) Addr() net.Addr { return q.address }
