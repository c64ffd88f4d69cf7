package forward

import (
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/spool"
)

// A client is slow once its writes have taken patience longer than allowed. A write has up to
// copySize bytes, so a client that takes 32 MB a second is never slow.
const (
	allowedWrite = time.Millisecond
	maxLag       = 5 * time.Millisecond
)

// A feed reads a response's body for relay, and frees the server at its end. While the client keeps
// up, the handler's goroutine reads from the server. When the client is slow, a timer starts a
// second goroutine that reads ahead into a buffer.
type feed struct {
	x            *exchange
	body         responseBody
	mayReadAhead bool // the response may be read ahead
	timer        *time.Timer
	lag          time.Duration
	ahead        bool // the timer has fired

	mu       sync.Mutex // guards the fields below once the timer may fire
	changed  sync.Cond
	buffer   *spool.Buffer
	rest     []byte // follows the buffer's bytes, and has found no room there
	err      error  // with which the server's body has ended
	trailer  message.Header
	stopping bool
	stopped  bool // the second goroutine has ended
}

// newFeed returns a feed for a response with these headers. Call close.
func (x *exchange) newFeed(body responseBody, h *message.Header) *feed {
	f, _ := x.handler.feeds.Get().(*feed)
	if f == nil {
		f = new(feed)
		f.changed.L = &f.mu
	}

	on := x.transfer().BufferResponses

	// gRPC's applications count on flow control.
	f.mayReadAhead = (on == nil || *on) && !x.in.duplex && !strings.EqualFold(h.Get("X-Accel-Buffering"), "no")
	f.x = x
	f.body = body

	return f
}

// Read returns the next part of the body as soon as there is one.
func (f *feed) Read(p []byte) (int, error) {
	if !f.ahead {
		n, err := f.body.Read(p)
		f.recordRead(err)
		return n, err
	}

	f.mu.Lock()
	defer f.mu.Unlock()

	for f.buffer == nil || f.buffer.Len() == 0 && len(f.rest) == 0 && f.err == nil {
		f.changed.Wait()
	}

	defer f.changed.Broadcast()

	n, err := f.buffer.Read(p)
	if err != io.EOF {
		return n, err
	}

	more := copy(p[n:], f.rest)
	f.rest = f.rest[more:]
	if len(f.rest) > 0 {
		return n + more, nil
	}

	return n + more, f.err
}

// recordRead takes the result of a read from the server. At the end it frees the server, before the client has the last part.
func (f *feed) recordRead(err error) {
	f.err = err
	if err == io.EOF {
		f.trailer = f.body.Trailer()
		f.x.in.endUpload()
		f.body.Release()
		f.x.release()
	}
}

// send writes a part to the client, and begins to read ahead if that takes too long.
func (f *feed) send(w message.ResponseWriter, part []byte, flushes bool) (err error) {
	if f.mayReadAhead && !f.ahead && f.err == nil {
		defer f.stopTimer(f.startTimer())
	}
	if len(part) > 0 {
		_, err = w.Write(part)
	}
	if flushes && err == nil {
		_ = w.Flush() // the next write fails too
	}

	return err
}

func (f *feed) startTimer() (start time.Time) {
	wait := allowedWrite + maxLag - f.lag
	if f.timer == nil {
		f.timer = time.AfterFunc(wait, f.readAhead)
	} else {
		f.timer.Reset(wait)
	}

	return time.Now()
}

func (f *feed) stopTimer(start time.Time) {
	f.ahead = !f.timer.Stop()
	f.lag = max(0, f.lag+time.Since(start)-allowedWrite)
}

// readAhead moves the body into the buffer. Without room there, it goes on at the client's pace.
func (f *feed) readAhead() {
	part := copyBuffers.Get().(*[copySize]byte)
	defer copyBuffers.Put(part)

	f.mu.Lock()
	defer f.mu.Unlock()

	f.buffer = f.x.handler.buffers.Response()
	for !f.stopping && (f.err == nil || len(f.rest) > 0) {
		if len(f.rest) == 0 {
			f.mu.Unlock()
			n, err := f.body.Read(part[:])

			f.mu.Lock()
			f.rest = part[:n]
			f.recordRead(err)
			if err != nil && err != io.EOF {
				f.body.Abort() // the client still gets what has arrived
			}
		}

		n, err := f.buffer.Write(f.rest)
		f.rest = f.rest[n:]
		f.changed.Broadcast()
		if err != nil && !f.stopping {
			if !errors.Is(err, spool.ErrFull) {
				f.x.handler.logBufferFault(err)
			}
			f.changed.Wait()
		}
	}

	f.stopped = true
	f.changed.Broadcast()
}

// close ends the reading ahead, and waits for that.
func (f *feed) close() {
	if !f.ahead {
		feeds := &f.x.handler.feeds
		f.x = nil
		f.body = nil
		f.lag = 0
		f.err = nil
		f.trailer = nil
		feeds.Put(f)

		return
	}

	f.mu.Lock()
	defer f.mu.Unlock()

	f.stopping = true
	if f.err == nil { // otherwise the connection may already serve another request
		f.body.Abort()
	}

	for f.changed.Broadcast(); !f.stopped; {
		f.changed.Wait()
	}

	f.buffer.Close()
}
