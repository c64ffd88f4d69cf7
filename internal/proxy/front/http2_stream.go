package front

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"time"

	"golang.org/x/net/http/httpguts"
	"golang.org/x/net/http2"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A few uploads of a connection get a large window, once their handler has begun to read. The
// other uploads keep the initial window.
const (
	largeWindow     = 512 << 10
	maxLargeWindows = 8
)

// Errors of a stream's reads and writes.
var (
	errClosed = &net.OpError{Op: "http2", Err: errors.New("the client's connection has ended")}
	errReset  = &net.OpError{Op: "http2", Err: errors.New("the stream was reset")}
)

// A stream is one request of an HTTP/2 connection.
type stream struct {
	exchange
	readable, writable chan struct{} // signals; one too many does no harm
	streamState
}

// A streamState is the part of a stream that is zeroed between requests. The session's lock guards
// it once the handler runs.
type streamState struct {
	session  *session
	id       uint32
	tooLarge bool  // the request's header is above the limit
	window   int64 // for our DATA
	closed   error // nil while frames may be sent

	body           bytes.Buffer
	bodyTrailer    message.Header
	expected       int64 // bytes that are still to come; negative if the client has not said
	used           int   // bytes of the window for the client's DATA
	consumed       int   // the used bytes that have left the buffer
	hasLargeWindow bool
	ended          bool // the client has sent the whole request
	mayContinue    bool
	readDeadline   time.Time
}

func (c *session) newStream(id uint32) *stream {
	s, _ := c.server.spareStreams.Get().(*stream)
	if s == nil {
		s = &stream{readable: make(chan struct{}, 1), writable: make(chan struct{}, 1)}
		s.wire = s
	}

	s.session = c
	s.id = id
	s.open(c.conn)

	return s
}

// run answers the request.
func (s *stream) run() {
	c := s.session
	complete := s.respond()

	c.mu.Lock()
	if !complete && s.closed == nil {
		c.reset(s.id, http2.ErrCodeInternal, errReset)
	}

	c.handlers--
	if c.handlers == 0 {
		c.idleSince = time.Now()
		c.stopIfDrained()
	}
	c.mu.Unlock()

	s.reset()
	s.streamState = streamState{}
	c.server.spareStreams.Put(s)
}

// respond writes the response, and reports whether it is complete.
func (s *stream) respond() bool {
	c := s.session

	switch {
	case s.tooLarge:
		s.refuse(http.StatusRequestHeaderFieldsTooLarge, message.ErrTooLarge)
	case s.lifetime.Err() != nil:
		// The stream was closed before its handler could start.
		return false
	default:
		if !c.server.call(c.handler, s, &s.request) {
			return false
		}
	}

	return s.finish() == nil
}

// close ends the stream's reads and writes. The caller holds the lock.
func (s *stream) close(cause error) {
	delete(s.session.streams, s.id)
	s.closed = cause
	s.freeBody()

	if s.hasLargeWindow {
		s.session.largeWindows--
	}

	// The handler may be blocked in a read or a write.
	s.lifetime.cancel()
	signal(s.readable)
	signal(s.writable)
}

// signal wakes one goroutine that waits for c, or the next one to wait. It never blocks.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// wait unlocks the session until there is one of two signals. It reports false if the deadline has passed.
func (s *stream) wait(own, shared chan struct{}, deadline time.Time) bool {
	s.session.mu.Unlock()
	defer s.session.mu.Lock()

	var timeout <-chan time.Time
	if !deadline.IsZero() {
		timer := time.NewTimer(time.Until(deadline))
		defer timer.Stop()
		timeout = timer.C
	}

	select {
	case <-own:
	case <-shared:
	case <-timeout:
		return false
	}

	return true
}

func (s *stream) receiveWindow() int {
	if s.hasLargeWindow {
		return largeWindow
	}
	return initialWindow
}

