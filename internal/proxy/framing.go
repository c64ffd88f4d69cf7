package proxy

import (
	"net/http"
	"time"
)

// mayHaveTwoFramings reports whether a request may have come with both Content-Length and Transfer-Encoding. A proxy in
// front may then disagree about where it ends, so it must be its connection's last (RFC 9112, Section 6.1). net/http
// leaves no trace of the header that it ignores: the length in HTTP/1.1, and the encoding in HTTP/1.0.
func mayHaveTwoFramings(r *http.Request) bool {
	if r.ProtoAtLeast(1, 1) {
		return len(r.TransferEncoding) > 0
	}
	return r.Header["Content-Length"] != nil || r.Method != http.MethodGet && r.Method != http.MethodHead
}

// answerOptions answers "OPTIONS *". net/http's own answer would keep the connection open whatever the framing.
func answerOptions(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength != 0 { // net/http would wait for the body without a timeout
		w.Header().Set("Connection", "close")
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(time.Second))
	}
	w.Header().Set("Content-Length", "0")
}
