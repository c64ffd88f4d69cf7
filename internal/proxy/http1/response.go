package http1

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// The limits of a response's status line and headers.
const (
	maxHead  = 256 << 10
	maxLines = 4000
)

// A Response is what the head of a response says besides its headers.
type Response struct {
	message.Reason
	Length int64 // of the body that follows; -1 if unknown
}

// A FramingError means that a response has a valid status and header, but no clear end.
type FramingError struct{ error }

func (e FramingError) Unwrap() error { return e.error }

// ReadResponse reads the head of the next response, which may be an interim one, and adds its
// headers to the empty h. Their strings are in text. It returns a FramingError together with a
// response whose end is ambiguous (RFC 9112, Section 6.3).
func (c *Conn) ReadResponse(method string, h *message.Header, text *message.Text) (Response, error) {
	head := message.Head{In: c.in, Text: text, Bytes: maxHead, Lines: maxLines, Lenient: true}
	line, err := head.Line()
	reason, http11, ok := parseStatusLine(line)
	if err == nil && !ok {
		return Response{}, fmt.Errorf("bad status line %.40q", line)
	} else if err == nil {
		err = head.Fields(h)
	}
	if errors.Is(err, message.ErrTooLarge) {
		return Response{}, fmt.Errorf("headers longer than %d bytes or %d lines", maxHead, maxLines)
	} else if err != nil {
		return Response{}, err
	}

	status := reason.Status
	length, chunked, err := framing(h, http11)
	if err != nil {
		c.Body = message.BrokenBody(err)
		return Response{reason, -1}, FramingError{err}
	}

	c.keepAlive = keepAlive(*h, http11, c.key.idleTime())
	switch {
	case status < 200:
		c.keepAlive = 0
		length = 0
	case status == http.StatusNoContent && (length > 0 || chunked): // the server may send the body all the same
		c.keepAlive = 0
		length = 0
	case method == http.MethodHead || !message.HasBody(status):
		length = 0
	case chunked:
		c.Body = message.Body{In: c.in, Chunked: true, Lenient: true}
		return Response{reason, -1}, nil
	case length < 0:
		c.keepAlive = 0
	}

	c.Body = message.Body{In: c.in, Left: length}
	return Response{reason, length}, nil
}

// parseStatusLine reads a line such as "HTTP/1.1 200 OK". A later version counts as 1.1: some applications repeat
// the version by which their client has reached the proxy.
func parseStatusLine(line string) (reason message.Reason, http11, ok bool) {
	version, rest, _ := strings.Cut(line, " ")
	major, minor, known := http.ParseHTTPVersion(version)
	reason, ok = message.ParseStatus(strings.TrimLeft(rest, " "))

	return reason, major > 1 || minor > 0, ok && known && major > 0
}

// framing returns how a body ends. The length is -1 if h states none.
func framing(h *message.Header, http11 bool) (length int64, chunked bool, err error) {
	if message.IsWord(h.Join("Transfer-Encoding", ", "), "identity") { // RFC 2616 had this name for no encoding
		h.Del("Transfer-Encoding")
	}

	chunked, err = h.Chunked()
	switch {
	case !chunked && err == nil:
		length, err = h.Length()
		return length, false, err
	case h.Has("Content-Length"):
		err = errors.New("both Content-Length and Transfer-Encoding")
	case !http11:
		err = fmt.Errorf("%w %.40q", message.ErrEncoding, h.Get("Transfer-Encoding"))
	}

	return -1, true, err
}

// keepAlive returns how long a connection may stay idle after a response with these headers.
func keepAlive(h message.Header, http11 bool, longest time.Duration) time.Duration {
	if h.HasToken("Connection", "close") || !http11 && !h.HasToken("Connection", "keep-alive") {
		return 0
	}

	for parameter := range h.Tokens("Keep-Alive") {
		if text, ok := strings.CutPrefix(parameter, "timeout="); ok {
			if seconds, err := strconv.ParseUint(text, 10, 16); err == nil {
				return min(time.Duration(seconds)*time.Second*4/5, longest)
			}
		}
	}

	return longest
}
