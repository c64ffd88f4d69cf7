package forward

import (
	"cmp"
	"io"
	"net/http"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// maxPerWrite is how many bytes a client must take within one write timeout.
const maxPerWrite = 128 << 10

// bodyHeaders describe a server's body, and are wrong for an error page that replaces the body.
var bodyHeaders = []string{
	"Content-Encoding", "Content-Range", "Content-Disposition", "Etag", "Last-Modified", "Trailer",
}

// A responseWriter sends every response to the client, whether it comes from a server, the cache or
// the proxy. It applies the rule's error pages, header edits, gzip and timeout.
type responseWriter struct {
	x      *exchange
	client message.Client

	own      bool   // the response is the proxy's, not a server's
	cookie   string // Set-Cookie for persistence
	replaced bool   // an error page was sent, and the body is dropped
	diverted bool   // nothing was sent: the response is dropped, and the request is rerouted
	reason   message.Reason
	gzip     *gzip.Writer
	hijacked bool
	cut      bool  // the server's response broke off
	err      error // of the first write that failed
}

func (w *responseWriter) Header() *message.Header { return w.client.Header() }

func (w *responseWriter) SetReason(r message.Reason) { w.reason = r }

func (w *responseWriter) SetTrailer(h message.Header) {
	if !w.replaced {
		w.endGzip()
		w.client.SetTrailer(h)
	}
}

// WriteHeader begins the final response, unless a detour replaces it. It ignores interim statuses and further calls.
func (w *responseWriter) WriteHeader(status int) {
	x := w.x
	h := w.Header()

	if x.Status != 0 || status < http.StatusOK {
		return
	}

	x.Status = status
	w.diverted = x.divert(status)
	if w.diverted {
		w.replaced = true
		return
	}

	// An error page may have changed the status.
	status = x.Status

	var replacement page
	if !w.own {
		replacement, w.replaced = x.errorPage(status, true)
		if w.replaced {
			for _, name := range bodyHeaders {
				h.Del(name)
			}
			replacement.setHeaders(h)
		}
	}

	if !h.Has("Date") {
		h.Add("Date", message.Date())
	}

	w.edit(h, status)
	if x.actions != nil && isOn(x.actions.Compress) && !w.replaced {
		w.startGzip(status, h)
	}

	if !w.own && !w.replaced {
		w.client.SetReason(w.reason)
	}

	// HTTP/2 would refuse the other requests that the client has already sent.
	if keep := x.transfer().ClientKeepAlive; keep != nil && !*keep && x.Request.Version != message.HTTP2 {
		w.client.CloseAfter()
	}

	w.client.SetWriteTimeout(x.clientWrite())
	w.client.WriteHeader(status)

	if w.replaced {
		_, _ = toClient{w}.Write([]byte(replacement.body))
	}
}

// restart forgets a response that was not sent, so that a detour can begin its own response.
func (w *responseWriter) restart() {
	w.Header().Reset()
	w.x.Status = 0
	w.reason = message.Reason{}
	w.own = false
	w.replaced = false
	w.diverted = false
}

// edit applies the rule to a response's headers, and lets the cache drop what the response makes stale.
func (w *responseWriter) edit(h *message.Header, status int) {
	if w.x.actions == nil {
		return
	}

	if !w.own {
		w.x.rewriteLocation(h)

		// Another rule may have cached the page, even if this rule has no cache.
		w.x.handler.cache.Invalidate(&w.x.request, w.x.Path, w.x.Status, *h)
	}

	w.x.editResponse(h, status)
	if w.cookie != "" {
		h.Add("Set-Cookie", w.cookie)
	}
}

// interim passes on a 1xx response, whose headers are in Header.
func (w *responseWriter) interim(status int) {
	// The front sends "100 Continue" itself, and HTTP/1.0 has no interim responses.
	if status == http.StatusContinue || w.x.Request.Version == message.HTTP10 {
		return
	}

	dropHopByHop(w.Header())
	w.client.SetWriteTimeout(w.x.clientWrite())
	w.client.WriteHeader(status)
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
		var n int
		if n, w.err = w.x.pace(); w.err != nil {
			break
		}

		n, w.err = w.client.Write(p[:min(len(p), n)])
		w.x.BytesOut += int64(n)
		written += n
		p = p[n:]
	}

	return written, w.err
}

// Flush sends all that was written.
func (w *responseWriter) Flush() error {
	w.WriteHeader(http.StatusOK)
	if w.diverted {
		return nil
	}

	if w.gzip != nil {
		_ = w.gzip.Flush() // the error is in w.err
	}

	w.err = cmp.Or(w.err, w.client.Flush())
	return w.err
}

// canSplice reports whether the body goes unchanged to a plain TCP connection.
func (w *responseWriter) canSplice() bool {
	_, ok := w.client.(io.ReaderFrom)
	return ok && w.x.Request.TLS == nil && w.gzip == nil && !w.replaced && w.x.accel.rate == 0
}

// toSocket is an http1.Sink.
type toSocket struct{ *responseWriter }

func (w toSocket) SetWriteTimeout(d time.Duration) { w.client.SetWriteTimeout(d) }

func (w toSocket) ReadFrom(r io.Reader) (int64, error) {
	n, err := w.client.(io.ReaderFrom).ReadFrom(r)
	w.x.BytesOut += n
	return n, err
}

// finish ends a complete response. The front sends what is still buffered after the handler has returned.
func (w *responseWriter) finish() {
	if !w.hijacked {
		w.WriteHeader(http.StatusOK)
		w.endGzip()
	}
}
