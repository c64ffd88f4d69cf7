package forward

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/netip"

	"github.com/pires/go-proxyproto"

	"github.com/drover-lvs/drover/internal/proxy/http1"
)

// A connectError means that the server has got no part of the request.
type connectError struct{ error }

func (e connectError) Unwrap() error { return e.error }

// key describes the connection that the attempt needs.
func (x *exchange) key() http1.Key {
	a := &x.attempt
	key := http1.Key{Server: a.server.Addr, TLS: a.pool.tls, Owner: x.peer.owner.Load()}
	if key.TLS != nil {
		key.Name = cmp.Or(key.TLS.ServerName, a.server.Host)
	}
	if a.pool.SendProxy != 0 {
		key.Preface = proxyHeader(a.pool.SendProxy, x.Client, x.peer.local)
	}
	return key
}

// proxyHeader returns a PROXY protocol header. Both addresses must be of one family, which those that a trusted proxy
// names need not be.
func proxyHeader(version int, client, local netip.AddrPort) string {
	if client.Addr().Is4() != local.Addr().Is4() {
		unspecified := netip.IPv6Unspecified()
		if client.Addr().Is4() {
			unspecified = netip.IPv4Unspecified()
		}
		local = netip.AddrPortFrom(unspecified, local.Port())
	}
	header := proxyproto.HeaderProxyFromAddrs(byte(version), net.TCPAddrFromAddrPort(client), net.TCPAddrFromAddrPort(local))
	text, _ := header.Format() // fails only for mixed families
	return string(text)
}

// connect opens a connection, within the pool's ConnectTimeout. It goes on when the client leaves, so that its errors
// are always the server's.
func (h *Handler) connect(p *pool, key http1.Key) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(h.closing, cmp.Or(p.ConnectTimeout, defaultConnectTimeout))
	defer cancel()
	conn, err := h.options.Dial(ctx, key.Server)
	if err != nil {
		return nil, connectError{err}
	}
	socket := conn
	if key.Preface != "" {
		_, err = conn.Write([]byte(key.Preface))
	}
	if key.TLS != nil && err == nil {
		config := key.TLS.Clone()
		config.ServerName = key.Name
		secure := tls.Client(conn, config)
		conn, err = secure, secure.HandshakeContext(ctx)
		if err == nil && p.http2 != nil && secure.ConnectionState().NegotiatedProtocol != "h2" {
			err = errors.New("the server does not offer HTTP/2")
		}
	}
	if err != nil {
		socket.Close()
		return nil, connectError{err}
	}
	return conn, nil
}
