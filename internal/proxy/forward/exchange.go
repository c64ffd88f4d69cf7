package forward

import (
	"cmp"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/route"
)

// An exchange is one request and its response.
type exchange struct {
	Record
	handler *Handler
	config  *Config
	peer    *peer
	trusted bool         // the peer is a trusted proxy
	counted netip.Prefix // the client that inFlight counts it for, if any
	request route.Request
	actions *route.Actions // nil until a site is found
	timeout time.Duration
	next    target // where the request goes on, once the current action has returned

	in      requestBody
	out     responseWriter
	attempt attempt

	// The request as the server gets it.
	host, target string
	upgrade      string // the protocols that the client asks for
	fields       []field
	wire         []byte
}

var exchanges = sync.Pool{New: func() any { return new(exchange) }}

func (x *exchange) begin(h *Handler, w http.ResponseWriter, r *http.Request) {
	x.Request, x.Start = r, time.Now()
	x.handler, x.config, x.peer, x.timeout = h, h.config.Load(), peerOf(r), defaultTimeout
	x.peer.notice(r.Header["Authorization"])
	x.out.x, x.out.client, x.out.last = x, w, w.Header()["Connection"] != nil
	x.in.x, x.in.ended = x, r.ContentLength == 0
}

// end also runs after abort.
func (x *exchange) end() {
	x.Total, x.BytesIn = time.Since(x.Start), x.BytesIn+x.in.size
	if x.Err != nil && x.Status != StatusClientLeft && (x.Status >= 500 || x.out.cut) {
		x.handler.logFailure(&x.Record)
	}
	if observe := x.handler.options.Observe; observe != nil {
		observe(&x.Record)
	}
	if x.counted.IsValid() {
		x.handler.inFlight.leave(x.counted)
	}
	x.in.release()
	x.out.releaseGzip()
	clear(x.fields)
	fields, wire := x.fields[:0], x.wire[:0]
	if cap(wire) > 16<<10 {
		wire = nil
	}
	*x = exchange{fields: fields, wire: wire}
	exchanges.Put(x)
}

// serve finds the request's rule, applies the guards and runs the action.
func (x *exchange) serve(listener string) {
	r := x.Request
	wellFormed := x.describe(listener)
	match := x.config.table.Lookup(&x.request)
	if match.Site != nil {
		x.Site, x.Path = match.Site.Site, match.Path
	}
	if match.Actions != nil {
		x.actions, x.Rule = match.Actions, match.Actions.Rule
		x.timeout = cmp.Or(x.actions.Timeout, defaultTimeout)
	}
	x.in.limit = match.MaxBody
	x.in.renew() // net/http reads what is left of a body, also after a refusal

	switch {
	case !x.admit():
		x.refuse(http.StatusTooManyRequests)
	case r.Method == http.MethodConnect:
		x.refuse(http.StatusMethodNotAllowed)
	case !wellFormed || match.BadPath:
		x.refuse(http.StatusBadRequest)
	case match.Site == nil:
		x.refuse(http.StatusNotFound)
	case match.Forbidden:
		x.refuse(http.StatusForbidden)
	case !x.withinLimits(match.Limits):
		x.refuse(http.StatusTooManyRequests)
	case match.MaxBody > 0 && r.ContentLength > match.MaxBody:
		x.refuse(http.StatusRequestEntityTooLarge)
	case x.authorize(match.Auth...):
		x.act(&match)
	}
}

// describe fills in x.request. It reports whether the request can be written as HTTP/1.1 without changing its meaning:
// HTTP/2 has no request line, so net/http lets spaces through.
func (x *exchange) describe(listener string) bool {
	r, q := x.Request, &x.request
	*q = route.Request{Listener: listener, Method: r.Method, Host: r.Host, Header: r.Header, Local: x.peer.local}
	var hasQuery bool
	q.Path, q.Query, hasQuery = strings.Cut(r.RequestURI, "?")
	q.ForceQuery = hasQuery && q.Query == ""
	if _, rest, ok := strings.Cut(q.Path, "://"); ok && r.URL.IsAbs() {
		_, path, _ := strings.Cut(rest, "/")
		q.Path = "/" + path
	}
	x.identifyClient()
	if x.config.needsID {
		q.ID = x.ID()
	}
	// A server would end the path at a #, and so see another path than the guards.
	return httpguts.ValidHeaderFieldName(r.Method) && httpguts.ValidHostHeader(r.Host) &&
		!strings.Contains(r.RequestURI, " ") && !strings.Contains(q.Path, "#") && (q.Path != "*" || r.Method == http.MethodOptions)
}

func (x *exchange) withinLimits(limits []*route.Limit) bool {
	for _, limit := range limits {
		if wait := x.handler.limiter.take(limit.Key, limit.Limit, x.Client.Addr()); wait > 0 {
			x.out.Header().Set("Retry-After", strconv.Itoa(int((wait+time.Second-1)/time.Second)))
			return false
		}
	}
	return true
}

func (x *exchange) act(match *route.Match) {
	switch a := x.actions; {
	case a.Redirect != nil:
		x.redirect(safeLocation(a.Redirect.To, a.RedirectTo.Expand(&x.request)), cmp.Or(a.Redirect.Status, http.StatusFound))
	case a.Answer != nil:
		x.answer(a.Answer)
	case a.Files != nil:
		x.serveFile(match)
	case a.Pool == "":
		x.refuse(http.StatusNotFound)
	case !x.findScript(match):
	case x.cacheable():
		x.Pool = a.Pool
		x.serveCached()
	default:
		x.Pool = a.Pool
		x.fetch(&x.out, x.Request)
	}
}

func (x *exchange) clientLeft() bool {
	return x.Request.Context().Err() != nil && !x.in.interrupted.Load()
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
		x.out.Flush()
	}
	if !x.Request.ProtoAtLeast(1, 1) { // such a body may end with the connection
		x.peer.reset()
	}
	panic(http.ErrAbortHandler)
}
