package forward

import (
	"cmp"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/cache"
	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// An exchange is one request and its response.
type exchange struct {
	Record
	handler *Handler
	config  *Config
	peer    *peer
	trusted bool         // the peer is a trusted proxy
	counted clientInZone // the client that inFlight counts it for, if any
	request route.Request
	actions *route.Actions // nil until a site is found
	timeout time.Duration
	detour  detour
	auth    authState
	accel   accelState

	in      requestBody
	out     responseWriter
	attempt attempt
	cached  cache.Request

	// The request as the server gets it.
	forServer    *route.Request // nil unless its path differs from the one that templates see
	host, target string
	upgrade      string // the protocols that the client asks for
	scratch
}

// scratch is the memory that an exchange keeps for the next request.
type scratch struct {
	fields       message.Header // the header that the server gets
	cachedFields message.Header // a copy of fields, for the cache's keys
	scriptParams message.Header
	wire         []byte
	limits       []string // the keys of the rate limits that have counted the request
}

func (s *scratch) reset() {
	s.fields.Reset()
	s.cachedFields.Reset()
	s.scriptParams.Reset()
	s.wire = s.wire[:0]
	s.limits = s.limits[:0]

	// One large request must not keep its memory in the pool.
	if cap(s.wire) > 16<<10 {
		s.wire = nil
	}
}

var exchanges = sync.Pool{New: func() any { return new(exchange) }}

// begin prepares an exchange from the pool for a request. The request keeps this configuration to its end.
func (x *exchange) begin(p *peer, w message.Client, r *message.Request) {
	x.Request = r
	x.Start = time.Now()
	x.handler = p.handler
	x.config = p.handler.config.Load()
	x.peer = p
	x.timeout = defaultTimeout

	p.detectConnectionAuth(r.Header)

	x.out.x = x
	x.out.client = w
	x.in.x = x
	x.in.ended = r.ContentLength == 0
}

// end logs and records the request, and returns the exchange to its pool. It also runs after abort.
func (x *exchange) end() {
	x.Request = cmp.Or(x.detour.original, x.Request)
	x.Total = time.Since(x.Start)
	x.BytesIn += x.in.size

	failed := x.Status >= http.StatusInternalServerError || x.out.cut || x.Masked
	if failed && x.Err != nil && x.Status != StatusClientLeft {
		x.handler.logFailure(&x.Record)
	}

	if observe := x.handler.options.Observe; observe != nil && !x.auth.isSubrequest {
		x.Route = &x.request
		observe(&x.Record)
	}

	if x.counted.network.IsValid() {
		x.handler.inFlight.leave(x.counted)
	}

	x.in.release()
	x.out.releaseGzip()

	x.reset()
	*x = exchange{scratch: x.scratch}
	exchanges.Put(x)
}

// serve answers a client's request.
func (x *exchange) serve(listener string) {
	wellFormed := x.parseRequest(listener)

	// The lookup comes before any refusal, so that a refused request gets its site's error pages.
	match := x.lookup()
	if match.Site != nil {
		x.Site = match.Site.Site
		x.Path = match.Path
	}

	refusal := 0
	switch {
	case !x.admit():
		refusal = http.StatusTooManyRequests
	case x.Request.Method == http.MethodConnect:
		refusal = http.StatusMethodNotAllowed
	case !wellFormed:
		refusal = http.StatusBadRequest
	}

	// An error page must not reroute a refused request to a server.
	x.detour.final = refusal != 0
	if x.detour.final {
		x.refuse(refusal)
	} else {
		x.run(&match)
	}

	x.follow()
}

// parseRequest fills in x.request. It reports whether the request is well formed.
func (x *exchange) parseRequest(listener string) bool {
	r := x.Request
	q := &x.request
	*q = route.Request{
		Listener: listener,
		Method:   r.Method,
		Host:     r.Host,
		Header:   r.Header,
		Local:    x.peer.local,
		Protocol: r.Proto,
	}

	if r.TLS != nil {
		q.SNI = r.TLS.ServerName
	}

	var hasQuery bool
	q.Path, q.Query, hasQuery = strings.Cut(r.Target, "?")
	q.ForceQuery = hasQuery && q.Query == ""

	// An absolute target has a scheme and a host before its path.
	if _, rest, ok := strings.Cut(q.Path, "://"); ok && q.Path[0] != '/' {
		_, path, _ := strings.Cut(rest, "/")
		q.Path = "/" + path
	}

	x.identifyClient()
	if x.config.needsID {
		q.ID = x.ID()
	}

	return isWellFormed(r, q.Path)
}

// isWellFormed reports whether a request can be written as HTTP/1.1 without changing its meaning.
func isWellFormed(r *message.Request, path string) bool {
	switch {
	case !httpguts.ValidHeaderFieldName(r.Method), !httpguts.ValidHostHeader(r.Host):
		return false
	case strings.Contains(r.Target, " "):
		// HTTP/2 has no request line, so the front lets spaces through.
		return false
	case strings.Contains(path, "#"):
		// A server would end the path there, and so see another path than the guards.
		return false
	}

	return path != "*" || r.Method == http.MethodOptions
}

// clientLeft reports whether the client, and not the proxy, has canceled the request.
func (x *exchange) clientLeft() bool {
	return x.Request.Context.Err() != nil && !x.in.interrupted.Load()
}

// abort ends the response so that the client cannot take it for complete. It does not return.
func (x *exchange) abort(err error) {
	x.Err = err

	if x.Status == 0 {
		x.Status = http.StatusBadGateway
		if x.clientLeft() {
			x.Status = StatusClientLeft
		}
	} else if x.out.err == nil {
		x.out.cut = !x.clientLeft()
		x.Cut = x.out.cut && !x.expectsCut(err)
		_ = x.out.Flush() // the client gets an error either way
	}

	// An HTTP/1.0 body may end with the connection, so an ordinary close would make it look complete.
	if x.Request.Version == message.HTTP10 {
		x.peer.reset()
	}

	panic(http.ErrAbortHandler)
}
