package proxy

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// How long a front that has stopped accepting leaves idle connections open. Closing one races with the client's next
// request, so a busy client should first get a response that says "Connection: close".
const (
	idleGrace     = 10 * time.Second
	idleGraceStop = 500 * time.Millisecond // if no successor would take the next connection anyway
)

// The bytes that an HTTP/2 client may send ahead. An upload whose server does not read fills its stream's window, and
// it takes eight of those to hold up the connection's other uploads. net/http allows less than 4 MiB.
const (
	streamWindow     = 512 << 10
	connectionWindow = 4<<20 - 1
)

// frontSettings are the settings that an http.Server can't change once it runs.
type frontSettings struct {
	tls                        bool
	acceptProxy                string
	maxHeader                  int
	headerTimeout, idleTimeout time.Duration
}

// A front is the HTTP server of one listener.
type front struct {
	server   http.Server
	next     http.Handler
	certs    *certs.Manager
	open     sync.WaitGroup // the accept loop, and the connections that are not tunnels
	draining atomic.Bool
}

func (p *Proxy) webService(c *model.Config, site *model.Site, l model.Listener) service {
	s := service{address: l.Address, protocol: "http", where: position(site)}
	s.settings = frontSettings{l.TLS, fmt.Sprint(l.AcceptProxy), c.MaxHeader, c.HeaderTimeout, c.IdleTimeout}
	if l.TLS {
		s.protocol = "https"
	}
	s.serve = func(listener net.Listener) func() { return p.serveWeb(c, l, p.newClientListener(listener, c, l)) }
	return s
}

// serveWeb serves HTTP to the clients. The function that it returns closes their listener, and lets them finish.
func (p *Proxy) serveWeb(c *model.Config, l model.Listener, clients net.Listener) (retire func()) {
	f := p.newFront(c, l)
	f.open.Go(func() {
		if l.TLS { // both return when the listener is closed, and retry after other errors of accept
			_ = f.server.ServeTLS(clients, "", "")
		} else {
			_ = f.server.Serve(clients)
		}
	})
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

func (p *Proxy) newFront(c *model.Config, l model.Listener) *front {
	f := &front{certs: p.certs, next: p.handler.Listener(l)}
	f.server = http.Server{
		Handler: f, ConnContext: connContext, ConnState: f.track, Protocols: new(http.Protocols), DisableGeneralOptionsHandler: true,
		MaxHeaderBytes: c.MaxHeader, ReadHeaderTimeout: c.HeaderTimeout, IdleTimeout: c.IdleTimeout,
		ErrorLog: slog.NewLogLogger(serverLog{p.options.Log.Handler()}, slog.LevelError),
		HTTP2: &http.HTTP2Config{
			WriteByteTimeout: max(c.IdleTimeout, time.Minute), MaxReceiveBufferPerStream: streamWindow, MaxReceiveBufferPerConnection: connectionWindow,
			MaxReadFrameSize: streamWindow, // the largest frame that we announce must fit into the window
		},
	}
	f.server.Protocols.SetHTTP1(true)
	f.server.Protocols.SetHTTP2(l.TLS)
	f.server.Protocols.SetUnencryptedHTTP2(!l.TLS)
	if l.TLS {
		f.server.TLSConfig = p.certs.TLS(l.Address)
	}
	return f
}

func (f *front) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := r.Context().Value(clientKey{}).(*clientConn)
	yields, upgrade := c.limiter.MustYield(&c.slot), r.Header["Upgrade"] != nil
	// The server's own states won't do: StateActive lasts while it waits for the rest of a refused body.
	c.slot.Begin()
	// No "Connection: close" answers a cancelled request or an upgrade, so a series of those could keep the slot for ever.
	defer func() { c.slot.End(r.Context().Err() == nil && (!yields || !upgrade)) }()
	if r.ProtoMajor == 2 {
		growStack(0)
		c.streams.Add(1)
		defer c.streams.Add(-1)
	}
	if (f.draining.Load() || yields) && !upgrade || mayHaveTwoFramings(r) {
		w.Header().Set("Connection", "close") // HTTP/2 sends GOAWAY for it
	}
	if r.RequestURI == "*" && r.Method == http.MethodOptions {
		answerOptions(w, r)
	} else if !f.certs.ServeChallenge(w, r) { // ahead of all guards and redirects
		f.next.ServeHTTP(w, r)
	}
}

func (f *front) track(_ net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		f.open.Add(1)
	case http.StateHijacked, http.StateClosed:
		f.open.Done()
	}
}

// drain waits until the front's connections have ended. It closes the idle ones after grace, and the rest after timeout or
// when ctx ends. Shutdown alone would drop the requests that are on their way.
func (f *front) drain(ctx context.Context, grace, timeout time.Duration) {
	ctx, done := context.WithTimeout(ctx, max(timeout, grace))
	defer done()
	go func() {
		f.open.Wait()
		done()
	}()
	select {
	case <-ctx.Done():
	case <-time.After(grace):
		_ = f.server.Shutdown(ctx) // Close ends what is left
	}
	f.server.Close()
}

// A serverLog lowers the level of what net/http says of clients, because anyone can cause those lines.
type serverLog struct{ slog.Handler }

func (l serverLog) Handle(ctx context.Context, r slog.Record) error {
	if !strings.Contains(r.Message, "panic serving") && !strings.Contains(r.Message, "Accept error") {
		if r.Level = slog.LevelDebug; !l.Enabled(ctx, r.Level) {
			return nil
		}
	}
	return l.Handler.Handle(ctx, r)
}
