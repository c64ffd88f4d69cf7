package cache

import (
	"net/http"
	"slices"
	"time"
)

// mayStandIn reports whether the rule lets a response serve after its expiry, and the server has not forbidden that
// (RFC 9111, Section 4.2.4).
func (e *entry) mayStandIn(r *Request, now time.Time) bool {
	window := r.Actions.Cache.StaleOnError
	return window > 0 && e.lifetime > 0 && !e.mustRevalidate && e.age(now)-e.lifetime < window
}

// givesWay reports whether a response with this status is a failure for which a stored response stands in.
func (f *fetch) givesWay(status int) bool {
	if f.standIn == nil {
		return false
	}
	if f.Origin.Failed() {
		return status >= http.StatusBadGateway
	}

	return slices.Contains(f.Actions.Cache.StaleStatuses, status)
}

// standBack drops the response, and keeps the stored one. The waiters ask the server themselves.
func (f *fill) standBack() {
	f.Origin.Recover()
	f.entry = f.standIn
	f.collects = true
	f.dropped = true
	f.Route.CacheStatus = "STALE"

	f.cache.mu.Lock()
	defer f.cache.mu.Unlock()

	f.wake(true)
}
