package message

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"time"
)

// IsConditional reports whether a request has a range or a condition.
func IsConditional(h Header) bool {
	for i := range h {
		switch h[i].Name {
		case "Range", "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since":
			return true
		}
	}

	return false
}

// ServeContent answers ranges and conditions, by http.ServeContent. It guesses no type. If w is an
// io.ReaderFrom, that gets the content.
func ServeContent(w ResponseWriter, r *Request, modified time.Time, content io.ReadSeeker) {
	header := w.Header().Map()
	if header["Content-Type"] == nil {
		header["Content-Type"] = nil
	}

	// A range in another unit is ignored (RFC 9110, Section 14.2).
	request := &http.Request{Method: r.Method, Header: r.Header.Map()}
	if !strings.HasPrefix(r.Header.Get("Range"), "bytes=") {
		request.Header.Del("Range")
	}

	http.ServeContent(&mapWriter{w, header}, request, "", modified, content)
}

// A mapWriter is a ResponseWriter for net/http.
type mapWriter struct {
	to     ResponseWriter
	header http.Header
}

func (w *mapWriter) Header() http.Header { return w.header }

// WriteHeader keeps the order and the spelling of the fields that have not changed.
func (w *mapWriter) WriteHeader(status int) {
	h := w.to.Header()
	before := h.Map()
	h.DeleteFunc(func(name string) bool { return !slices.Equal(before[name], w.header[name]) })

	added := HeaderOf(w.header)
	added.DeleteFunc(h.Has)
	*h = append(*h, added...)
	w.to.WriteHeader(status)
}

func (w *mapWriter) Write(p []byte) (int, error) { return w.to.Write(p) }

func (w *mapWriter) ReadFrom(r io.Reader) (int64, error) { return io.Copy(w.to, r) }
