package proxy

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/front"
	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// How long a front that has stopped accepting leaves idle connections open. Closing one races with the client's next
// request, so a busy client should first get a response that says "Connection: close".
const (
	idleGrace     = 10 * time.Second
	idleGraceStop = 500 * time.Millisecond // if no successor would take the next connection anyway
)

// frontSettings are the settings that a front can't change once it runs.
type frontSettings struct {
	tls, standard              bool
	acceptProxy                string
	maxHeader                  int
	headerTimeout, idleTimeout time.Duration
}

// A webFront is the HTTP server of one listener.
type webFront struct {
	front.Engine
	certs    *certs.Manager
	draining atomic.Bool
}

func (p *Proxy) webService(c *model.Config, site *model.Site, l model.Listener) service {
	s := service{address: l.Address, protocol: "http", where: position(site)}
	s.settings = frontSettings{l.TLS, c.StandardEngine, fmt.Sprint(l.AcceptProxy), c.MaxHeader, c.HeaderTimeout, c.IdleTimeout}

	if l.TLS {
		s.protocol = "https"
	}

	s.serve = func(listener net.Listener) func() { return p.serveWeb(c, l, p.newClientListener(listener, c, l)) }
	return s
}

// serveWeb serves HTTP to the clients. The function that it returns closes their listener, and lets them finish.
func (p *Proxy) serveWeb(c *model.Config, l model.Listener, clients net.Listener) (retire func()) {
	f := p.newFront(c, l)
	f.Start(clients)

	return func() {
		clients.Close()
		f.draining.Store(true)

		grace := idleGrace
		if p.stopping() {
			grace = idleGraceStop
		}

		p.retiring.Go(func() { f.drain(p.hurry, grace, p.options.DrainTimeout) })
	}
}

// position returns FILE:LINE of a site, or the flag that has made it.
func position(site *model.Site) string {
	if site.At.File == "" {
		return "--listen"
	}
	return fmt.Sprintf("%s:%d", site.At.File, site.At.Line)
}

// stopping reports whether the proxy ends without a successor. The caller holds p.changing.
func (p *Proxy) stopping() bool {
	select {
	case <-p.replaced:
		return false
	default:
		return p.ended
	}
}

func (p *Proxy) newFront(c *model.Config, l model.Listener) *webFront {
	f := &webFront{certs: p.certs}
	s := front.Settings{
		MaxHeader:     c.MaxHeader,
		HeaderTimeout: c.HeaderTimeout,
		IdleTimeout:   c.IdleTimeout,
		Log:           p.options.Log,
		Uploads:       &p.uploads,
	}

	s.Open = func(socket net.Conn) message.Handler {
		return &webClient{f, clientOf(socket), p.handler.Open(l.Address, socket)}
	}
	if l.TLS {
		s.TLS = p.certs.TLS(l.Address)
	}

	if c.StandardEngine {
		f.Engine = front.NewStandard(s)
	} else {
		f.Engine = front.New(s)
	}

	return f
}

// A webClient is the handler of one connection.
type webClient struct {
	front *webFront
	conn  *clientConn
	next  message.Handler
}

func (c *webClient) Serve(w message.Client, r *message.Request) {
	slot := &c.conn.slot
	yields := c.conn.listener.limiter.MustYield(slot)
	upgrade := r.Header.Has("Upgrade")

	slot.Begin()

	// No "Connection: close" answers a cancelled request or an upgrade, so a series of those could
	// keep the slot for ever.
	defer func() { slot.End(r.Context.Err() == nil && (!yields || !upgrade)) }()

	if (c.front.draining.Load() || yields) && !upgrade {
		// The client does not expect the end, so its next request may be on its way.
		c.conn.Linger()
		w.CloseAfter()
	}

	if r.Target == "*" && r.Method == http.MethodOptions {
		w.Header().Set("Date", message.Date())
	} else if !c.front.certs.ServeChallenge(w, r) { // ahead of all guards and redirects
		c.next.Serve(w, r)
	}
}

// drain waits until the front's connections have ended. It closes the idle ones after grace, and
// the rest after timeout or when ctx ends. Shutdown alone would drop the requests that are on their
// way.
func (f *webFront) drain(ctx context.Context, grace, timeout time.Duration) {
	ctx, done := context.WithTimeout(ctx, max(timeout, grace))
	defer done()

	go func() {
		f.Wait()
		done()
	}()

	select {
	case <-ctx.Done():
	case <-time.After(grace):
		f.Shutdown()
		<-ctx.Done()
	}

	f.Close()
}
