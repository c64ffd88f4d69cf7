package forward

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// appendHead writes the request anew, with one length, whatever the client's framing was.
func (x *exchange) appendHead(b []byte, chunked bool) []byte {
	r := x.attempt.r
	host := x.host
	if host == "" {
		host = x.serverHost()
	}

	b = append(b, r.Method...)
	b = append(b, ' ')
	b = append(b, x.target...)
	b = append(b, " HTTP/1.1\r\n"...)

	b = appendField(b, "Host", host)
	for i := range x.fields {
		b = appendField(b, spelled(&x.fields[i]), x.fields[i].Value)
	}

	length := r.ContentLength
	if length < 0 {
		length = x.in.size
	}

	switch {
	case chunked:
		b = appendField(b, "Transfer-Encoding", "chunked")
		for _, name := range x.trailerNames() {
			b = appendField(b, "Trailer", name)
		}
	case length > 0 || r.Header.Has("Content-Length") || expectsBody(r.Method):
		b = append(b, "Content-Length: "...)
		b = strconv.AppendInt(b, length, 10)
		b = append(b, "\r\n"...)
	}

	if x.upgrade != "" {
		b = appendField(b, "Connection", "Upgrade")
		b = appendField(b, "Upgrade", x.upgrade)
	} else if x.attempt.pool.Reuse.Off {
		b = appendField(b, "Connection", "close")
	}

	return append(b, "\r\n"...)
}

// expectsBody reports whether a method usually has a body, so that even an empty body gets a length.
func expectsBody(method string) bool {
	return method == http.MethodPost || method == http.MethodPut || method == http.MethodPatch
}

// spelled returns a header's name for an HTTP/1.1 server. HTTP/2 and net/http lose the client's
// spelling. Some names are then spelled as in their standard, because small servers compare them exactly.
func spelled(f *message.Field) string {
	if f.Spelling != "" {
		return f.Spelling
	}

	switch f.Name {
	case "Sec-Websocket-Key":
		return "Sec-WebSocket-Key"
	case "Sec-Websocket-Version":
		return "Sec-WebSocket-Version"
	case "Sec-Websocket-Protocol":
		return "Sec-WebSocket-Protocol"
	case "Sec-Websocket-Extensions":
		return "Sec-WebSocket-Extensions"
	case "Soapaction":
		return "SOAPAction"
	case "Content-Md5":
		return "Content-MD5"
	}

	return f.Name
}

func appendField(b []byte, name, value string) []byte {
	b = append(b, name...)
	b = append(b, ": "...)
	b = append(b, value...)
	return append(b, "\r\n"...)
}

// appendBody appends a part of the request's body.
func (x *exchange) appendBody(b, part []byte, chunked, last bool) []byte {
	if !chunked {
		return append(b, part...)
	}

	// An empty chunk would end the body.
	if len(part) > 0 {
		b = strconv.AppendInt(b, int64(len(part)), 16)
		b = append(b, "\r\n"...)
		b = append(b, part...)
		b = append(b, "\r\n"...)
	}

	if !last {
		return b
	}

	b = append(b, "0\r\n"...)
	for _, f := range x.trailers() {
		b = appendField(b, f.Spelled(), f.Value)
	}

	return append(b, "\r\n"...)
}

// sendsTrailers reports whether the server gets the request's trailers. A buffered request gets a
// Content-Length, which rules out trailers.
func (x *exchange) sendsTrailers() bool {
	return x.hasTrailers() && x.in.spooled == nil && !x.in.buffered()
}

// hasTrailers reports whether the client has announced or sent trailers.
func (x *exchange) hasTrailers() bool {
	r := x.Request
	// Only HTTP/2 can have trailers beside a length.
	if r.Body == nil || r.ContentLength >= 0 && r.Version != message.HTTP2 {
		return false
	}
	if r.Header.Has("Trailer") {
		return true
	}

	return x.in.ended && len(r.Body.Trailer()) > 0
}

// trailers returns the client's trailers that may go on, once the body has ended.
func (x *exchange) trailers() message.Header {
	h := slices.Clone(x.Request.Body.Trailer())
	h.DeleteFunc(x.dropsTrailer)
	return h
}

func (x *exchange) dropsTrailer(name string) bool {
	return !x.passes(name) || !httpguts.ValidTrailerHeader(name)
}

// trailerNames returns the trailers that will go on, as far as they are known. The names outlive the request.
func (x *exchange) trailerNames() (names []string) {
	for name := range x.Request.Header.Tokens("Trailer") {
		names = append(names, http.CanonicalHeaderKey(strings.Clone(name)))
	}

	if x.in.ended {
		for _, f := range x.Request.Body.Trailer() {
			names = append(names, f.Name)
		}
	}

	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), x.dropsTrailer)
}
