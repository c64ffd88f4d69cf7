package front

import (
	"bytes"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// The limits of a connection's queue, in bytes.
const (
	maxQueued   = 64 << 10  // responses wait for room
	floodQueued = 512 << 10 // the client has caused too much output without reading
)

// output is the sending half of a session. Writing a frame into its memory can't fail.
type output struct {
	frames         *frames       // nil if none is queued
	longestTimeout time.Duration // the longest write timeout of any request so far
	writing        bool          // the job that writes the queue is running

	encoder *hpack.Encoder
	encoded bytes.Buffer
	// recent has the latest response's fields, by position. The encoder keeps strings, so it gets these copies.
	recent []hpack.HeaderField
}

// frames are a queue of frames.
type frames struct {
	bytes.Buffer
	framer *http2.Framer
}

var spareFrames = sync.Pool{New: func() any {
	f := new(frames)
	f.framer = http2.NewFramer(&f.Buffer, nil)
	return f
}}

func (o *output) queued() int {
	if o.frames == nil {
		return 0
	}
	return o.frames.Len()
}

// queue returns the Framer for the next frame, and starts the job that writes the queue. The caller holds the lock.
func (c *session) queue() *http2.Framer {
	if c.frames == nil {
		c.frames = spareFrames.Get().(*frames)
	}

	if !c.writing && !c.closed {
		c.writing = true
		c.writer.Add(1)
		c.server.dispatch(c)
	}

	return c.frames.framer
}

// run writes the queue until it stays empty.
func (c *session) run() {
	defer c.writer.Done()

	// Other requests that are ready add their responses first, and so share the write.
	runtime.Gosched()

	c.mu.Lock()
	defer c.mu.Unlock()

	for c.frames != nil {
		// The streams fill a new queue while this batch is written.
		batch := c.frames
		c.frames = nil
		c.wakeSenders()

		for part := range slices.Chunk(batch.Bytes(), 2*frameSize) {
			c.writePart(part)
		}

		batch.Reset()
		if batch.Cap() <= 4*maxQueued {
			spareFrames.Put(batch)
		}
	}

	c.writing = false
	if !c.closed {
		c.allowKeyUpdate()
	}

	c.stopIfDrained()
}

// writePart writes to the connection. The caller holds the lock, which is released during the write.
func (c *session) writePart(p []byte) {
	// After the session has closed, the short deadline from session.end must stay.
	if !c.closed {
		timeout := max(c.server.settings.IdleTimeout, defaultWriteTimeout, c.longestTimeout)
		_ = c.SetWriteDeadline(time.Now().Add(timeout)) // fails only where Write does
	}

	c.mu.Unlock()
	defer c.mu.Lock()

	if _, err := c.Write(p); err != nil {
		c.socket.Close() // the reader then fails, and ends the session
	}
}

// queueHeaders queues a response's header, or its trailers if status is 0. The caller holds the lock.
func (c *session) queueHeaders(id uint32, status int, h message.Header, last bool) {
	if status != 0 {
		var digits [3]byte
		c.encode(0, ":status", string(strconv.AppendInt(digits[:0], int64(status), 10)))
	}

	allowsLength := status >= http.StatusOK && status != http.StatusNoContent
	for i := range h {
		f := &h[i]
		if !isConnectionHeader(f.Name) && (allowsLength || f.Name != "Content-Length") {
			c.encode(i+1, f.Name, f.Value)
		}
	}

	part := c.encoded.Next(frameSize)
	_ = c.queue().WriteHeaders(http2.HeadersFrameParam{
		StreamID:      id,
		BlockFragment: part,
		EndStream:     last,
		EndHeaders:    c.encoded.Len() == 0,
	})

	for c.encoded.Len() > 0 {
		part = c.encoded.Next(frameSize)
		_ = c.queue().WriteContinuation(id, c.encoded.Len() == 0, part)
	}

	// One large header must not cost memory for the rest of the connection.
	c.encoded.Reset()
	if c.encoded.Cap() > tableSize {
		c.encoded = bytes.Buffer{}
	}
}

// encode adds a field, unless its value would make the client refuse the response.
func (o *output) encode(position int, name, value string) {
	const (
		maxRecentFields = 32
		maxRecentSize   = 512 // bytes of a name and its value
	)

	// If the previous response had the same field at this position, no string is copied.
	f := &hpack.HeaderField{}
	if position < maxRecentFields && len(name)+len(value) <= maxRecentSize {
		for len(o.recent) <= position {
			o.recent = append(o.recent, hpack.HeaderField{})
		}
		f = &o.recent[position]
	}

	value = message.Trim(value)
	if f.Value != value {
		if !message.IsValue(value) {
			return
		}
		f.Value = strings.Clone(value)
	}

	if !message.IsWord(f.Name, name) {
		f.Name = strings.ToLower(strings.Clone(name))
	}

	_ = o.encoder.WriteField(*f)
}
