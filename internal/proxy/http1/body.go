package http1

import (
	"errors"
	"io"
	"net"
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

// AwaitBody waits for the first byte of a body whose length is known and not 0.
func (c *Conn) AwaitBody() error {
	_, err := c.in.Peek(1)
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// Buffered returns the number of bytes that have arrived and are not yet read.
func (c *Conn) Buffered() int { return c.in.Buffered() }

// CanSplice reports whether the rest of the body is worth a call of Splice.
func (c *Conn) CanSplice() bool {
	_, plain := c.conn.(*net.TCPConn)
	return plain && !c.Chunked && c.Left >= minSplice && c.in.Buffered() == 0 && !c.uploading.Load()
}

// MoreArrived reports whether a Splice would find bytes at once.
func (c *Conn) MoreArrived() bool { return !c.quiet() }

// A Sink is a client's connection that can take bytes straight from a socket.
type Sink interface {
	io.ReaderFrom
	SetWriteTimeout(time.Duration)
}

// ErrSink is returned by Splice when the client takes nothing within the timeout.
var ErrSink = errors.New("the client does not read")

// Splice lets the kernel copy the rest of the body to w. With a gauge of w's socket, it returns early once w is full or
// slow; Read goes on from there.
func (c *Conn) Splice(w Sink, writeTimeout time.Duration, gauge *tcp.Gauge) error {
	piece := &c.piece
	piece.R = c.conn

	progress := time.Now()
	for now := progress; c.Left > 0; {
		piece.N = min(c.Left, splicePiece)
		if gauge != nil {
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
		w.SetWriteTimeout(wait + writeTimeout)

		n, err := w.ReadFrom(piece)
		start := now
		c.Left -= n
		now = time.Now()
		if n > 0 {
			progress = now
		}

		switch {
		case err == nil && piece.N > 0:
			return io.ErrUnexpectedEOF
		case err == nil && gauge != nil && c.Left > 0 && now.Sub(start) > slowPiece:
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

	return nil
}
