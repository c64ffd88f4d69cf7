package cache

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A fetch is a request on its way to the server, whose response may be stored.
type fetch struct {
	cache *Cache
	lookup
	visitor   identity
	selecting message.Header // the values that a request must have to wait for it
	stale     *entry         // that it validates; the fetch holds its body
	standIn   *entry         // that answers if the server fails; the fetch holds its body
	whole     bool           // it asks for the whole response, whatever the client has
	sent      time.Time

	// Protected by the cache's lock.
	awaitable bool
	void      bool          // its address was invalidated after it began
	unusable  bool          // its response serves no waiter; set before decided is closed
	decided   chan struct{} // closed when its response is stored, or will not be
}

// begin registers a fetch. The caller holds the lock.
func (c *Cache) begin(l *lookup, visitor identity, stored *entry, vary message.Header, shared bool) *fetch {
	f := &fetch{
		cache:     c,
		lookup:    *l,
		visitor:   visitor,
		whole:     shared,
		awaitable: shared,
		decided:   make(chan struct{}),
		sent:      time.Now(),
	}

	f.address = address{strings.Clone(l.address.host), strings.Clone(l.address.path), strings.Clone(l.address.query)}
	f.variant = strings.Clone(l.variant)

	for _, field := range vary {
		f.selecting = append(f.selecting, l.selecting([]string{field.Name})...)
	}

	if stored != nil && stored.hasValidator() && stored.status == http.StatusOK && !l.partial {
		f.stale = stored
		f.whole = true
		stored.body.holders++
	}

	if stored != nil && stored.mayStandIn(l.Request, f.sent) {
		f.standIn = stored
		stored.body.holders++
	}

	r := c.resource(f.address)
	r.fetches = append(r.fetches, f)
	return f
}

// run asks the server, answers the client, and returns the outcome.
func (f *fetch) run(w message.ResponseWriter) string {
	fill := &fill{fetch: f, client: w}
	defer func() { f.end(fill.body) }()

	f.Origin.Fetch(fill, f.serverRequest())
	fill.finish()

	switch {
	case fill.dropped:
		return Stale
	case fill.confirmed:
		return Revalidated
	}

	return f.outcome
}

// serverRequest returns the request with the cache's conditions in place of the client's conditions and range.
func (f *fetch) serverRequest() *message.Request {
	r := f.Request.Request
	if !f.whole {
		return r
	}
	if f.stale == nil && !message.IsConditional(r.Header) {
		return r
	}

	r = new(*r)
	r.Header = slices.Clone(r.Header)
	for _, name := range [...]string{"Range", "If-Range", "If-None-Match", "If-Modified-Since"} {
		r.Header.Del(name)
	}

	if f.stale == nil {
		return r
	}

	if tag := f.stale.header.Get("Etag"); tag != "" {
		r.Header.Add("If-None-Match", tag)
	}
	if date := f.stale.header.Get("Last-Modified"); date != "" && f.stale.lifetime > 0 { // see hasValidator
		r.Header.Add("If-Modified-Since", date)
	}

	return r
}

// newEntry returns an entry with the fetch's keys.
func (f *fetch) newEntry() *entry {
	return &entry{address: f.address, variant: f.variant, site: slices.Clone(f.Site.Hosts), audience: f.visitor}
}

// newMarker returns an entry without a body.
func (f *fetch) newMarker() *entry {
	marker := f.newEntry()
	marker.born = time.Now()
	marker.lifetime = passTime
	marker.measure()

	return marker
}

// store replaces the request's stored responses with e, and wakes the waiters.
func (f *fetch) store(e *entry) {
	e.measure()
	c := f.cache

	c.mu.Lock()
	defer c.mu.Unlock()

	if !f.void {
		c.removeWhere(f.address, f.matches)
		c.add(e)
	}

	f.wake(!e.fresh(time.Now()))
}

// pass records that the response can't be stored, and sends the waiters to the server. An error, or
// the answer to a range or a condition, says nothing about the stored response or the next one.
func (f *fetch) pass(status int) {
	marker := f.newMarker()
	c := f.cache

	c.mu.Lock()
	defer c.mu.Unlock()

	if status < 500 && status != http.StatusPartialContent && status != http.StatusNotModified && !f.partial {
		c.removeWhere(f.address, func(e *entry) bool {
			if !f.matches(e) {
				return false
			}
			if e.body == nil { // The entry is an earlier marker.
				return e.audience == f.visitor
			}

			return f.visitor == anonymous || e == f.stale
		})

		c.add(marker)
	}

	f.wake(true)
}

// wake ends the wait for this fetch. The caller holds the lock.
func (f *fetch) wake(unusable bool) {
	if f.awaitable {
		f.awaitable = false
		f.unusable = unusable
		close(f.decided)
	}
}

// end releases all that the fetch holds. It also runs after a cut response, when a waiter takes over.
func (f *fetch) end(filled *body) {
	c := f.cache

	c.mu.Lock()
	defer c.mu.Unlock()

	f.wake(false)
	c.drop(filled)

	for _, held := range [...]*entry{f.stale, f.standIn} {
		if held != nil {
			c.drop(held.body)
		}
	}

	r := c.resources[f.address]
	r.fetches = slices.DeleteFunc(r.fetches, func(other *fetch) bool { return other == f })
	c.tidy(f.address)
}
