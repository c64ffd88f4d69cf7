package http1

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/textproto"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
)

// maxHead limits a response's status line and headers, and its trailers.
const maxHead = 256 << 10

// A Response is what the head of a response says besides its headers.
type Response struct {
	Status int
	Length int64 // of the body that follows; -1 if unknown
	// Spellings has the headers whose names did not come in canonical form. It is valid until the body is read.
	Spellings []Spelling
}

// A Spelling is a header's name as an http.Header has it, and as the server has first sent it.
type Spelling struct{ Canonical, Sent string }

// ReadResponse reads the head of the next response, which may be an interim one, and adds its headers to the empty
// map h. It refuses a response whose end is ambiguous (RFC 9112, Section 6.3).
func (c *Conn) ReadResponse(method string, h http.Header) (Response, error) {
	head, err := c.readHead()
	if err != nil {
		return Response{}, err
	}
	line, fields := cutLine(head)
	status, ok := parseStatus(line)
	if !ok {
		return Response{}, fmt.Errorf("bad status line %.40q", line)
	}
	if err := c.parseFields(fields, h); err != nil {
		return Response{}, err
	}
	http11 := line[7] == '1'
	length, chunked, err := framing(h, http11)
	if err != nil {
		return Response{}, err
	}
	c.keepAlive = keepAlive(h, http11, c.key.idleTime())
	switch {
	case status < 200:
		c.keepAlive, length = 0, 0
	case status == http.StatusNoContent && (length > 0 || chunked): // the server may send the body all the same
		c.keepAlive, length = 0, 0
	case method == http.MethodHead || status == http.StatusNoContent || status == http.StatusNotModified:
		length = 0
	case chunked:
		c.body = body{chunked: true}
		return Response{status, -1, c.spellings}, nil
	case length < 0:
		c.keepAlive = 0
	}
	c.body = body{left: length, done: length == 0}
	return Response{status, length, c.spellings}, nil
}

// readHead reads lines up to and including an empty one.
func (c *Conn) readHead() (string, error) {
	head := c.head[:0]
	for start := 0; ; {
		part, err := c.in.ReadSlice('\n')
		if head = append(head, part...); len(head) > maxHead {
			return "", fmt.Errorf("headers longer than %d bytes", maxHead)
		}
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			continue
		case errors.Is(err, io.EOF):
			return "", io.ErrUnexpectedEOF
		case err != nil:
			return "", err
		}
		if line := head[start:]; len(line) == 1 || len(line) == 2 && line[0] == '\r' {
			if cap(head) <= bufferSize {
				c.head = head
			}
			return string(head), nil
		}
		start = len(head)
	}
}

func cutLine(text string) (line, rest string) {
	line, rest, _ = strings.Cut(text, "\n")
	return strings.TrimSuffix(line, "\r"), rest
}

func parseStatus(line string) (int, bool) {
	if !strings.HasPrefix(line, "HTTP/1.1 ") && !strings.HasPrefix(line, "HTTP/1.0 ") {
		return 0, false
	}
	code, _, _ := strings.Cut(strings.TrimLeft(line[len("HTTP/1.1 "):], " "), " ")
	status, err := strconv.Atoi(code)
	return status, err == nil && len(code) == 3 && status >= 100
}

// parseFields adds header lines to h. Names and values point into text, and all values share one array.
func (c *Conn) parseFields(text string, h http.Header) error {
	c.spellings = c.spellings[:0]
	values := make([]string, 0, strings.Count(text, "\n"))
	for previous := ""; ; {
		var line string
		if line, text = cutLine(text); line == "" {
			return nil
		}
		if strings.IndexByte(line, 0) >= 0 || strings.IndexByte(line, '\r') >= 0 { // other control bytes may stay: RFC 9110, Section 5.5
			return fmt.Errorf("bad header %.40q", line)
		}
		if previous != "" && (line[0] == ' ' || line[0] == '\t') { // a folded line: RFC 9112, Section 5.2
			last := &h[previous][len(h[previous])-1]
			*last = textproto.TrimString(*last + " " + textproto.TrimString(line))
			continue
		}
		sent, value, ok := strings.Cut(line, ":")
		if !ok || !httpguts.ValidHeaderFieldName(sent) {
			return fmt.Errorf("bad header %.40q", line)
		}
		name, value := textproto.CanonicalMIMEHeaderKey(sent), textproto.TrimString(value)
		if earlier, ok := h[name]; ok {
			h[name] = append(earlier, value)
		} else {
			n := len(values)
			values = append(values, value)
			h[name] = values[n : n+1 : n+1]
			if name != sent {
				c.spellings = append(c.spellings, Spelling{name, sent})
			}
		}
		previous = name
	}
}

// framing returns how a body ends. The length is -1 if h states none.
func framing(h http.Header, http11 bool) (length int64, chunked bool, err error) {
	lengths := h["Content-Length"]
	if codings, ok := h["Transfer-Encoding"]; ok {
		if lengths != nil {
			return 0, false, errors.New("both Content-Length and Transfer-Encoding")
		}
		if !http11 || len(codings) != 1 || len(codings[0]) != len("chunked") || !strings.EqualFold(codings[0], "chunked") {
			return 0, false, fmt.Errorf("bad Transfer-Encoding %.40q", strings.Join(codings, ", "))
		}
		return -1, true, nil
	}
	if lengths == nil {
		return -1, false, nil
	}
	n, err := strconv.ParseUint(lengths[0], 10, 63)
	for _, other := range lengths[1:] {
		if other != lengths[0] {
			err = strconv.ErrSyntax
		}
		h["Content-Length"] = lengths[:1]
	}
	if err != nil {
		return 0, false, fmt.Errorf("bad Content-Length %.40q", strings.Join(lengths, ", "))
	}
	return int64(n), false, nil
}

// keepAlive returns how long a connection may stay idle after a response with these headers.
func keepAlive(h http.Header, http11 bool, longest time.Duration) time.Duration {
	connection := h["Connection"]
	if httpguts.HeaderValuesContainsToken(connection, "close") ||
		!http11 && !httpguts.HeaderValuesContainsToken(connection, "keep-alive") {
		return 0
	}
	for _, value := range h["Keep-Alive"] {
		for parameter := range strings.SplitSeq(value, ",") {
			if text, ok := strings.CutPrefix(textproto.TrimString(parameter), "timeout="); ok {
				if seconds, err := strconv.ParseUint(text, 10, 16); err == nil {
					return min(time.Duration(seconds)*time.Second*4/5, longest)
				}
			}
		}
	}
	return longest
}
