package front

import (
	"time"

	"golang.org/x/net/http2"
)

// resetDelay is how long an upload may go on after its whole response. curl 7 loses a response that
// comes together with a reset, and Java 17 reads no response until it has sent the whole request.
const resetDelay = 200 * time.Millisecond

// unwanted is what a session knows of the uploads that no handler reads. The session's lock guards it.
type unwanted struct {
	dropping  int                    // bytes that may still come without cost
	lastReset uint32                 // the highest ID of a dropped stream, whose frames are ignored
	delayed   map[uint32]*time.Timer // the delayed resets, by stream ID
}

// drop ignores a stream's further frames. The client may still send window bytes without cost.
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
	}

	if c.delayed == nil {
		c.delayed = map[uint32]*time.Timer{}
	}

	// More window lets the client finish its upload before the reset.
	_ = c.queue().WriteWindowUpdate(id, largeWindow)
	c.drop(id, s.receiveWindow()+largeWindow)
	s.close(errReset)

	c.delayed[id] = time.AfterFunc(resetDelay, func() {
		c.mu.Lock()
		defer c.mu.Unlock()

		// The reset may have been canceled while this function waited for the lock.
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
