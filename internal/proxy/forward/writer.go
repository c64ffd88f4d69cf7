package forward

import (
	"io"
	"net/http"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/drover-lvs/drover/internal/proxy/http1"
)

// A responseWriter is the way of every response to the client, whether it comes from a server, the cache or the proxy.
// It applies the rule's error pages, header edits and gzip, and renews the timeout with each write.
type responseWriter struct {
	x      *exchange
	client http.ResponseWriter

	last      bool             // the listener has asked for "Connection: close"
	own       bool             // the response is the proxy's, not a server's
	cookie    string           // Set-Cookie for persistence
	replaced  bool             // an error page was sent, and the body is dropped
	diverted  bool             // nothing was sent: the response is dropped, and the request is rerouted
	spellings []http1.Spelling // of the server's headers, while relay writes them
	gzip      *gzip.Writer
	armed     bool // a write deadline is set
	hijacked  bool
	cut       bool  // the server's response broke off
	err       error // of the first write that failed
}

func (w *responseWriter) Header() http.Header { return w.client.Header() }

func (w *responseWriter) WriteHeader(status int) {
	x, h := w.x, w.Header()
	if x.Status != 0 || status < 200 {
		return
	}
	x.Status = status
	if w.diverted = x.divert(status); w.diverted {
		w.replaced = true
		return
	}
	status = x.Status // an error page may have another
	var replacement page
	if !w.own {
		if replacement, w.replaced = x.errorPage(status, true); w.replaced {
			for _, name := range []string{"Content-Encoding", "Content-Range", "Content-Disposition", "Etag", "Last-Modified", "Trailer"} {
				delete(h, name)
			}
			replacement.describe(h)
		}
	}
	w.edit(h, status)
	if w.last {
		h.Set("Connection", "close")
	}
	if _, ok := h["Content-Type"]; !ok {
		h["Content-Type"] = nil // or net/http would guess one
	}
	if x.actions != nil && x.actions.Compress != nil && *x.actions.Compress && !w.replaced {
		w.startGzip(status, h)
	}
	if x.Request.ContentLength != 0 {
		x.in.abandon()
	}
	x.respell(h, w.spellings, rename)
	w.client.WriteHeader(status) // copies h
	x.respell(h, w.spellings, renameBack)
	if w.replaced {
		_, _ = toClient{w}.Write([]byte(replacement.body))
	}
}

func (w *responseWriter) edit(h http.Header, status int) {
	if w.x.actions == nil {
		return
	}
	if !w.own {
		w.x.rewriteLocation(h)
		w.x.handler.cache.Invalidate(&w.x.request, w.x.Path, w.x.Status, h) // also where this rule has no cache
	}
	w.x.editResponse(h, status)
	if w.cookie != "" {
		addHeader(h, "Set-Cookie", w.cookie)
	}
}

// interim passes on a 1xx response, whose headers are in Header.
func (w *responseWriter) interim(status int) {
	if status != http.StatusContinue && w.x.Request.ProtoAtLeast(1, 1) {
		dropHopByHop(w.Header())
		w.arm()
		w.client.WriteHeader(status)
		w.disarm()
	}
}

func (w *responseWriter) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	switch {
	case w.replaced || w.x.Request.Method == http.MethodHead:
		return len(p), nil
	case w.gzip != nil:
		return w.gzip.Write(p)
	}
	return toClient{w}.Write(p)
}

// toClient writes the bytes of a body as the client gets them.
type toClient struct{ *responseWriter }

func (w toClient) Write(p []byte) (written int, err error) {
	for len(p) > 0 && w.err == nil {
		w.arm()
		var n int
		n, w.err = w.client.Write(p[:min(len(p), 4*copySize)])
		written, p = written+n, p[n:]
	}
	w.x.BytesOut += int64(written)
	return written, w.err
}

// Flush sends all that was written.
func (w *responseWriter) Flush() {
	if w.WriteHeader(http.StatusOK); w.diverted {
		return
	}
	if w.gzip != nil {
		_ = w.gzip.Flush() // the error is in w.err
	}
	if !w.armed || w.x.Request.ProtoMajor == 1 {
		w.arm()
	}
	if err := http.NewResponseController(w.client).Flush(); w.err == nil {
		w.err = err
	}
	w.disarm()
}

func (w *responseWriter) arm() {
	w.armed = true
	_ = w.SetWriteDeadline(time.Now().Add(w.x.clientWrite()))
}

// disarm comes before a wait for the server. The deadline of an HTTP/2 stream would reset it even while nothing is to be sent.
func (w *responseWriter) disarm() {
	if w.armed = false; w.x.Request.ProtoMajor == 2 {
		_ = w.SetWriteDeadline(time.Time{})
	}
}

func (w *responseWriter) SetWriteDeadline(t time.Time) error {
	return http.NewResponseController(w.client).SetWriteDeadline(t)
}

// canSplice reports whether the body goes unchanged to a plain TCP connection.
func (w *responseWriter) canSplice() bool {
	_, ok := w.client.(io.ReaderFrom)
	return ok && w.x.Request.TLS == nil && w.gzip == nil && !w.replaced
}

// toSocket is an http1.Sink.
type toSocket struct{ *responseWriter }

func (w toSocket) ReadFrom(r io.Reader) (int64, error) {
	n, err := w.client.(io.ReaderFrom).ReadFrom(r)
	w.x.BytesOut += n
	return n, err
}

// finish ends a complete response. net/http sends what is still buffered after the handler has returned.
func (w *responseWriter) finish() {
	if w.hijacked {
		return
	}
	w.WriteHeader(http.StatusOK)
	w.endGzip()
	if !w.armed {
		w.arm()
	}
	if in := &w.x.in; in.unread {
		in.setDeadline(time.Now().Add(linger))
		w.x.peer.linger()
	}
}
