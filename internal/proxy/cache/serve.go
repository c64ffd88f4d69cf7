package cache

import (
	"bytes"
	"net/http"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// The outcomes of Serve, for logs and metrics.
const (
	Hit         = "hit"
	Miss        = "miss"
	Revalidated = "revalidated" // the server has confirmed a stored response
	Bypass      = "bypass"      // the request can't use the cache
	Stale       = "stale"       // an expired response has stood in
)

const (
	longestWait = 5 * time.Second // for other requests' fetches; then a request goes to the server itself
	passTime    = time.Minute     // how long requests don't wait after a response that could not be stored
)

// Serve answers a request from the cache or through its Origin, and returns the outcome. It calls
// the Origin at most once, on the caller's goroutine. Before it writes a header, it sets the
// request's CacheStatus to nginx's word for the outcome.
func (c *Cache) Serve(w message.ResponseWriter, r *Request) string {
	d := parseDirectives(r.Header, "Cache-Control")
	if d.noStore || r.ContentLength != 0 {
		r.Route.CacheStatus = "BYPASS"
		r.Origin.Fetch(w, r.Request)
		return Bypass
	}

	l := lookup{
		Request: r,
		address: addressOf(r.Route, r.Path),
		variant: r.variant(),
		maxAge:  d.maxAge,
		mayWait: true,
		bypass:  r.anyHolds(r.Actions.CacheBypass),
		noStore: r.Method == http.MethodHead || r.anyHolds(r.Actions.CacheNoStore),
	}

	if d.noCache || r.Header.Get("Pragma") == "no-cache" && !r.Header.Has("Cache-Control") {
		l.maxAge = 0
	}

	var timeout <-chan time.Time
	for {
		hit, other, own := c.find(&l)
		switch {
		case hit != nil:
			c.sendHeld(hit, w, r.Request)
			return l.outcome
		case own != nil:
			return own.run(w)
		case other == nil:
			r.Origin.Fetch(w, r.Request)
			return l.outcome
		}

		if timeout == nil {
			timeout = time.After(longestWait)
		}

		select {
		case <-other.decided: // the next lookup judges its response like any other
			l.maxAge = unset
			l.mayWait = !other.unusable
		case <-timeout:
			l.mayWait = false
		case <-r.Context.Done():
			l.mayWait = false
		}
	}
}

func (c *Cache) sendHeld(e *entry, w message.ResponseWriter, r *message.Request) {
	defer c.release(e.body)
	e.send(w, r)
}

// A lookup is a request with its keys.
type lookup struct {
	*Request
	address address
	variant string
	maxAge  time.Duration // that the client accepts, or unset
	mayWait bool

	bypass, noStore bool
	partial         bool   // the server gets the request's range or precondition
	outcome         string // unless a fetch finds another
}

// matches reports whether an entry has the request's keys.
func (l *lookup) matches(e *entry) bool { return e.variant == l.variant && l.selects(e.selecting) }

// find returns a response, whose body the caller must release, or else a fetch to wait for, or else a fetch to run. It
// returns nothing for a request that the server must answer, and whose response is not stored.
func (c *Cache) find(l *lookup) (hit *entry, other, own *fetch) {
	now := time.Now()
	visitor := l.identity()

	c.mu.Lock()
	defer c.mu.Unlock()

	r := c.resources[l.address]
	stored, vary, pass := r.search(l, visitor, now)
	switch {
	case l.bypass:
		stored = nil
		pass = true
		l.outcome = Bypass
		l.Route.CacheStatus = "BYPASS"
	case stored == nil:
		l.outcome = Miss
		l.Route.CacheStatus = "MISS"
	case stored.fresh(now) && (l.maxAge == unset || stored.age(now) < l.maxAge):
		l.outcome = Hit
		l.Route.CacheStatus = "HIT"
		return c.hold(stored), nil, nil
	default:
		l.outcome = Miss
		l.Route.CacheStatus = "EXPIRED"
	}

	if l.noStore {
		return nil, nil, nil
	}

	// A part of a large file must not wait for the whole.
	inBytes := strings.HasPrefix(l.Header.Get("Range"), "bytes=")
	fits := inBytes && !pass && (stored != nil || r.fits(l, visitor))
	l.partial = hasPrecondition(l.Header) || l.Header.Has("Range") && !fits

	// A response that always needs validation serves no waiter.
	alwaysValidated := stored != nil && stored.lifetime <= 0
	shared := !pass && !l.partial && !alwaysValidated
	other = r.awaitable(l, visitor)
	switch {
	case other == nil || !shared || !l.mayWait:
		return nil, nil, c.begin(l, visitor, stored, vary, shared)
	case stored != nil && l.Actions.Cache.StaleUpdating && l.maxAge == unset && stored.mayStandIn(l.Request, now):
		l.outcome = Stale
		l.Route.CacheStatus = "UPDATING"
		return c.hold(stored), nil, nil
	}

	return nil, other, nil
}

func (c *Cache) hold(e *entry) *entry {
	c.recent.MoveToFront(e.place)
	e.body.holders++
	return e
}

// search returns the latest response that the visitor may get, fresh or not. vary has the request headers that the
// latest response varies by; the next response probably varies by the same names. pass says that the last response
// could not be stored. r may be nil.
func (r *resource) search(l *lookup, visitor identity, now time.Time) (stored *entry, vary message.Header, pass bool) {
	if r == nil {
		return nil, nil, false
	}

	for _, e := range r.entries {
		switch {
		case e.variant != l.variant:
		case e.body == nil:
			pass = pass || e.audience == visitor && e.fresh(now) && !e.fits
		default:
			vary = e.selecting
			if visitor <= e.audience && l.selects(e.selecting) {
				stored = e
			}
		}
	}

	return stored, vary, pass
}

// awaitable returns a fetch whose response may serve the request too, or nil. r may be nil.
func (r *resource) awaitable(l *lookup, visitor identity) *fetch {
	if r == nil {
		return nil
	}

	for _, f := range r.fetches {
		if f.awaitable && !f.void && f.variant == l.variant && f.visitor == visitor && l.selects(f.selecting) {
			return f
		}
	}

	return nil
}

// hasPrecondition reports whether a request has a condition that only the server may judge.
func hasPrecondition(h message.Header) bool {
	return h.Has("If-Match") || h.Has("If-Unmodified-Since")
}

// send answers a request with the entry.
func (e *entry) send(w message.ResponseWriter, r *message.Request) {
	h := w.Header()
	*h = append(*h, e.header...)
	w.SetReason(e.reason)
	h.Set("Age", r.Text.Number(int64(e.age(time.Now())/time.Second), 10))

	if e.status == http.StatusOK && message.IsConditional(r.Header) {
		modified, _ := http.ParseTime(e.header.Get("Last-Modified"))
		h.Del("Content-Length")
		message.ServeContent(w, r, modified, bytes.NewReader(e.body.data))
		return
	}

	w.WriteHeader(e.status)
	if len(e.body.data) > 0 && r.Method != http.MethodHead {
		_, _ = w.Write(e.body.data) // a client that has left is the writer's to record
	}
}
