package forward

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"time"

	"github.com/pires/go-proxyproto"

	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/slots"
	"github.com/drover-lvs/drover/internal/proxy/tcp"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// A connectError means that the server has got no part of the request.
type connectError struct{ error }

func (e connectError) Unwrap() error { return e.error }

// key describes the connection that the attempt needs.
func (x *exchange) key() http1.Key {
	a := &x.attempt
	key := http1.Key{Server: a.server.Addr, Socket: a.server.Socket, TLS: a.pool.tls, Owner: x.peer.owner.Load()}
	if a.pool.Reuse != (model.Reuse{}) {
		key.Reuse = (*http1.Reuse)(&a.pool.Reuse)
	}
	if a.pool.Reuse.PerClient {
		key.Owner = x.peer.id
	}
	if key.TLS != nil {
		key.Name = cmp.Or(key.TLS.ServerName, a.server.Host)
	}
	if a.pool.SendProxy != 0 {
		key.Preface = proxyHeader(a.pool.SendProxy, x.Client, x.peer.local)
	}

	return key
}

// serverHost returns the attempt's server as the value of a Host header.
func (x *exchange) serverHost() string {
	if x.attempt.server.Socket != "" {
		return "localhost"
	}
	return x.ServerName
}

// setReuse applies a pool's settings to its client for HTTP/2.
func setReuse(t *http.Transport, r model.Reuse) {
	t.DisableKeepAlives = r.Off
	t.IdleConnTimeout = cmp.Or(r.IdleTimeout, t.IdleConnTimeout)
}

// proxyHeader returns a PROXY protocol header.
func proxyHeader(version int, client, local netip.AddrPort) string {
	// Both addresses must be of one family, but a trusted proxy may name a client of the other family.
	if client.Addr().Is4() != local.Addr().Is4() {
		unspecified := netip.IPv6Unspecified()
		if client.Addr().Is4() {
			unspecified = netip.IPv4Unspecified()
		}
		local = netip.AddrPortFrom(unspecified, local.Port())
	}

	source := net.TCPAddrFromAddrPort(client)
	destination := net.TCPAddrFromAddrPort(local)
	header := proxyproto.HeaderProxyFromAddrs(byte(version), source, destination)

	text, _ := header.Format() // fails only for mixed families
	return string(text)
}

// connect opens a connection, within the pool's ConnectTimeout. It goes on when the client leaves, so that its errors
// are never the client's.
func (h *Handler) connect(p *pool, key http1.Key) (net.Conn, error) {
	// FastCGI needs a connection for each request, so it first tries a cheaper way to connect.
	plainUnix := key.Socket != "" && key.Preface == "" && key.TLS == nil
	if plainUnix && p.Protocol == model.FCGI {
		if conn, ok := tcp.DialUnix(key.Socket); ok {
			return conn, nil
		}
	}

	ctx, cancel := context.WithTimeout(h.closing, cmp.Or(p.ConnectTimeout, defaultConnectTimeout))
	defer cancel()

	socket, err := h.dial(ctx, &key)
	if err != nil {
		return nil, connectError{markShortage(err, key.Server)}
	}

	conn, err := p.handshake(ctx, socket, &key)
	if err != nil {
		socket.Close()
		return nil, connectError{err}
	}

	return conn, nil
}

// handshake sends the PROXY protocol header and then starts TLS, each only if key calls for it.
func (p *pool) handshake(ctx context.Context, socket net.Conn, key *http1.Key) (net.Conn, error) {
	if key.Preface != "" {
		if _, err := socket.Write([]byte(key.Preface)); err != nil {
			return nil, err
		}
	}

	if key.TLS == nil {
		return socket, nil
	}

	config := key.TLS.Clone()
	config.ServerName = key.Name

	secure := tls.Client(socket, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, err
	}

	if p.http2 != nil && secure.ConnectionState().NegotiatedProtocol != "h2" {
		return nil, errors.New("the server does not offer HTTP/2")
	}

	return secure, nil
}

// backlogPause is the time between two connects to a Unix socket whose backlog is full.
const backlogPause = 20 * time.Millisecond

// dial connects to a key's server. A full backlog only delays a TCP connect, but it fails a connect
// to a Unix socket, so dial then tries again.
func (h *Handler) dial(ctx context.Context, key *http1.Key) (net.Conn, error) {
	if key.Socket == "" {
		return h.options.Dial(ctx, key.Server)
	}

	for {
		conn, err := dialUnix(ctx, key.Socket)
		if !errors.Is(err, syscall.EAGAIN) {
			return conn, err
		}
		time.Sleep(backlogPause) // the next connect fails if ctx has ended
	}
}

// serverDialer gives up before the connect if it would use a reserved file.
var serverDialer = net.Dialer{
	ControlContext: func(_ context.Context, _, _ string, raw syscall.RawConn) error { return slots.CheckSocket(raw) },
}

func dialTCP(ctx context.Context, server netip.AddrPort) (net.Conn, error) {
	return serverDialer.DialContext(ctx, "tcp", server.String())
}

func dialUnix(ctx context.Context, path string) (net.Conn, error) {
	conn, err := privsep.DialUnix(ctx, path)
	if err != nil {
		return nil, err
	}

	if err := slots.CheckConn(conn.(syscall.Conn)); err != nil {
		conn.Close()
		return nil, err
	}

	return conn, nil
}
