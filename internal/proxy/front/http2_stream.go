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
// others keep the initial one.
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

// The session's lock guards a streamState once the handler runs.
type streamState struct {
	session  *session
	id       uint32
	tooLarge bool  // its headers are
	window   int64 // for our DATA
	closed   error // nil while frames may be sent

	body           bytes.Buffer
	bodyTrailer    message.Header
	expected       int64 // bytes that are still to come; negative if the client has not said
	used           int   // of the window for the client's DATA
	consumed       int   // of those, the bytes that have left the buffer
	hasLargeWindow bool
	ended          bool // the client has sent all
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
	complete := true
	if s.tooLarge {
		s.refuse(http.StatusRequestHeaderFieldsTooLarge, message.ErrTooLarge)
	} else {
		complete = s.lifetime.Err() == nil && c.server.call(c.handler, s, &s.request)
	}
	complete = complete && s.finish() == nil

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

// close ends the stream's reads and writes. The caller holds the lock.
func (s *stream) close(cause error) {
	delete(s.session.streams, s.id)
	s.closed = cause
	s.body = (bytes.Buffer{})

	if s.hasLargeWindow {
		s.session.largeWindows--
	}

	s.lifetime.cancel()
	signal(s.readable)
	signal(s.writable)
}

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
	code := http2.ErrCodeNo
	s.used += int(f.Length)
	switch {
	case s.ended:
		code = http2.ErrCodeStreamClosed
	case s.used > s.receiveWindow():
		code = http2.ErrCodeFlowControl
	case s.expected >= 0 && (size > s.expected || f.StreamEnded() && size < s.expected):
		code = http2.ErrCodeProtocol
	}

	if code != http2.ErrCodeNo {
		return http2.StreamError{StreamID: s.id, Code: code}
	}

	s.body.Write(f.Data())
	s.expected = s.expected - size
	s.ended = f.StreamEnded()
	s.consume(int(f.Length)-int(size), false) // the padding
	signal(s.readable)

	return nil
}

// receiveTrailer ends the body with the fields of another stream. It returns the client's error.
// The caller holds the lock.
func (s *stream) receiveTrailer(block *stream, ends bool) http2.ErrCode {
	trailer := block.request.Header
	switch {
	case s.ended:
		return http2.ErrCodeStreamClosed
	case !ends || block.tooLarge || s.expected > 0 || !canonicalize(trailer, &block.text):
		return http2.ErrCodeProtocol
	}

	named := map[string]bool{} // only those are kept, as in net/http
	for name := range s.request.Header.Tokens("Trailer") {
		name = http.CanonicalHeaderKey(name)
		if !isFramingHeader(name) {
			named[name] = true
		}
	}

	if len(named) > 0 &&
		slices.ContainsFunc(trailer, func(f message.Field) bool { return !httpguts.ValidTrailerHeader(f.Name) }) {
		return http2.ErrCodeProtocol
	}

	trailer.DeleteFunc(func(name string) bool { return !named[name] })
	trimValues(trailer)
	s.bodyTrailer, s.ended = trailer, true // block is never used again
	signal(s.readable)

	return http2.ErrCodeNo
}

// consume lets the client send more.
func (s *stream) consume(n int, mayGrow bool) {
	c := s.session
	before := s.receiveWindow()
	s.consumed += n
	if s.consumed < before/4 || s.ended {
		return
	}

	if mayGrow && !s.hasLargeWindow && c.largeWindows < maxLargeWindows {
		s.hasLargeWindow = true
		c.largeWindows++
	}

	_ = c.queue().WriteWindowUpdate(s.id, uint32(s.consumed+s.receiveWindow()-before))
	s.used = s.used - s.consumed
	s.consumed = 0
}

func (s *stream) Read(p []byte) (int, error) {
	c := s.session

	c.mu.Lock()
	defer c.mu.Unlock()

	if s.mayContinue && s.closed == nil {
		s.mayContinue = false
		c.queueHeaders(s.id, http.StatusContinue, nil, false)
	}

	for s.closed == nil && s.body.Len() == 0 && !s.ended {
		if deadline := s.readDeadline; !s.wait(s.readable, nil, deadline) && deadline.Equal(s.readDeadline) {
			return 0, os.ErrDeadlineExceeded
		}
	}

	if s.closed != nil {
		return 0, s.closed
	}

	n, _ := s.body.Read(p)
	s.consume(n, true)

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
