package front

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	preface     = http2.ClientPreface
	prefaceLine = "PRI * HTTP/2.0"

	frameHeaderSize = 9 // bytes

	// The protocol's defaults, in bytes.
	frameSize     = 16 << 10
	tableSize     = 4 << 10
	initialWindow = 1<<16 - 1
	maxWindow     = 1<<31 - 1

	// connectionWindow never runs out, so a stalled upload blocks no other upload. The streams'
	// windows bound the memory.
	connectionWindow = 1 << 30

	lastWriteTimeout = time.Second // for the frames that are queued when a connection fails
)

// A session is an HTTP/2 connection. One goroutine reads its frames, and never waits for anything
// else. Each request runs as a job, and queues frames. Another job writes all that are queued.
type session struct {
	*conn

	// Only the reading goroutine uses these fields.
	framer      *frameReader // nil while the connection sleeps
	decoder     *hpack.Decoder
	block       headerBlock
	sawSettings bool // the client's first SETTINGS has come
	received    int  // bytes of the connection's window that are used

	roomSignal   chan struct{} // wakes one stream that waits for room in the queue
	windowSignal chan struct{} // wakes one stream that waits for the connection's window
	writer       sync.WaitGroup

	mu         sync.Mutex // guards the fields below, and the state of all streams
	streams    map[uint32]*stream
	handlers   int // running handlers, including the handlers of streams that were reset
	idleSince  time.Time
	lastID     uint32 // of the client's latest stream
	lastServed uint32 // the last stream ID in our GOAWAY
	goingAway  bool
	closed     bool

	window           int64 // for our DATA
	streamWindow     int64 // each stream's initial window for our DATA
	largeWindows     int   // streams with a large window for the client's DATA
	uploadMemory     int   // bytes that the streams' bodies take
	overhead, resets allowance
	unwanted
	output
}

// A frameReader is a Framer with its buffer, which connections share.
type frameReader struct {
	*http2.Framer
	io.Reader
}

var frameReaders = sync.Pool{New: func() any {
	r := new(frameReader)
	r.Framer = http2.NewFramer(nil, r)
	r.SetMaxReadFrameSize(frameSize)
	r.SetReuseFrames()
	return r
}}

// startHTTP2 serves an HTTP/2 connection. rest is the part of the client's preface that is still unread.
func (c *conn) startHTTP2(rest string) {
	_ = c.SetReadDeadline(c.waitingSince.Add(c.server.settings.HeaderTimeout)) // fails only where Read does
	if got, _ := c.in.Peek(len(rest)); !bytes.Equal(got, []byte(rest)) {
		linger(c.socket)
		c.close()
		return
	}

	_, _ = c.in.Discard(len(rest))

	limit := c.server.settings.MaxHeader + headerSlack
	s := &session{
		conn:         c,
		streams:      map[uint32]*stream{},
		roomSignal:   make(chan struct{}, 1),
		windowSignal: make(chan struct{}, 1),
		window:       initialWindow,
		streamWindow: initialWindow,
		idleSince:    c.waitingSince,
		block:        headerBlock{limit: limit},
	}

	s.decoder = hpack.NewDecoder(tableSize, s.addField)
	s.decoder.SetMaxStringLength(2 * limit)
	s.encoder = hpack.NewEncoder(&s.encoded)

	s.mu.Lock()
	_ = s.queue().WriteSettings(
		http2.Setting{ID: http2.SettingMaxConcurrentStreams, Val: maxStreams},
		http2.Setting{ID: http2.SettingMaxHeaderListSize, Val: uint32(limit)},
	)
	_ = s.queue().WriteWindowUpdate(0, connectionWindow-initialWindow)
	s.mu.Unlock()

	// Shutdown sets stopping and then looks for sessions. The opposite order here means that no session is missed.
	c.http2.Store(s)
	if c.server.stopping.Load() {
		s.shutdown()
	}

	s.read()
}

