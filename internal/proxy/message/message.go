// Package message has the proxy's requests and responses, and the syntax that HTTP/1 gives both (RFC 9112).
//
// A request's strings point into memory that the next request uses again. They are valid until its
// handler returns: clone what must last longer.
package message

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// A Version is HTTP's major version times ten, plus the minor one.
type Version uint8

// The versions. A later HTTP/1 counts as 1.1.
const (
	HTTP10 Version = 10
	HTTP11 Version = 11
	HTTP2  Version = 20
)

// A Request is a client's request, whichever protocol and front it came by.
type Request struct {
	Method string
	Target string // as it came: mostly a path and a query
	Host   string // of an absolute target, or else of the header
	Proto  string // such as HTTP/1.1
	Header Header

	Version       Version
	ContentLength int64                // -1 if unknown
	Body          RequestBody          // nil if ContentLength is 0
	TLS           *tls.ConnectionState // nil for plain text

	// Context ends when the client leaves. Its Done may have to start a goroutine, so call that
	// only before a long wait.
	Context context.Context
	Text    *Text // for more strings that last as long as the request
}

// A RequestBody may be read on another goroutine than the handler's, until that returns.
type RequestBody interface {
	io.Reader
	Trailer() Header // once Read has returned io.EOF
}

// A ResponseWriter takes a response. It adds only the headers that frame the body.
type ResponseWriter interface {
	io.Writer
	// Header must not change after the final status.
	Header() *Header
	// WriteHeader sends an interim response at once. A final one may wait for its body.
	WriteHeader(status int)
	// SetReason comes before WriteHeader.
	SetReason(Reason)
	Flush() error
	SetTrailer(Header)
}

// A Reason is the text that a server has sent after a status (RFC 9112, Section 4).
type Reason struct {
	Status int
	Text   string
}

// For returns the text to send after a status. The server's text fits only the server's status.
func (r Reason) For(status int) string {
	if r.Status != status || r.Text == "" || !IsValue(r.Text) {
		return http.StatusText(status)
	}
	return r.Text
}

// ParseStatus reads three digits and the text after them. It drops the substatus of IIS, as in "403.4 Forbidden".
func ParseStatus(text string) (Reason, bool) {
	reason := strings.TrimLeft(text, "0123456789.")
	code, _, _ := strings.Cut(text[:len(text)-len(reason)], ".")

	status, err := strconv.Atoi(code)
	return Reason{status, Trim(reason)}, err == nil && len(code) == 3 && status >= http.StatusContinue
}

// A Client is a front's end of one request. If it is an io.ReaderFrom, that lets the kernel copy a
// part of a body whose length the header states. Unless all before is flushed, that part must begin
// at once.
type Client interface {
	ResponseWriter
	// SetReadDeadline bounds the reads of the request's body, also one in progress.
	SetReadDeadline(time.Time)
	// SetWriteTimeout bounds each later write.
	SetWriteTimeout(time.Duration)
	// CloseAfter ends the connection gracefully, once its requests have their responses.
	CloseAfter()
}

// A Hijacker is a Client that can give up its connection, with the bytes that it has read beyond the request.
type Hijacker interface {
	Hijack() (conn net.Conn, early []byte, err error)
}

// A Handler answers the requests of one connection. To cut a response off, it panics with http.ErrAbortHandler.
type Handler interface {
	Serve(Client, *Request)
}

// HasBody reports whether a response with this status may have a body.
func HasBody(status int) bool {
	return status >= http.StatusOK && status != http.StatusNoContent && status != http.StatusNotModified
}

type stamp struct {
	second int64
	text   string
}

var lastStamp atomic.Pointer[stamp]

// Date returns the value of a Date header for now.
func Date() string {
	now := time.Now()
	s := lastStamp.Load()
	if s == nil || s.second != now.Unix() {
		s = &stamp{now.Unix(), now.UTC().Format(http.TimeFormat)}
		lastStamp.Store(s)
	}

	return s.text
}
