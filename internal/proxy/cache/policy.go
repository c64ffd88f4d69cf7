package cache

import (
	"container/list"
	"errors"
	"net/http"
	"net/textproto"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// An entry is a stored response. Without a body, it records that the last response could not be
// stored, so that requests don't wait for each other. Only place changes once it is stored.
type entry struct {
	address   address
	variant   string
	selecting message.Header
	site      []string // the names of its site
	size      int64    // without the body
	place     *list.Element

	status   int
	reason   message.Reason
	header   message.Header
	body     *body
	born     time.Time // when its age was 0
	lifetime time.Duration
	audience identity // the most that a request may tell about its visitor, and still get it

	mustRevalidate bool
	fits           bool // without a body: the last response was a part of one that could be stored
}

// Memory that an entry and each of its header lines take besides their texts, in bytes.
const (
	entryOverhead = 768
	lineOverhead  = 96
)

func (e *entry) age(now time.Time) time.Duration { return max(0, now.Sub(e.born)) }

func (e *entry) fresh(now time.Time) bool { return e.age(now) < e.lifetime }

// hasValidator reports whether the server can confirm the response. One without a lifetime may be a visitor's own
// page, and needs a tag: the pages of two visitors can have the same date.
func (e *entry) hasValidator() bool {
	return e.header.Has("Etag") || e.lifetime > 0 && e.header.Has("Last-Modified")
}

// describe completes an entry that has its status and header, and reports whether it may be stored. sent is when its
// request was sent.
func (e *entry) describe(r *Request, sent time.Time) bool {
	now := time.Now()
	date, err := http.ParseTime(e.header.Get("Date"))
	if err != nil {
		date = now
		e.header.Set("Date", message.Date())
	}

	// The whole seconds of Date make each response seem up to a second old.
	e.born = now.Add(-max(min(now.Sub(date), longest)-time.Second, statedAge(e.header)+now.Sub(sent)))

	d := parseDirectives(e.header, "Cache-Control")
	vary, ok := varyOf(e.header)
	if !ok || !storable(e.status, e.header, d) || intercepts(r, e.status) || r.forbidsStoring(&e.header) {
		return false
	}

	lifetime := statedLifetime(e.header, d, date)
	static := e.status == http.StatusOK && isStatic(e.header.Get("Content-Type"))
	e.audience = audienceOf(d, lifetime, static)
	if r.identity() > e.audience {
		return false
	}

	// X-Accel-Expires says how long a response is kept, and not who may get it.
	switch own := accelLifetime(e.header, now); {
	case own == unset || slices.Contains(r.Actions.AccelIgnore, model.AccelExpires):
	case own == 0:
		return false
	case r.Actions.Obeys(model.AccelExpires) && (lifetime != 0 || accelComesFirst(e.header)):
		lifetime = e.age(now) + own
	}

	if lifetime == unset {
		lifetime = r.Actions.Cache.LifetimeOf(e.status)
		if lifetime == 0 {
			return false
		}

		if static {
			e.audience = max(e.audience, known) // an anonymous visitor got it, and browsers send their cookies with everything
		}
	}

	e.lifetime = lifetime
	e.selecting = r.selecting(vary)
	e.mustRevalidate = d.mustRevalidate

	return e.fresh(now) || e.hasValidator()
}

// audienceOf returns the visitors among whom the server has agreed to share a response. Without a
// lifetime it has agreed to nothing: /account/x.css may be a visitor's own page, and a date that
// two visitors' pages share would validate either. A lifetime alone is no consent either, unless
// the type is static: Apache's ExpiresDefault adds one to every PHP page. RFC 9111 lets
// must-revalidate share an authorized response too, but many private pages have it.
func audienceOf(d directives, lifetime time.Duration, static bool) identity {
	switch {
	case lifetime != 0 && (d.public || d.sharedMaxAge > 0):
		return authorized
	case lifetime > 0 && static:
		return known
	}

	return anonymous
}

// storable applies the rules of RFC 9111, Section 3, that do not depend on the request or the lifetime.
func storable(status int, h message.Header, d directives) bool {
	switch status {
	case http.StatusPartialContent, http.StatusNotModified, http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden,
		http.StatusPreconditionFailed, http.StatusRequestedRangeNotSatisfiable, http.StatusTooManyRequests,
		http.StatusRequestHeaderFieldsTooLarge: // these answer one request, and must not lock out others
		return false
	}

	if d.noStore || d.private {
		return false
	}
	if d.mustUnderstand && http.StatusText(status) == "" {
		return false
	}

	// Such a response is the server's permission for one download. Its lifetime is meant for the browser.
	if h.Has(model.AccelRedirect) {
		return false
	}

	return !h.Has("Set-Cookie") && !h.Has("Trailer") && !strings.HasPrefix(h.Get("Content-Type"), "text/event-stream")
}

// intercepts reports whether an error page replaces the response, whose body is then not read.
func intercepts(r *Request, status int) bool {
	return slices.ContainsFunc(r.Actions.ErrorPages, func(p model.ErrorPage) bool {
		return p.Intercept && slices.Contains(p.Statuses, status)
	})
}

// statedLifetime returns how long the server lets a response be reused, or unset (RFC 9111, Section 4.2.1).
func statedLifetime(h message.Header, d directives, date time.Time) time.Duration {
	switch {
	case d.noCache:
		return 0
	case d.sharedMaxAge != unset:
		return d.sharedMaxAge
	case d.maxAge != unset:
		return d.maxAge
	case h.Has("Expires"):
		expires, err := http.ParseTime(h.Get("Expires"))
		if err != nil || h.Count("Expires") > 1 {
			return 0
		}
		return max(0, min(expires.Sub(date), longest))
	case parseDirectives(h, "Pragma").noCache:
		return 0
	}

	return unset
}

// accelLifetime returns the time that X-Accel-Expires leaves, or unset. The header has seconds, or @ and a Unix time.
func accelLifetime(h message.Header, now time.Time) time.Duration {
	lifetime := unset
	for value := range h.Values(model.AccelExpires) {
		text, absolute := strings.CutPrefix(value, "@")
		seconds, err := strconv.ParseUint(text, 10, 33)
		if errors.Is(err, strconv.ErrSyntax) { // on overflow, seconds is the largest
			continue
		}

		left := time.Duration(seconds) * time.Second
		if absolute {
			left = max(0, time.Unix(int64(seconds), 0).Sub(now))
		}
		if lifetime == unset || left < lifetime {
			lifetime = min(left, longest)
		}
	}

	return lifetime
}

// accelComesFirst reports whether X-Accel-Expires precedes the other headers with a lifetime. Only then does nginx 1.22
// store a response that these leave no time.
func accelComesFirst(h message.Header) bool {
	i := slices.IndexFunc(h, func(f message.Field) bool { return f.Name == model.AccelExpires })
	return i >= 0 && !h[:i].Has("Cache-Control") && !h[:i].Has("Expires")
}

// statedAge returns the Age header. A malformed one makes the response stale.
func statedAge(h message.Header) time.Duration {
	if !h.Has("Age") {
		return 0
	}

	if age, ok := parseSeconds(h.Join("Age", ",")); ok {
		return age
	}

	return longest
}

// varyOf returns the headers that select a response. It reports false if no other request can match.
func varyOf(h message.Header) (names []string, ok bool) {
	for name := range h.Tokens("Vary") {
		if strings.ContainsAny(name, "* \t;") {
			return nil, false
		}
		names = append(names, textproto.CanonicalMIMEHeaderKey(name))
	}

	if h.Has("Content-Encoding") { // some servers compress without saying that it varies
		names = append(names, "Accept-Encoding")
	}

	slices.Sort(names)
	return slices.Compact(names), true
}

func isStatic(contentType string) bool {
	return slices.ContainsFunc([]string{
		"image/", "font/", "audio/", "video/", "text/css", "text/javascript", "application/javascript", "application/x-javascript", "application/wasm",
	}, func(prefix string) bool { return strings.HasPrefix(contentType, prefix) })
}

// measure sets the entry's size.
func (e *entry) measure() {
	n := entryOverhead + len(e.address.host) + len(e.address.path) + len(e.address.query) + len(e.variant) + len(e.reason.Text)
	for _, f := range slices.Concat(e.selecting, e.header) {
		n += lineOverhead + len(f.Name) + len(f.Value) + len(f.Spelling)
	}
	e.size = int64(n)
}
