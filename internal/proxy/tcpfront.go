package proxy

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/sni"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// acceptPause is the wait after an error of accept, such as too many open files.
const acceptPause = 100 * time.Millisecond

// tcpSettings are what a tcpFront can't change once it runs.
type tcpSettings struct {
	acceptProxy   string
	headerTimeout time.Duration
	readsHello    bool
	web           any // the settings of the address's HTTPS sites, or nil
}

// A tcpFront accepts the connections to an address that has sites with mode tcp.
type tcpFront struct {
	tcpSettings
	proxy   *Proxy
	address string
	tls     *tls.Config
	web     *webQueue      // nil unless the address has HTTPS sites too
	sorting sync.WaitGroup // the connections whose site is not known yet
}

// siteService returns the service of an address, for all the sites that have it.
func (p *Proxy) siteService(c *model.Config, address string, sites []*model.Site) service {
	first := listenerOf(sites[0], address)
	if !slices.ContainsFunc(sites, func(s *model.Site) bool { return s.TCP }) {
		return p.webService(c, sites[0], first)
	}

	s := service{address: address, protocol: "tcp", where: position(sites[0])}
	settings := tcpSettings{fmt.Sprint(first.AcceptProxy), c.HeaderTimeout, len(sites) > 1 || first.TLS || needsName(sites[0]), nil}
	web := slices.IndexFunc(sites, func(s *model.Site) bool { return !s.TCP })
	if web >= 0 {
		settings.web = p.webService(c, sites[web], listenerOf(sites[web], address)).settings
		s.protocol = "tcp+https"
	}

	s.settings = settings
	s.serve = func(listener net.Listener) func() {
		f := &tcpFront{tcpSettings: settings, proxy: p, address: address, tls: p.certs.TLSWithoutHTTP(address)}
		clients := p.newClientListener(listener, c, first)

		retireWeb := func() {}
		if web >= 0 {
			f.web = &webQueue{Listener: listener, conns: make(chan net.Conn)}
			retireWeb = p.serveWeb(c, listenerOf(sites[web], address), f.web)
		}

		var accepting sync.WaitGroup
		accepting.Go(func() { f.accept(clients) })

		return func() {
			clients.Close()
			retireWeb()
			p.retiring.Go(accepting.Wait)
		}
	}

	return s
}

func listenerOf(s *model.Site, address string) model.Listener {
	return s.Listen[slices.IndexFunc(s.Listen, func(l model.Listener) bool { return l.Address == address })]
}

// needsName reports whether the name in a ClientHello matters to a site that is alone on its
// address. If not, nothing is awaited from the client: in MySQL, SSH and SMTP the server speaks
// first.
func needsName(s *model.Site) bool {
	return !slices.Contains(s.Hosts, "*") || slices.ContainsFunc(s.Rules, func(r model.Rule) bool {
		return slices.ContainsFunc(r.When, func(c model.Condition) bool { return c.On == model.Host })
	})
}

// accept returns when the listener is closed, and the HTTPS server has got all its connections.
func (f *tcpFront) accept(clients net.Listener) {
	for {
		conn, err := clients.Accept()
		if errors.Is(err, net.ErrClosed) {
			break
		} else if err != nil {
			f.proxy.options.Log.Error("can't accept a connection", "address", f.address, "error", err)
			_ = sleep.For(f.proxy.hurry, acceptPause)
			continue
		}

		f.sorting.Add(1)
		go func() {
			client, ok := f.sort(conn)
			f.sorting.Done()
			if ok {
				slot := &clientOf(conn).slot
				slot.Begin() // like a WebSocket, it is never evicted
				defer slot.End(true)

				f.proxy.handler.ServeTCP(client)
			}
		}()
	}

	if f.web != nil {
		f.sorting.Wait()
		close(f.web.conns)
	}
}

// sort finds out whom a connection is for. Unless that is a TCP site, it disposes of the connection.
func (f *tcpFront) sort(conn net.Conn) (_ forward.TCPClient, isTCP bool) {
	defer context.AfterFunc(f.proxy.sorting, func() { conn.Close() })()

	var hello sni.Hello
	err := awaitProxyHeader(conn)
	if err == nil && f.readsHello {
		hello, err = sni.Read(conn, f.headerTimeout)
	}
	if err != nil {
		conn.Close()
		return forward.TCPClient{}, false
	}

	client := forward.TCPClient{
		Conn:     &replayConn{conn.(halfCloser), hello.Bytes},
		Listener: f.address,
		Name:     hello.Name,
		Timeout:  f.headerTimeout,
	}

	switch site := f.proxy.handler.Site(f.address, hello.Name); {
	case f.web != nil && (site == nil || !site.TCP):
		f.web.add(f.proxy.hurry, client.Conn)
		return client, false
	case site == nil || !listenerOf(site.Site, f.address).TLS:
	case certs.IsChallenge(hello.Protocols): // ahead of all guards
		f.answerChallenge(client.Conn)
		return client, false
	default:
		client.Conn = tls.Server(client.Conn, f.tls)
	}

	return client, true
}

func (f *tcpFront) answerChallenge(conn net.Conn) {
	secure := tls.Server(conn, f.proxy.certs.TLS(f.address))
	defer secure.Close()

	_ = secure.SetDeadline(time.Now().Add(f.headerTimeout))
	_ = secure.Handshake() // the authority reports a failure
}

// A webQueue is the listener of an HTTPS server behind a tcpFront. It ends when its channel is
// closed, not with Close, so that a client whose ClientHello is on its way during an upgrade is
// still served.
type webQueue struct {
	net.Listener
	conns chan net.Conn
}

func (q *webQueue) add(ctx context.Context, conn net.Conn) {
	select {
	case q.conns <- conn:
	case <-ctx.Done():
		conn.Close()
	}
}

func (q *webQueue) Accept() (net.Conn, error) {
	if conn, ok := <-q.conns; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (q *webQueue) Close() error { return nil }
