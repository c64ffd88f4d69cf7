package forward

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

// A peer is what the requests of one client connection share.
type peer struct {
	conn          net.Conn // nil without ConnContext
	remote, local netip.AddrPort
	ip            string     // of remote
	room          *tcp.Gauge // nil until it is needed
	private
}

type peerKey struct{}

// ConnContext is the http.Server's ConnContext. It does not wait for the connection.
func ConnContext(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, peerKey{}, &lazyPeer{conn: conn})
}

// A lazyPeer reads the addresses with the first request, as they may come from a PROXY protocol header.
type lazyPeer struct {
	conn net.Conn
	peer atomic.Pointer[peer]
}

func peerOf(r *http.Request) *peer {
	lazy, _ := r.Context().Value(peerKey{}).(*lazyPeer)
	if lazy == nil {
		lazy = new(lazyPeer)
	}
	if p := lazy.peer.Load(); p != nil {
		return p
	}
	p := &peer{conn: lazy.conn, remote: parseAddrPort(r.RemoteAddr)}
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr); ok {
		p.local = parseAddrPort(local.String())
	}
	p.ip = p.remote.Addr().String()
	lazy.peer.Store(p)
	return p
}

// socket returns the connection without TLS.
func (p *peer) socket() net.Conn {
	if secure, ok := p.conn.(*tls.Conn); ok {
		return secure.NetConn()
	}
	return p.conn
}

// gauge returns the gauge of an HTTP/1 connection.
func (p *peer) gauge() *tcp.Gauge {
	if p.room == nil {
		p.room = tcp.NewGauge(p.conn)
	}
	return p.room
}

// linger tells the connection that the client may still be sending when it is closed.
func (p *peer) linger() {
	if conn, ok := p.socket().(interface{ Linger() }); ok {
		conn.Linger()
	}
}

// reset closes the connection so that the client sees an error, not an end.
func (p *peer) reset() {
	conn := p.socket()
	if socket, ok := conn.(interface{ SetLinger(int) error }); ok {
		_ = socket.SetLinger(0)
	}
	if conn != nil {
		conn.Close()
	}
}
