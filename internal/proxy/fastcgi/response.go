package fastcgi

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/textproto"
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
	message.Reason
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

	if r.Reason, err = takeStatus(h); err != nil {
		return r, err
	}

	// The records say where the body ends, so it can do without a malformed length.
	if r.Length, err = h.Length(); err != nil {
		h.Del("Content-Length")
	}

	forbidsBody := method == "HEAD" || r.Status == 204 || r.Status == 304
	endedAfterHead := r.Length < 0 && c.end == io.EOF
	if forbidsBody || endedAfterHead {
		r.Length = 0
	}

	c.left = r.Length
	return r, nil
}

// CheckBody returns an error if the output has already ended without the body that its header announces.
func (c *Conn) CheckBody() error {
	if c.left == 0 {
		return nil
	}
	return cut(c.end)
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
		if !ok && message.IsStray(line) {
			continue
		}

		value = textproto.TrimString(value)
		if !ok || strings.ContainsAny(value, "\x00\r") { // other control bytes may stay: RFC 9110, Section 5.5
			return fmt.Errorf("bad header %.40q", line)
		}

		if len(*h) == maxLines {
			return fmt.Errorf("more than %d headers", maxLines)
		}

		*h = append(*h, message.Field{Name: name, Value: value, Spelling: spelling})
	}

	return nil
}

// takeStatus removes the Status header, and returns the response's status: RFC 3875, Section 6.3.3.
func takeStatus(h *message.Header) (message.Reason, error) {
	value := h.Get("Status")
	stated := h.Has("Status")
	h.Del("Status")

	switch {
	case !stated && h.Has("Location"):
		return message.Reason{Status: http.StatusFound}, nil
	case !stated:
		return message.Reason{Status: http.StatusOK}, nil
	}

	reason, ok := message.ParseStatus(value)
	if !ok || reason.Status < http.StatusOK {
		return message.Reason{}, fmt.Errorf("bad Status %.40q", value)
	}

	return reason, nil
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
