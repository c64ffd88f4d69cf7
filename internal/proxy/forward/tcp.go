package forward

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// A TCPClient is a connection for a site with mode tcp.
type TCPClient struct {
	Conn     net.Conn      // a *tls.Conn before its handshake, if TLS ends here
	Listener string        // the address that it came to
	Name     string        // in its ClientHello
	Timeout  time.Duration // for the handshake
}

// Site returns the site that has a name on a listener, or nil.
func (h *Handler) Site(listener, name string) *route.Site {
	return h.config.Load().table.Site(listener, name)
}

// ServeTCP applies the guards to a connection, and joins it to a server of its pool. It returns
// when the connection has ended. The Record has the method TCP, and the status that a request would
// have got.
func (h *Handler) ServeTCP(c TCPClient) {
	defer c.Conn.Close()

	x := exchanges.Get().(*exchange)
	defer x.end()

	x.handler = h
	x.config = h.config.Load()
	x.Start = time.Now()
	x.peer = newPeer(c.Conn)
	x.Client = x.peer.remote

	x.Request = &message.Request{
		Method:  "TCP",
		Target:  cmp.Or(c.Name, "-"),
		Proto:   "TCP",
		Host:    c.Name,
		Context: h.closing,
	}

	x.request = route.Request{
		TCP:      true,
		Listener: c.Listener,
		Host:     c.Name,
		SNI:      c.Name,
		Path:     "/",
		Client:   x.Client,
		Local:    x.peer.local,
	}

	x.Status = x.guardTCP()
	if x.Status != http.StatusOK {
		return
	}

	x.Err = x.terminateTLS(c)
	if x.Err != nil {
		x.Status = http.StatusBadRequest
		return
	}

	server, err := x.connectTCP()
	if err != nil {
		x.Status = http.StatusBadGateway
		x.Err = err
		if x.attempt.server == nil {
			x.Status = http.StatusServiceUnavailable
		}
		return
	}
	defer server.Close()

	x.attempt.server.Connected()

	// The end of an old connection says nothing of the server's health.
	defer x.attempt.server.Release(upstream.Canceled)

	// Without FirstByte, a long connection would count as a slow answer.
	x.Connect = time.Since(x.Start)
	x.FirstByte = x.Connect

	// Either side may also pause in reading, or after the other side's half-close.
	x.timeout = max(x.timeout, minTunnelTimeout)

	x.BytesIn, x.BytesOut = x.runTunnel(c.Conn, server, nil, nil, func() {
		server.Close()
		c.Conn.Close()
	})
}

// guardTCP finds the connection's pool. It returns 200 if the client may use it.
func (x *exchange) guardTCP() (status int) {
	match := x.config.table.Lookup(&x.request)
	if match.Site == nil {
		return http.StatusNotFound
	}

	x.Site = match.Site.Site
	x.actions = match.Actions
	x.Rule = match.Actions.Rule
	x.timeout = cmp.Or(x.actions.Timeout, defaultTimeout)

	switch {
	case match.Forbidden:
		return http.StatusForbidden
	case !x.admit() || !x.withinTCPLimits(match.Limits):
		return http.StatusTooManyRequests
	case x.actions.Pool == "":
		return http.StatusNotFound
	}

	x.Pool = x.actions.Pool
	return http.StatusOK
}

// withinTCPLimits counts the connection against each rate limit, and reports false as soon as a limit refuses it.
func (x *exchange) withinTCPLimits(limits []*route.Limit) bool {
	for _, limit := range limits {
		if _, ok := x.awaitTurn(limit); !ok {
			return false
		}
	}

	return true
}

// terminateTLS makes the handshake, if TLS ends at the proxy. The handshake is expensive, so it comes
// after the guards. It comes before a server is picked.
func (x *exchange) terminateTLS(c TCPClient) error {
	secure, ok := c.Conn.(*tls.Conn)
	if !ok {
		return nil
	}

	ctx, cancel := context.WithTimeout(x.handler.closing, c.Timeout)
	defer cancel()

	err := secure.HandshakeContext(ctx)
	x.Request.TLS = new(secure.ConnectionState())
	return err
}

// connectTCP tries the pool's servers until a server accepts. The caller must release that server.
func (x *exchange) connectTCP() (conn net.Conn, err error) {
	a := &x.attempt
	*a = attempt{r: x.Request, pool: x.config.pools[x.Pool], servers: x.handler.options.Pools.Pool(x.Pool)}
	if a.servers == nil { // a reload has just removed the pool
		return nil, upstream.ErrNoServer
	}

	a.pick.Key = x.Client.Addr().String()

	a.next, err = a.servers.Pick(x.handler.closing, a.pick)
	for a.next != nil {
		a.server = a.next
		a.next = nil
		x.ServerName = a.server.Address()

		key := x.key()
		if key.TLS != nil {
			key.TLS = key.TLS.Clone()
			key.TLS.NextProtos = nil // only the client knows what it speaks
		}

		conn, err = x.handler.connect(a.pool, key)
		if err == nil {
			break
		}

		a.server.Release(outcomeForServer(upstream.Refused, err))
		x.retryConnect()

		if a.next != nil {
			x.Retries++
		}
	}

	return conn, err
}
