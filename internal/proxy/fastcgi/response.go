package fastcgi

import (
	"errors"
	"fmt"
	"io"
	"net/textproto"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// maxHead limits a response's headers.
const maxHead = 64 << 10

// A Response is what the head of a response says besides its headers.
type Response struct {
	Status int
	Length int64 // of the body that follows; -1 if unknown
}

// ReadResponse reads the head of the response, and adds its headers to the empty map h.
func (c *Conn) ReadResponse(method string, h map[string][]string) (r Response, err error) {
	head, err := c.readHead()
	if err != nil {
		return r, err
	}
	if err := parseFields(head, h); err != nil {
		return r, err
	}
	if r.Status, err = takeStatus(h); err != nil {
		return r, err
	}
	if r.Length, err = statedLength(h); err != nil {
		return r, err
	}
	if method == "HEAD" || r.Status == 204 || r.Status == 304 || r.Length < 0 && c.end == io.EOF {
		r.Length = 0
	}
	c.left = r.Length
	if r.Length != 0 && c.end != nil { // nothing has left yet, so the client can get an error
		return r, cut(c.end)
	}
	return r, nil
}

// readHead reads lines up to and including an empty one.
func (c *Conn) readHead() (string, error) {
	head := make([]byte, 0, 512)
	for lineEmpty := true; len(head) < maxHead; {
		if !c.advance(true) {
			if c.end == io.EOF {
				return "", errors.New("the script's output ends within its headers")
			}
			return "", c.end
		}
		b, err := c.in.ReadByte()
		if err != nil {
			return "", cut(err)
		}
		if c.stdout--; b == '\n' && lineEmpty {
			c.advance(false)
			return string(head), nil
		}
		head, lineEmpty = append(head, b), b == '\n' || b == '\r' && lineEmpty
	}
	return "", fmt.Errorf("headers longer than %d bytes", maxHead)
}

func parseFields(head string, h map[string][]string) error {
	for line := range strings.Lines(head) {
		name, value, ok := strings.Cut(line, ":")
		if !ok { // PHP lets a script send such a line, and nginx takes it
			continue
		}
		if value = textproto.TrimString(value); !httpguts.ValidHeaderFieldName(name) || strings.ContainsAny(value, "\x00\r") { // other control bytes may stay: RFC 9110, Section 5.5
			return fmt.Errorf("bad header %.40q", line)
		}
		name = textproto.CanonicalMIMEHeaderKey(name)
		h[name] = append(h[name], value)
	}
	return nil
}

// takeStatus removes the Status header, and returns the response's status: RFC 3875, Section 6.3.3.
func takeStatus(h map[string][]string) (int, error) {
	values := h["Status"]
	delete(h, "Status")
	switch {
	case values == nil && h["Location"] != nil:
		return 302, nil
	case values == nil:
		return 200, nil
	}
	code, _, _ := strings.Cut(values[0], " ")
	status, err := strconv.Atoi(code)
	if err != nil || len(code) != 3 || status < 200 {
		return 0, fmt.Errorf("bad Status %.40q", values[0])
	}
	return status, nil
}

func statedLength(h map[string][]string) (int64, error) {
	values := slices.Compact(h["Content-Length"])
	if values == nil {
		return -1, nil
	}
	n, err := strconv.ParseUint(values[0], 10, 63)
	if err != nil || len(values) > 1 {
		return 0, fmt.Errorf("bad Content-Length %.40q", strings.Join(values, ", "))
	}
	h["Content-Length"] = values
	return int64(n), nil
}

// Read reads the body. It ends at the stated length, and fails with io.ErrUnexpectedEOF if the output ends before that.
func (c *Conn) Read(p []byte) (int, error) {
	if c.left < 0 {
		n := c.readOutput(p)
		return n, c.end
	}
	n := c.readOutput(p[:min(int64(len(p)), c.left)])
	if c.left -= int64(n); c.left == 0 {
		return n, io.EOF
	}
	return n, cut(c.end)
}

// Buffered returns how many bytes Read is known to return without waiting.
func (c *Conn) Buffered() int { return min(c.stdout, c.in.Buffered()) }
