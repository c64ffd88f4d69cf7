package http1

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

const (
	minSplice   = 16 << 10  // below this, the extra system calls cost more than the copy
	splicePiece = 128 << 10 // a client must take this much within each timeout
	spliceWait  = time.Second
	slowPiece   = 10 * time.Millisecond
)

// body is the state of a response's body.
type body struct {
	left    int64 // of the body or the chunk; -1 if the body ends with the connection
	chunked bool
	next    chunkPart
	trailer http.Header
	done    bool
}

// Read reads the response's body. It returns io.EOF together with the last bytes where it can, and
// io.ErrUnexpectedEOF if the body is cut.
func (c *Conn) Read(p []byte) (n int, err error) {
	b := &c.body
	switch {
	case b.done:
		return 0, io.EOF
	case b.chunked:
		n, err = c.readChunks(p)
	case b.left < 0:
		n, err = c.in.Read(p)
	default:
		n, err = c.in.Read(p[:min(int64(len(p)), b.left)])
		if b.left -= int64(n); b.left == 0 {
			err = io.EOF
		} else if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
	}
	b.done = err == io.EOF
	return n, err
}

// AwaitBody waits for the first byte of a body whose length is known and not 0.
func (c *Conn) AwaitBody() error {
	_, err := c.in.Peek(1)
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// readTrailer returns io.EOF after a good trailer section.
func (c *Conn) readTrailer() error {
	if end, _ := c.in.Peek(2); string(end) == "\r\n" {
		_, _ = c.in.Discard(2)
		return io.EOF
	}
	text, err := c.readHead()
	if err != nil {
		return err
	}
	if len(text) < 4 || text[len(text)-4:] != "\r\n\r\n" {
		return errors.New("trailers don't end with CRLF")
	}
	c.body.trailer = http.Header{}
	if err := c.parseFields(text, c.body.trailer); err != nil {
		return err
	}
	return io.EOF
}

// Trailer returns the response's trailers once Read has returned io.EOF.
func (c *Conn) Trailer() http.Header { return c.body.trailer }

// Buffered returns the number of bytes that have arrived and are not yet read.
func (c *Conn) Buffered() int { return c.in.Buffered() }

// CanSplice reports whether the rest of the body is worth a call of Splice.
func (c *Conn) CanSplice() bool {
	_, plain := c.conn.(*net.TCPConn)
	return plain && !c.body.chunked && c.body.left >= minSplice && c.in.Buffered() == 0 && !c.uploading.Load()
}

// A Sink is a client's connection that can take bytes straight from a socket.
type Sink interface {
	io.ReaderFrom
	SetWriteDeadline(time.Time) error
}

// ErrSink is returned by Splice when the client takes nothing within the timeout.
var ErrSink = errors.New("the client does not read")

// Splice lets the kernel copy the rest of the body to w. With a gauge of w's socket, it returns early once w is full or
// slow; Read goes on from there.
func (c *Conn) Splice(w Sink, writeTimeout time.Duration, gauge *tcp.Gauge) error {
	piece := &c.piece
	piece.R = c.conn
	progress := time.Now()
	for now := progress; c.body.left > 0; {
		if piece.N = min(c.body.left, splicePiece); gauge != nil {
			room := gauge.Room()
			if room < minSplice {
				return nil
			}
			piece.N = min(piece.N, room)
		}
		// A write that times out loses bytes, and a read does not. Both return the same error, so the deadlines differ.
		wait := min(spliceWait, c.readTimeout)
		writeBy := now.Add(wait + writeTimeout)
		_ = c.conn.SetReadDeadline(now.Add(wait))
		_ = w.SetWriteDeadline(writeBy)
		n, err := w.ReadFrom(piece)
		start := now
		c.body.left, now = c.body.left-n, time.Now()
		if n > 0 {
			progress = now
		}
		switch {
		case err == nil && piece.N > 0:
			return io.ErrUnexpectedEOF
		case err == nil && gauge != nil && c.body.left > 0 && now.Sub(start) > slowPiece:
			return nil // with tcp_notsent_lowat, a socket blocks although it has room
		case err == nil:
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return err
		case !now.Before(writeBy):
			return ErrSink
		case now.Sub(progress) >= c.readTimeout:
			return err
		case c.ctx.Err() != nil:
			return c.ctx.Err()
		}
	}
	c.body.done = true
	return nil
}
