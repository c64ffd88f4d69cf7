// Package forward answers the proxy's requests: it applies the guards and actions of the matching rules, and carries
// each request to a server and the response back (RFC 9110, Section 7.6).
package forward

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/cache"
	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/spool"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// Options are what a Handler keeps for its whole life.
type Options struct {
	Pools *upstream.Set
	Log   *slog.Logger // nil for no log
	// Observe is called on each request's goroutine when the request has ended. It must keep
	// neither the Record nor its strings.
	Observe func(*Record)
	// Dial connects to a server. Nil means by TCP.
	Dial func(context.Context, netip.AddrPort) (net.Conn, error)
}

// A Handler serves all listeners of a proxy. Its idle connections and its clients' rates outlive reloads.
type Handler struct {
	options     Options
	config      atomic.Pointer[Config]
	idle        http1.Idle
	limiter     *limiter
	inFlight    inFlight
	cache       cache.Cache
	buffers     spool.Store
	feeds       sync.Pool
	tunnels     atomic.Int64
	logged      atomic.Int64 // the second of the last logged failure
	loggedFault atomic.Int64 // the minute of the last logged fault of a buffer

	bufferFault, passwordFault lastFault

	closing context.Context
	close   context.CancelFunc
}

// New returns a Handler. Call Set before it serves.
func New(options Options) *Handler {
	if options.Log == nil {
		options.Log = slog.New(slog.DiscardHandler)
	}

	if options.Dial == nil {
		options.Dial = dialTCP
	}

	h := &Handler{options: options, limiter: newLimiter(), inFlight: inFlight{counts: map[clientInZone]int{}}}
	h.closing, h.close = context.WithCancel(context.Background())
	return h
}

// Set makes c the configuration of new requests. Requests in progress keep theirs.
func (h *Handler) Set(c *Config) {
	h.cache.Resize(c.cacheSize)
	h.buffers.SetLimits(spool.Limits(c.buffers))

	if old := h.config.Swap(c); old != nil {
		old.closeIdle()
	}
}

// Open returns the handler for a client's connection to a listener's address. After an upgrade, the
// handler returns only when the tunnel has ended.
func (h *Handler) Open(listener string, socket net.Conn) message.Handler {
	p := newPeer(socket)
	p.handler = h
	p.listener = listener
	return p
}

// Serve implements message.Handler.
func (p *peer) Serve(w message.Client, r *message.Request) {
	x := exchanges.Get().(*exchange)
	defer x.end()

	x.begin(p, w, r)
	x.serve(p.listener)
	x.out.finish()
}

// Tunnels returns the number of upgraded connections, such as WebSockets, that are open.
func (h *Handler) Tunnels() int { return int(h.tunnels.Load()) }

// Close closes the upgraded connections, and the idle connections to servers.
func (h *Handler) Close() {
	h.close()
	h.idle.Close()
	if c := h.config.Load(); c != nil {
		c.closeIdle()
	}
}

// logFailure logs at most one failed request a second. The access log and the metrics count them all.
func (h *Handler) logFailure(r *Record) {
	second := time.Now().Unix()
	if h.logged.Swap(second) == second {
		return
	}

	attributes := []any{"status", r.Status, "host", strings.Clone(r.Request.Host), "path", strings.Clone(r.Path)}
	if r.ServerName != "" {
		attributes = append(attributes, "pool", r.Pool, "server", r.ServerName)
	}

	h.options.Log.Warn("request failed", append(attributes, "error", r.Err)...)
}

// logBufferFault logs, at most once a minute, why a response can't be read ahead.
func (h *Handler) logBufferFault(err error) {
	minute := time.Now().Unix() / 60
	if h.loggedFault.Swap(minute) != minute {
		h.options.Log.Warn("Responses are not read ahead of slow clients: check buffer_folder", "error", err)
	}
}
