package cache

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A fill receives the response of a fetch. It collects a storable body of known length before the
// client gets any of it, so a slow client delays no waiter. Any other response may be a stream, and
// goes on to the client at once.
type fill struct {
	*fetch
	client message.ResponseWriter

	status    int
	entry     *entry // nil if the response is not kept
	body      *body  // that is being filled
	length    int64  // of a body that is collected
	collects  bool   // the client has got nothing so far
	confirmed bool   // the response is a 304 for the stale entry
	reason    message.Reason
	trailer   message.Header
	dropped   bool // the response is a failure, and entry stands in
}

func (f *fill) Header() *message.Header { return f.client.Header() }

func (f *fill) SetTrailer(h message.Header) { f.trailer = h }

func (f *fill) SetReason(r message.Reason) {
	f.reason = r
	f.client.SetReason(r)
}

func (f *fill) WriteHeader(status int) {
	if f.status != 0 {
		return
	}

	f.status = status
	if f.givesWay(status) {
		f.standBack()
		return
	}

	f.confirmed = status == http.StatusNotModified && f.stale != nil
	if f.confirmed {
		f.collects = true
		f.Route.CacheStatus = "REVALIDATED"
		f.refresh()
		return
	}

	e := f.newEntry()
	e.status = status
	e.reason = message.Reason{Status: status, Text: strings.Clone(f.reason.Text)}
	e.header = f.Header().Clone()
	if status == http.StatusPartialContent && f.Request.Header.Has("Range") {
		f.usePart(e)
	}

	length, err := strconv.ParseInt(e.header.Get("Content-Length"), 10, 64)
	if err != nil || length < 0 || status == http.StatusNoContent {
		length = -1
	}

	f.body = &body{holders: 1}
	if !e.describe(f.Request, f.sent) || !f.cache.grow(f.body, max(length, 0), 0) {
		f.pass(status)
	} else {
		e.body = f.body
		f.entry = e
		f.length = length
		f.collects = length >= 0
	}

	if !f.collects {
		f.client.WriteHeader(status)
	}
}

// refresh updates the stale entry with the headers of a 304 (RFC 9111, Section 3.2). They may forbid storing it again.
func (f *fill) refresh() {
	e := f.newEntry()
	update := slices.Clone(*f.Header())
	e.status = f.stale.status
	e.reason = f.stale.reason
	e.header = slices.Clone(f.stale.header)
	e.body = f.stale.body

	for _, name := range []string{"Content-Length", "Content-Encoding", "Content-Range", "Content-Md5", "Etag"} { // the body stays as it is
		update.Del(name)
	}

	e.header.Del("Age")
	e.header.Del("Date")
	e.header.Update(update)
	e.header = e.header.Clone() // or each refresh would keep the text of an earlier one
	f.entry = e

	if e.describe(f.Request, f.sent) {
		f.store(e)
	} else {
		f.pass(e.status)
	}
}

func (f *fill) Write(p []byte) (int, error) {
	f.WriteHeader(http.StatusOK)
	if f.dropped {
		return len(p), nil
	}

	if f.collects {
		if f.confirmed || int64(len(f.body.data)+len(p)) > f.length {
			return 0, http.ErrContentLength
		}
		f.body.data = append(f.body.data, p...)
		return len(p), nil
	}

	if f.entry != nil {
		f.keep(p)
	}

	return f.client.Write(p)
}

// keep adds to a body of unknown length, and gives it up when it finds no room.
func (f *fill) keep(p []byte) {
	have := len(f.body.data)
	if have+len(p) <= cap(f.body.data) || f.cache.grow(f.body, int64(have+len(p)), int64(have/2)) {
		f.body.data = append(f.body.data, p...)
		return
	}

	f.cache.release(f.body)
	f.entry = nil
	f.body = nil
	f.pass(f.status)
}

func (f *fill) Flush() error {
	f.WriteHeader(http.StatusOK)
	if f.collects {
		return nil
	}
	return f.client.Flush()
}

// finish stores a complete response, and answers a client that has got nothing so far.
func (f *fill) finish() {
	f.WriteHeader(http.StatusOK)

	e := f.entry
	switch {
	case e == nil || f.confirmed || f.dropped:
	case f.collects && int64(len(f.body.data)) != f.length:
		panic(http.ErrAbortHandler)
	case f.trailer != nil:
		f.pass(f.status)
	default:
		if e.status != http.StatusNoContent {
			e.header.Set("Content-Length", strconv.Itoa(len(f.body.data)))
		}
		f.store(e)
	}

	if f.collects {
		f.Header().Reset()
		e.send(f.client, f.Request.Request)
	}
	if f.trailer != nil && !f.dropped {
		f.client.SetTrailer(f.trailer)
	}
}
