package fastcgi

import (
	"encoding/binary"
	"fmt"
	"io"
)

// maxStderr bytes of a request's error stream are kept.
const maxStderr = 2 << 10

// advance reads records until there is output, and reports whether there is. Unless it may wait, it
// reads only what has arrived.
func (c *Conn) advance(wait bool) bool {
	for c.stdout == 0 && c.end == nil && (wait || c.recordArrived()) {
		c.end = c.nextRecord()
	}
	return c.stdout > 0 && c.end == nil && (wait || c.in.Buffered() > 0)
}

// recordArrived reports whether nextRecord would return without waiting.
func (c *Conn) recordArrived() bool {
	b, _ := c.in.Peek(c.in.Buffered())
	if len(b) < c.padding+headerSize {
		return false
	}
	b = b[c.padding:]
	return b[1] == typeStdout || len(b) >= headerSize+int(binary.BigEndian.Uint16(b[4:]))
}

// nextRecord reads a record, or of output only its header. It returns io.EOF for the end of a complete request.
func (c *Conn) nextRecord() error {
	h := &c.header
	if _, err := c.in.Discard(c.padding); err != nil {
		return cut(err)
	}

	if _, err := io.ReadFull(c.in, h[:]); err != nil {
		return cut(err)
	}

	length := int(binary.BigEndian.Uint16(h[4:]))
	c.padding = int(h[6])

	switch kind := h[1]; {
	case h[0] != version || binary.BigEndian.Uint16(h[2:]) != requestID:
	case kind == typeStdout:
		c.stdout = length
		return nil
	case kind == typeStderr:
		kept, err := c.in.Peek(min(length, maxStderr-len(c.stderr)))
		c.stderr = append(c.stderr, kept...)
		if err == nil {
			_, err = c.in.Discard(length)
		}
		return cut(err)
	case kind == typeEndRequest && length == 8:
		if _, err := io.ReadFull(c.in, h[:]); err != nil {
			return cut(err)
		} else if h[4] != 0 {
			return fmt.Errorf("the server has refused the request with FastCGI's status %d", h[4])
		}
		return io.EOF
	}

	return fmt.Errorf("expected a FastCGI record, got %q", string(h[:]))
}

// cut turns the end of the connection into an error. Only a record ends a response: a worker may die.
func cut(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// readOutput fills p with the output that has arrived. It waits only for the first byte.
func (c *Conn) readOutput(p []byte) (n int) {
	for n < len(p) && c.advance(n == 0) {
		m, err := c.in.Read(p[n:min(len(p), n+c.stdout)])
		n += m
		c.stdout -= m
		c.end = cut(err)
	}

	c.advance(false)
	return n
}
