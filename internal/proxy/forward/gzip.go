package forward

import (
	"net/http"
	"strconv"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

const minGzip = 256 // bytes; a shorter body gains nothing

// compressors bounds the responses that are compressed at once. Each holds about 1 MB for as long as its client takes,
// so further responses go out uncompressed.
var compressors = make(chan struct{}, 64)

var gzipWriters = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, 3) // the level is valid
	return w
}}

// startGzip compresses the response if it is text and the client accepts gzip.
func (w *responseWriter) startGzip(status int, h *message.Header) {
	if !compressible(status, h) {
		return
	}

	// Caches need Vary even if this client gets the response uncompressed.
	if !h.HasToken("Vary", "Accept-Encoding") {
		h.Add("Vary", "Accept-Encoding")
	}

	if r := w.x.Request; r.Method == http.MethodHead || !acceptsGzip(r.Header) {
		return
	}

	select {
	case compressors <- struct{}{}:
	default:
		return
	}

	h.Del("Content-Length")
	h.Del("Accept-Ranges")
	h.Set("Content-Encoding", "gzip")

	// The compressed bytes differ, so a strong tag becomes weak (RFC 9110, Section 8.8.1).
	if tag := h.Get("Etag"); strings.HasPrefix(tag, `"`) {
		h.Set("Etag", "W/"+tag)
	}

	w.gzip = gzipWriters.Get().(*gzip.Writer)
	w.gzip.Reset(toClient{w})
}

func (w *responseWriter) endGzip() {
	if w.gzip != nil {
		_ = w.gzip.Close() // the error is in w.err
	}
}

func (w *responseWriter) releaseGzip() {
	if w.gzip != nil {
		gzipWriters.Put(w.gzip)
		<-compressors
	}
}

// compressible reports whether a response may be compressed, and is worth compressing.
func compressible(status int, h *message.Header) bool {
	switch {
	case !message.HasBody(status), status == http.StatusPartialContent:
		return false
	case !isText(h.Get("Content-Type")):
		return false
	case h.Has("Content-Encoding"), h.HasToken("Cache-Control", "no-transform"):
		return false
	}

	length, err := strconv.Atoi(h.Get("Content-Length"))
	tooShort := err == nil && length < minGzip
	return !tooShort
}

// isText reports whether a media type is worth compressing. Event streams are not: they would hold
// a compressor for hours.
func isText(contentType string) bool {
	media, _, _ := strings.Cut(contentType, ";")
	media = strings.ToLower(strings.TrimSpace(media))

	switch media {
	case "text/event-stream":
		return false
	case "application/json", "application/javascript", "application/x-javascript", "application/xml", "application/wasm":
		return true
	}

	return strings.HasPrefix(media, "text/") || strings.HasSuffix(media, "+xml") || strings.HasSuffix(media, "+json")
}

// acceptsGzip reads Accept-Encoding (RFC 9110, Section 12.5.3).
func acceptsGzip(h message.Header) bool {
	for element := range h.Tokens("Accept-Encoding") {
		coding, parameter, _ := strings.Cut(element, ";")
		if strings.EqualFold(strings.TrimSpace(coding), "gzip") {
			// A weight of zero, such as q=0.0, refuses the coding.
			_, weight, weighted := strings.Cut(parameter, "=")
			return !weighted || strings.Trim(weight, "0. ") != ""
		}
	}

	return false
}
