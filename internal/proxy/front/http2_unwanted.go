package front

import (
	"time"

	"golang.org/x/net/http2"
)

// resetDelay is how long an upload goes on after its whole response. curl 7 loses a response that
// comes together with a reset, and Java 17 reads none until it has sent all.
const resetDelay = 200 * time.Millisecond

// unwanted is what a session knows of the uploads that no handler reads. The session's lock guards it.
type unwanted struct {
	dropping  int                    // bytes that may still come without cost
	lastReset uint32                 // the highest such stream; frames for it are ignored
	delayed   map[uint32]*time.Timer // resets
}

// drop ignores a stream from now on, whose client may still send this many bytes.
func (c *session) drop(id uint32, window int) {
	c.lastReset = max(c.lastReset, id)
	c.dropping = min(c.dropping+window, maxStreams*initialWindow)
}

// reset sends RST_STREAM, and closes the stream if it is open.
func (c *session) reset(id uint32, code http2.ErrCode, cause error) {
	_ = c.queue().WriteRSTStream(id, code)
	c.cancelDelayedReset(id)

	if s := c.streams[id]; s != nil {
		c.drop(id, s.receiveWindow())
		s.close(cause)
	} else {
		c.drop(id, initialWindow)
	}
}

// resetSoon closes a stream whose response has ended before its request (RFC 9113, Section 8.1).
func (s *stream) resetSoon() {
	c := s.session
	id := s.id
	if len(c.delayed) >= maxStreams {
		c.reset(id, http2.ErrCodeNo, errReset)
		return
	} else if c.delayed == nil {
		c.delayed = map[uint32]*time.Timer{}
	}

	_ = c.queue().WriteWindowUpdate(id, largeWindow)
	c.drop(id, s.receiveWindow()+largeWindow)
	s.close(errReset)

	c.delayed[id] = time.AfterFunc(resetDelay, func() {
		c.mu.Lock()
		defer c.mu.Unlock()

		if c.delayed[id] != nil {
			c.reset(id, http2.ErrCodeNo, errReset)
		}
	})
}

// cancelDelayedReset cancels the delayed reset of a stream that has ended.
func (c *session) cancelDelayedReset(id uint32) {
	if timer := c.delayed[id]; timer != nil {
		timer.Stop()
		delete(c.delayed, id)
	}
}
