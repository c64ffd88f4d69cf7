package fastcgi

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

const (
	// MaxParam is the most bytes of a parameter's name and value that PHP takes: it reads each record by itself.
	MaxParam = maxContent - 8
	// partSize bytes of a body go into one record. A socket takes that much without the server's help.
	partSize = 32 << 10
)

var requestBuffers = sync.Pool{New: func() any { return new([4 << 10]byte) }}

// Send sends a request with a body of size bytes. A large body goes on another goroutine, as a
// script may write before it reads. Most errors are left to ReadResponse: a server may answer, and
// close, before it has the whole request.
func (c *Conn) Send(params message.Header, body io.Reader, size int64) error {
	buffer := requestBuffers.Get().(*[4 << 10]byte)
	b := appendRecord(buffer[:0], typeBeginRequest, []byte{0, roleResponder, 0, 0, 0, 0, 0, 0})
	b = appendParams(b, params)
	if size <= partSize {
		defer requestBuffers.Put(buffer)
		return c.sendBody(b, body, size)
	}

	c.upload.Go(func() {
		switch err := c.sendBody(b, body, size); {
		case err == nil:
		case !errors.Is(err, os.ErrDeadlineExceeded):
			c.Abort() // the server must not take the body for complete
		case !c.Received():
			_ = c.conn.SetReadDeadline(time.Now())
		}
	})

	return nil
}

// sendBody sends b and the body. It returns an error for a body that can't be read, and for a timeout.
func (c *Conn) sendBody(b []byte, body io.Reader, size int64) error {
	for {
		if n := int(min(size, partSize)); n > 0 {
			b = appendHeader(slices.Grow(b, n+2*headerSize), typeStdin, n)
			if _, err := io.ReadFull(body, b[len(b):len(b)+n]); err != nil {
				return err
			}
			b = b[:len(b)+n]
			size -= int64(n)
		}

		if size == 0 {
			b = appendHeader(b, typeStdin, 0)
			c.sent.Store(true)
		}

		_ = c.conn.SetWriteDeadline(time.Now().Add(c.writeTimeout)) // fails only where Write does
		if _, err := c.conn.Write(b); errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		} else if err != nil {
			return nil
		}

		c.renew()
		if size == 0 { // a server may be silent while it reads
			return nil
		}

		b = b[:0]
	}
}

// appendParams appends the whole stream of parameters. Only one above MaxParam spans records.
func appendParams(b []byte, params message.Header) []byte {
	buffer := requestBuffers.Get().(*[4 << 10]byte)
	defer requestBuffers.Put(buffer)

	pairs := buffer[:0]
	for i := range params {
		name, value := params[i].Name, params[i].Value
		if len(pairs)+len(name)+len(value) > MaxParam {
			b = appendRecord(b, typeParams, pairs)
			pairs = pairs[:0]
		}

		pairs = appendLength(appendLength(pairs, len(name)), len(value))
		pairs = append(append(pairs, name...), value...)
	}

	return appendHeader(appendRecord(b, typeParams, pairs), typeParams, 0)
}

func appendLength(b []byte, n int) []byte {
	if n < 1<<7 {
		return append(b, byte(n))
	}
	return binary.BigEndian.AppendUint32(b, uint32(n)|1<<31)
}

// appendRecord appends as many records as the content needs. An empty one would end the stream.
func appendRecord(b []byte, kind byte, content []byte) []byte {
	for part := range slices.Chunk(content, maxContent) {
		b = append(appendHeader(b, kind, len(part)), part...)
	}
	return b
}

func appendHeader(b []byte, kind byte, length int) []byte {
	return append(b, version, kind, 0, requestID, byte(length>>8), byte(length), 0, 0)
}