// receive takes a part of the body. The caller holds the lock.
func (s *stream) receive(f *http2.DataFrame) error {
	size := int64(len(f.Data()))
	s.used += int(f.Length)

	tooLong := size > s.expected
	tooShort := f.StreamEnded() && size < s.expected

	code := http2.ErrCodeNo
	switch {
	case s.ended:
		code = http2.ErrCodeStreamClosed
	case s.used > s.receiveWindow():
		code = http2.ErrCodeFlowControl
	case s.expected >= 0 && (tooLong || tooShort):
		code = http2.ErrCodeProtocol
	}

	if code != http2.ErrCodeNo {
		return http2.StreamError{StreamID: s.id, Code: code}
	}

	if !s.store(f.Data()) {
		return http2.StreamError{StreamID: s.id, Code: http2.ErrCodeEnhanceYourCalm}
	}

	s.expected -= size
	s.ended = f.StreamEnded()

	// Padding uses the window too, but no handler reads it.
	padding := int(f.Length) - int(size)
	s.consume(padding, false)
	signal(s.readable)

	return nil
}

// receiveTrailer ends the body with the trailers that were decoded into block. It returns the code
// of the client's error, or ErrCodeNo. The caller holds the lock.
func (s *stream) receiveTrailer(block *stream, ends bool) http2.ErrCode {
	trailer := block.request.Header
	switch {
	case s.ended:
		return http2.ErrCodeStreamClosed
	case !ends || block.tooLarge || s.expected > 0 || !canonicalize(trailer, &block.text):
		return http2.ErrCodeProtocol
	}

	// As in net/http, only the trailers that the header has named are passed on.
	named := map[string]bool{}
	for name := range s.request.Header.Tokens("Trailer") {
		name = http.CanonicalHeaderKey(name)
		if !isFramingHeader(name) {
			named[name] = true
		}
	}

	forbidden := func(f message.Field) bool { return !httpguts.ValidTrailerHeader(f.Name) }
	if len(named) > 0 && slices.ContainsFunc(trailer, forbidden) {
		return http2.ErrCodeProtocol
	}

	trailer.DeleteFunc(func(name string) bool { return !named[name] })
	trimValues(trailer)

	// The trailers need no copy, because block never goes back to its pool.
	s.bodyTrailer = trailer
	s.ended = true
	signal(s.readable)

	return http2.ErrCodeNo
}

// consume gives n bytes of the window back to the client. The caller holds the lock.
func (s *stream) consume(n int, mayGrow bool) {
	c := s.session
	before := s.receiveWindow()

	// Small reads share one WINDOW_UPDATE.
	s.consumed += n
	if s.consumed < before/4 || s.ended {
		return
	}

	if mayGrow && !s.hasLargeWindow && c.largeWindows < maxLargeWindows {
		s.hasLargeWindow = true
		c.largeWindows++
	}

	growth := s.receiveWindow() - before
	_ = c.queue().WriteWindowUpdate(s.id, uint32(s.consumed+growth))

	s.used -= s.consumed
	s.consumed = 0
}

// Read reads the request's body. It first sends "100 Continue" if the client waits for that.
func (s *stream) Read(p []byte) (int, error) {
	c := s.session

	c.mu.Lock()
	defer c.mu.Unlock()

	if s.mayContinue && s.closed == nil {
		s.mayContinue = false
		c.queueHeaders(s.id, http.StatusContinue, nil, false)
	}

	for s.closed == nil && s.body.Len() == 0 && !s.ended {
		// SetReadDeadline may move the deadline during the wait.
		deadline := s.readDeadline
		signaled := s.wait(s.readable, nil, deadline)
		if !signaled && deadline.Equal(s.readDeadline) {
			return 0, os.ErrDeadlineExceeded
		}
	}

	if s.closed != nil {
		return 0, s.closed
	}

	n, _ := s.body.Read(p)

	tight := c.server.settings.Uploads.isTight()
	s.consume(n, !tight)
	if tight && s.body.Len() == 0 {
		s.freeBody()
	}

	if s.ended && s.body.Len() == 0 {
		return n, io.EOF
	}

	return n, nil
}

func (s *stream) Trailer() message.Header {
	s.session.mu.Lock()
	defer s.session.mu.Unlock()
	return s.bodyTrailer
}

func (s *stream) SetReadDeadline(t time.Time) {
	s.session.mu.Lock()
	defer s.session.mu.Unlock()

	s.readDeadline = t
	signal(s.readable)
}
