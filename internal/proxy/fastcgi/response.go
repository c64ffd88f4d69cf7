package fastcgi

import (
	"errors"
	"fmt"
	"io"
	"net/textproto"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// The limits of a response's headers.
const (
	maxHead  = 64 << 10
	maxLines = 4000
)

// A Response is what the head of a response says besides its headers.
type Response struct {
	Status int
	Length int64 // of the body that follows; -1 if unknown
}

// ReadResponse reads the head of the response, and adds its headers to the empty h.
func (c *Conn) ReadResponse(method string, h *message.Header, text *message.Text) (r Response, err error) {
	head, err := c.readHead(text)
	if err != nil {
		return r, err
	}

	if err := parseFields(head, h, text); err != nil {
		return r, err
	}

	if r.Status, err = takeStatus(h); err != nil {
		return r, err
	}

	if r.Length, err = h.Length(); err != nil {
		return r, err
	}

	forbidsBody := method == "HEAD" || r.Status == 204 || r.Status == 304
	endedAfterHead := r.Length < 0 && c.end == io.EOF
	if forbidsBody || endedAfterHead {
		r.Length = 0
	}

	c.left = r.Length
	if r.Length != 0 && c.end != nil { // nothing has left yet, so the client can get an error
		return r, cut(c.end)
	}

	return r, nil
}

// readHead reads lines up to and including an empty one.
func (c *Conn) readHead(text *message.Text) (string, error) {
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

		c.stdout--
		if b == '\n' && lineEmpty {
			c.advance(false)
			return text.Copy(head), nil
		}

		head = append(head, b)
		lineEmpty = b == '\n' || b == '\r' && lineEmpty
	}

	return "", fmt.Errorf("headers longer than %d bytes", maxHead)
}

func parseFields(head string, h *message.Header, text *message.Text) error {
	for line := range strings.Lines(head) {
		spelling, value, ok := strings.Cut(line, ":")
		if !ok { // PHP lets a script send such a line, and nginx takes it
			continue
		}

		name, ok := text.Canonical(spelling)
		value = textproto.TrimString(value)
		if !ok || strings.ContainsAny(value, "\x00\r") { // other control bytes may stay: RFC 9110, Section 5.5
			return fmt.Errorf("bad header %.40q", line)
		}

		if len(*h) == maxLines {
			return fmt.Errorf("more than %d headers", maxLines)
		}

		h.Add(name, value)
	}

	return nil
}

// takeStatus removes the Status header, and returns the response's status: RFC 3875, Section 6.3.3.
func takeStatus(h *message.Header) (int, error) {
	value := h.Get("Status")
	stated := h.Has("Status")
	h.Del("Status")

	switch {
	case !stated && h.Has("Location"):
		return 302, nil
	case !stated:
		return 200, nil
	}

	code, _, _ := strings.Cut(value, " ")
	status, err := strconv.Atoi(code)
	if err != nil || len(code) != 3 || status < 200 {
		return 0, fmt.Errorf("bad Status %.40q", value)
	}

	return status, nil
}

// Read reads the body. It ends at the stated length, and fails with io.ErrUnexpectedEOF if the output ends before that.
func (c *Conn) Read(p []byte) (int, error) {
	if c.left < 0 {
		n := c.readOutput(p)
		return n, c.end
	}

	n := c.readOutput(p[:min(int64(len(p)), c.left)])
	c.left -= int64(n)
	if c.left == 0 {
		return n, io.EOF
	}

	return n, cut(c.end)
}

// Buffered returns how many bytes Read is known to return without waiting.
func (c *Conn) Buffered() int { return min(c.stdout, c.in.Buffered()) }
