package cache

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
)

// usePart lets requests for ranges fill the cache. It turns a 206 that has the whole file into a 200. After a smaller
// part of a file that could be stored, the next request fetches the whole file.
func (f *fetch) usePart(e *entry) {
	var first, last, size int64
	_, err := fmt.Sscanf(e.header.Get("Content-Range"), "bytes %d-%d/%d\n", &first, &last, &size) // nothing may follow
	if err != nil {
		return
	}

	whole := *e
	whole.status = http.StatusOK
	whole.header = slices.Clone(e.header)
	whole.header.Del("Content-Range")

	// The answer to If-Range may lack headers that the client already has (RFC 9110, Section 15.3.7).
	complete := first == 0 && last == size-1 && e.header.Get("Content-Length") == strconv.FormatInt(size, 10)
	if complete && !f.Header.Has("If-Range") {
		*e = whole
	} else if whole.describe(f.Request, f.sent) {
		f.markFitting(size)
	}
}

// markFitting records that the whole response could be stored, unless it is too large.
func (f *fetch) markFitting(size int64) {
	marker := f.newMarker()
	marker.fits = true
	c := f.cache

	c.mu.Lock()
	defer c.mu.Unlock()

	if size <= c.largest() && !c.resources[f.address].fits(&f.lookup, f.visitor) {
		c.add(marker)
	}
}

// fits reports whether markFitting has seen a part of the response. r may be nil.
func (r *resource) fits(l *lookup, visitor identity) bool {
	return r != nil && slices.ContainsFunc(r.entries, func(e *entry) bool {
		return e.fits && e.variant == l.variant && e.audience == visitor
	})
}
