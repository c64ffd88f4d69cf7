package forward

import (
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/spool"
)

// A client is slow once its writes have exceeded allowedWrite by maxLag in all. A write has up to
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
	mayReadAhead bool
	accepted     bool // the status is 2xx, so the server wants the request's whole body
	timer        *time.Timer
	lag          time.Duration // how far the client's writes are behind allowedWrite
	ahead        bool          // the timer has fired

	mu       sync.Mutex // guards the fields below once the timer may fire
	changed  sync.Cond
	buffer   *spool.Buffer
	rest     []byte // the next bytes, for which the buffer had no room
	err      error  // why the server's body has ended
	trailer  message.Header
	early    bool // the response has ended before an upload that must go on
	stopping bool
	stopped  bool // the second goroutine has ended
}

// newFeed returns a feed for a response with this status and header. Call close.
func (x *exchange) newFeed(body responseBody, status int, h *message.Header) *feed {
	f, _ := x.handler.feeds.Get().(*feed)
	if f == nil {
		f = new(feed)
		f.changed.L = &f.mu
	}

	f.x = x
	f.body = body
	f.accepted = status/100 == 2
	f.mayReadAhead = x.buffersResponse(h)

	return f
}

// buffersResponse reports whether a response may be read ahead of a slow client.
func (x *exchange) buffersResponse(h *message.Header) bool {
	wish := h.Get(model.AccelBuffering)
	switch {
	case x.in.duplex:
		return false // gRPC applications rely on flow control
	case strings.EqualFold(wish, "no") && !slices.Contains(x.actions.AccelIgnore, model.AccelBuffering):
		return false
	case strings.EqualFold(wish, "yes") && x.actions.Obeys(model.AccelBuffering):
		return true
	}

	setting := x.transfer().BufferResponses
	return setting == nil || *setting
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

	for !f.readable() {
		f.changed.Wait()
	}

	// readAhead may be waiting for the room that this read makes.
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

// readable reports whether readAhead has bytes or an error for Read. The caller holds the lock.
func (f *feed) readable() bool {
	if f.buffer == nil { // readAhead has yet to start
		return false
	}

	return f.buffer.Len() != 0 || len(f.rest) != 0 || f.err != nil
}

// recordRead stores the result of a read from the server. At the body's end it frees the server,
// before the client has the last part.
func (f *feed) recordRead(err error) {
	f.err = err
	if err != io.EOF {
		return
	}

	f.trailer = f.body.Trailer()
	f.early = f.accepted && f.body.Uploading()
	if !f.early {
		f.releaseServer()
	}
}

func (f *feed) releaseServer() {
	f.x.in.endUpload()
	f.body.Release()
	f.x.release()
}

// send writes a part to the client, and begins to read ahead if that takes too long.
func (f *feed) send(w message.ResponseWriter, part []byte, flushes bool) (err error) {
	if f.mayReadAhead && !f.ahead && f.err == nil {
		start := f.startTimer()
		defer f.stopTimer(start)
	}

	if len(part) > 0 {
		_, err = w.Write(part)
	}
	if flushes && err == nil {
		_ = w.Flush() // the next write fails too
	}

	return err
}

// startTimer schedules readAhead for the moment at which the next write makes the client slow.
func (f *feed) startTimer() (start time.Time) {
	wait := allowedWrite + maxLag - f.lag
	if f.timer == nil {
		f.timer = time.AfterFunc(wait, f.readAhead)
	} else {
		f.timer.Reset(wait)
	}

	return time.Now()
}

// stopTimer records whether the timer has fired during a write, and how late that write was.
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

		// If the buffer takes no more, the client has to read first.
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

// close stops readAhead, and waits for it to end. A feed that has never read ahead goes back to its pool.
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

	// After the body's end, the connection may already serve another request.
	if f.err == nil {
		f.body.Abort()
	}

	f.changed.Broadcast()
	for !f.stopped {
		f.changed.Wait()
	}

	f.buffer.Close()
}