// read handles frames until the connection ends or sleeps.
func (c *session) read() {
	c.framer = frameReaders.Get().(*frameReader)
	c.framer.Reader = c.in
	settings := &c.server.settings

	var err error
	for err == nil {
		if c.in.Buffered() == 0 {
			err = c.setReadTimeout(awakeTime)
			if err == nil {
				_, err = c.in.Peek(1)
			}
		}

		// The client is quiet, so the connection gives up its buffers and sleeps.
		if isTimeout(err) {
			err = c.setReadTimeout(settings.IdleTimeout)
			if err == nil {
				c.framer.Reader = nil
				frameReaders.Put(c.framer)
				c.framer = nil

				c.sleep()
				return
			}
		}

		// The rest of a frame may take longer than awakeTime.
		if err == nil && !c.frameArrived() {
			err = c.setReadTimeout(max(settings.IdleTimeout, time.Minute))
		}
		if err == nil {
			err = c.readFrame()
		}
	}

	c.end(err)
}

// frameArrived reports whether the buffer has a whole frame.
func (c *session) frameArrived() bool {
	b, _ := c.in.Peek(c.in.Buffered())
	if len(b) < frameHeaderSize {
		return false
	}

	// A frame begins with the length of its payload, in 24 bits.
	length := int(binary.BigEndian.Uint32(b) >> 8)
	return len(b)-frameHeaderSize >= length
}

// setReadTimeout sets the read deadline to at most d from now. A connection without requests ends
// after the idle timeout, whatever other frames it receives.
func (c *session) setReadTimeout(d time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	now := time.Now()
	if c.handlers == 0 && !c.goingAway {
		timeout := c.server.settings.IdleTimeout
		if !c.sawSettings {
			timeout = c.server.settings.HeaderTimeout
		}

		if left := timeout - now.Sub(c.idleSince); left > 0 {
			d = min(d, left)
		} else {
			c.goAway(http2.ErrCodeNo)
		}
	}

	// A new deadline would undo stopIfDrained.
	if c.closed {
		return errClosed
	}

	return c.SetReadDeadline(now.Add(d))
}

func (c *session) shutdown() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.goAway(http2.ErrCodeNo)
}

// goAway sends GOAWAY, after which no new stream is served. The caller holds the lock.
func (c *session) goAway(code http2.ErrCode) {
	// Only an error is worth a second GOAWAY.
	redundant := c.goingAway && code == http2.ErrCodeNo
	if c.closed || redundant {
		return
	}

	if !c.goingAway {
		c.goingAway = true
		c.lastServed = c.lastID
		c.overhead.earn(earnedByGoAway, maxEarned)
	}

	_ = c.queue().WriteGoAway(c.lastServed, code, nil)
}

// stopIfDrained stops the reader after GOAWAY, once all handlers have returned and all frames are
// written. The caller holds the lock.
func (c *session) stopIfDrained() {
	if c.goingAway && c.handlers == 0 && !c.writing {
		c.closed = true
		_ = c.SetReadDeadline(longAgo)
	}
}

// end closes the connection, for the error that has stopped its reader.
func (c *session) end(err error) {
	c.mu.Lock()

	code, violated := errors.AsType[http2.ConnectionError](err)
	if errors.Is(err, http2.ErrFrameTooLarge) {
		code = http2.ConnectionError(http2.ErrCodeFrameSize)
		violated = true
	}

	if violated {
		c.server.logViolation(c.RemoteAddr(), code)
		c.goAway(http2.ErrCode(code))
	}

	// Closing with unread bytes would reset the connection, and the client could lose the GOAWAY.
	if c.goingAway {
		linger(c.socket)
	}

	c.closed = true
	for _, s := range c.streams {
		s.close(errClosed)
	}

	_ = c.SetWriteDeadline(time.Now().Add(lastWriteTimeout))
	c.mu.Unlock()

	// The writer needs the lock to finish.
	c.writer.Wait()
	c.close()
}

// logViolation logs a client's protocol error. A flood gets a warning, at most once a minute, because
// the client may be legitimate. The rest is logged at debug level, because any client can cause it.
func (s *Server) logViolation(client net.Addr, code http2.ConnectionError) {
	minute := time.Now().Unix() / 60
	if code == errFlood && s.loggedFlood.Swap(minute) != minute {
		s.settings.Log.Warn("Closed an HTTP/2 connection that sent too many frames without content", "client", client)
	} else {
		s.settings.Log.Debug("HTTP/2 connection failed", "client", client, "error", code)
	}
}
