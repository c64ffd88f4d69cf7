package cache

import (
	"bytes"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"
)

// The outcomes of Serve, for logs and metrics.
const (
	Hit         = "hit"
	Miss        = "miss"
	Revalidated = "revalidated" // the server has confirmed a stored response
	Bypass      = "bypass"      // the request can't use the cache
)

const (
	longestWait = 5 * time.Second // for other requests' fetches; then a request goes to the server itself
	passTime    = time.Minute     // how long requests don't wait after a response that could not be stored
)

// Serve answers a request from the cache or through origin, and returns the outcome. It calls origin at most once, on the
// caller's goroutine. origin must panic if the response is cut.
func (c *Cache) Serve(w http.ResponseWriter, r *Request, origin http.Handler) string {
	d := parseDirectives(r.Header["Cache-Control"])
	if d.noStore || r.ContentLength != 0 {
		origin.ServeHTTP(w, r.Request)
		return Bypass
	}
	l := lookup{Request: r, address: r.address(), variant: r.variant(), maxAge: d.maxAge, mayWait: true}
	if d.noCache {
		l.maxAge = 0
	}
	var timeout <-chan time.Time
	for {
		hit, other, own := c.find(&l)
		switch {
		case hit != nil:
			defer c.release(hit.body)
			hit.send(w, r.Request)
			return Hit
		case own != nil:
			return own.run(w, origin)
		case other == nil:
			origin.ServeHTTP(w, r.Request)
			return Miss
		}
		if timeout == nil {
			timeout = time.After(longestWait)
		}
		select {
		case <-other.decided: // the next lookup judges its response like any other
			l.maxAge, l.mayWait = unset, !other.unusable
		case <-timeout:
			l.mayWait = false
		case <-r.Context().Done():
			l.mayWait = false
		}
	}
}

// A lookup is a request with its keys.
type lookup struct {
	*Request
	address address
	variant string
	maxAge  time.Duration // that the client accepts, or unset
	mayWait bool
}

// matches reports whether an entry has the request's keys.
func (l *lookup) matches(e *entry) bool { return e.variant == l.variant && l.selects(e.selecting) }

// find returns a response, whose body the caller must release, or else a fetch to wait for, or else a fetch to run. It
// returns nothing for a HEAD that the server must answer.
func (c *Cache) find(l *lookup) (hit *entry, other, own *fetch) {
	now, visitor := time.Now(), l.identity()
	c.mu.Lock()
	defer c.mu.Unlock()
	var stored *entry
	var vary []Field // of the latest response, which predicts that of the next
	var fetches []*fetch
	pass := false
	if r := c.resources[l.address]; r != nil {
		fetches = r.fetches
		for _, e := range r.entries {
			switch {
			case e.variant != l.variant:
			case e.body == nil:
				pass = pass || e.audience == visitor && e.fresh(now)
			default:
				if vary = e.selecting; visitor <= e.audience && l.selects(e.selecting) {
					stored = e
				}
			}
		}
	}
	if stored != nil && stored.fresh(now) && (l.maxAge == unset || stored.age(now) < l.maxAge) {
		c.recent.MoveToFront(stored.place)
		stored.body.holders++
		return stored, nil, nil
	}
	if l.Method == http.MethodHead {
		return nil, nil, nil
	}
	// A part of a large file must not wait for the whole, and a response that always needs validation serves no waiter.
	shared := !pass && !isPartial(l.Header) && (stored == nil || stored.lifetime > 0)
	if i := slices.IndexFunc(fetches, func(f *fetch) bool {
		return f.awaitable && !f.void && f.variant == l.variant && f.visitor == visitor && l.selects(f.selecting)
	}); i >= 0 && shared && l.mayWait {
		return nil, fetches[i], nil
	}
	return nil, nil, c.begin(l, visitor, stored, vary, shared)
}

// isPartial reports whether a request has a range, or a condition that only the server may judge.
func isPartial(h http.Header) bool {
	return h["Range"] != nil || h["If-Match"] != nil || h["If-Unmodified-Since"] != nil
}

// send answers a request with the entry.
func (e *entry) send(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	maps.Copy(h, e.header) // it shares the values, which the caller must not write into
	h["Age"] = []string{strconv.Itoa(int(e.age(time.Now()) / time.Second))}
	if e.status == http.StatusOK && (isPartial(r.Header) || r.Header["If-None-Match"] != nil || r.Header["If-Modified-Since"] != nil) {
		modified, _ := http.ParseTime(e.header.Get("Last-Modified"))
		delete(h, "Content-Length")
		h["Content-Type"] = e.header["Content-Type"] // even nil keeps ServeContent from guessing
		http.ServeContent(w, r, "", modified, bytes.NewReader(e.body.data))
		return
	}
	w.WriteHeader(e.status)
	if len(e.body.data) > 0 && r.Method != http.MethodHead {
		_, _ = w.Write(e.body.data) // a client that has left is the writer's to record
	}
}
