package front

import (
	"net/http"
	"os"
	"time"

	"golang.org/x/net/http2"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

func (s *stream) CloseAfter() { s.session.shutdown() }

// Flush queues the header and the pending bytes. Queued frames are written without a flush.
func (s *stream) Flush() error { return s.begin(false) }

func (s *stream) sendInterim(status int) {
	_ = s.sendFields(status, s.header, false) // the final response fails too
}

func (s *stream) sendHeader(last bool) error {
	if s.header.HasToken("Connection", "close") {
		s.CloseAfter()
	}
	return s.sendFields(s.status, s.header, last)
}

func (s *stream) sendTrailer() error {
	if len(s.trailer) == 0 {
		return s.sendBody(nil, true)
	}
	return s.sendFields(0, s.trailer, true)
}

// sendFields queues a header, or trailers if status is 0, as soon as the queue has room.
func (s *stream) sendFields(status int, h message.Header, last bool) error {
	c := s.session

	c.mu.Lock()
	defer c.mu.Unlock()

	var deadline time.Time
	if err := s.awaitRoom(false, &deadline); err != nil {
		return err
	}

	c.longestTimeout = max(c.longestTimeout, s.timeout)
	s.mayContinue = s.mayContinue && status < http.StatusOK
	c.queueHeaders(s.id, status, h, last)

	// Each response pays for one reset, because clients cancel some downloads.
	if status >= http.StatusOK {
		c.resets.earn(resetCost, allowedAtOnce)
	}

	s.frameQueued(last)
	return nil
}

// sendBody has one timeout for all of p, so a client can't keep the stream by taking a byte now and then.
func (s *stream) sendBody(p []byte, last bool) error {
	c := s.session

	c.mu.Lock()
	defer c.mu.Unlock()

	var deadline time.Time
	for more := true; more; {
		if err := s.awaitRoom(len(p) > 0, &deadline); err != nil {
			return err
		}

		// A window is negative if SETTINGS have shrunk it by more than was left.
		n := max(0, min(int64(len(p)), frameSize, s.window, c.window))
		s.window -= n
		c.window -= n

		more = n < int64(len(p))
		_ = c.queue().WriteData(s.id, last && !more, p[:n])
		p = p[n:]

		c.overhead.earn(int(n)/bytesPerEarned, maxEarned)
		s.frameQueued(last && !more)
	}

	return nil
}

// frameQueued must be called after each frame of a response. After the last frame it closes the
// stream. The caller holds the lock.
func (s *stream) frameQueued(last bool) {
	c := s.session
	c.overhead.earn(earnedPerFrame, maxEarned)
	c.wakeSenders()

	if last && s.ended {
		s.close(errReset)
	} else if last {
		s.resetSoon()
	}
}

// awaitRoom waits until a frame may be queued. The first wait sets the deadline. The caller holds the lock.
func (s *stream) awaitRoom(needsWindow bool, deadline *time.Time) error {
	c := s.session
	for s.closed == nil {
		var shared chan struct{}
		switch {
		case needsWindow && s.window <= 0:
			// The stream's own window is signaled by s.writable.
		case needsWindow && c.window <= 0:
			shared = c.windowSignal
		case c.queued() >= maxQueued:
			shared = c.roomSignal
		default:
			return nil
		}

		if deadline.IsZero() {
			*deadline = time.Now().Add(s.timeout)
		}

		// This stream may have taken a signal that it can't use, so it passes the signal on.
		c.wakeSenders()

		signaled := s.wait(s.writable, shared, *deadline)
		if !signaled && s.closed == nil {
			c.reset(s.id, http2.ErrCodeInternal, os.ErrDeadlineExceeded)
		}
	}

	c.wakeSenders()
	return s.closed
}

// addWindow adds n, which may be negative, to the window for our DATA. It reports false if the
// window gets too large. The caller holds the lock.
func (s *stream) addWindow(n int64) bool {
	s.window += n
	signal(s.writable)
	return s.window <= maxWindow
}

// wakeSenders wakes one stream that waits for the connection's window, and one that waits for room
// in the queue. Each stream wakes the next, so one byte of window doesn't wake them all.
func (c *session) wakeSenders() {
	if c.window > 0 {
		signal(c.windowSignal)
	}
	if c.queued() < maxQueued {
		signal(c.roomSignal)
	}
}
