package front

import (
	"errors"
	"time"

	"golang.org/x/net/http2"
)

const (
	errProtocol    = http2.ConnectionError(http2.ErrCodeProtocol)
	errFlood       = http2.ConnectionError(http2.ErrCodeEnhanceYourCalm)
	errFlowControl = http2.ConnectionError(http2.ErrCodeFlowControl)
	errCompression = http2.ConnectionError(http2.ErrCodeCompression)
)

// An allowance is a token bucket that bounds what a client does besides its requests. A connection
// has two: for the streams that end in a reset, and for all frames that carry no part of a request.
//
// Time refills both buckets. So do responses, because clients answer each frame and each small read,
// and cancel some downloads.
type allowance struct {
	left     int
	refilled time.Time
}

// The costs and earnings of an allowance, in tokens. A frame costs one token.
const (
	settingsPerToken = 8
	resetCost        = 2
	allowedAtOnce    = 2000
	allowedPerSecond = 1000
	earnedPerFrame   = 4
	bytesPerEarned   = 256
	maxEarned        = 1 << 16 // for the frames in a socket's buffer
	earnedByGoAway   = 1 << 14 // for the requests and cancels that are already on their way
)

// earn adds n tokens, up to limit.
func (a *allowance) earn(n, limit int) { a.left = min(a.left+n, limit) }

// spend takes n tokens. It returns errFlood if there are too few.
func (a *allowance) spend(n int) error {
	a.left -= n
	if a.left >= 0 {
		return nil
	}

	// The clock is read only when the tokens have run out.
	now := time.Now()
	a.left += int(min(now.Sub(a.refilled).Seconds()*allowedPerSecond, allowedAtOnce))
	a.refilled = now

	if a.left < 0 {
		return errFlood
	}

	return nil
}

// readFrame handles the next frame. Its errors end the connection.
func (c *session) readFrame() error {
	header, err := c.framer.ReadFrameHeader()
	if err != nil {
		return err
	}

	if header.Type == http2.FrameHeaders && c.in.Buffered() < int(header.Length) {
		if err := c.setReadTimeout(c.server.settings.HeaderTimeout); err != nil {
			return err
		}
	}

	frame, err := c.framer.ReadFrameForHeader(header)

	// The client's first frame must be its own SETTINGS.
	isSettings := header.Type == http2.FrameSettings && !header.Flags.Has(http2.FlagSettingsAck)
	if !c.sawSettings && !isSettings {
		return errProtocol
	}
	c.sawSettings = true

	if f, ok := frame.(*http2.HeadersFrame); ok && err == nil {
		return c.readHeaders(f)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if err == nil {
		err = c.handle(frame)
	}

	failed, ok := errors.AsType[http2.StreamError](err)
	if !ok {
		return err
	}

	// HEADERS that were not decoded leave the two HPACK tables out of sync, and an idle stream can't be reset.
	if header.Type == http2.FrameHeaders || c.isIdle(failed.StreamID) {
		return errProtocol
	}

	return c.refuse(failed.StreamID, failed.Code)
}

// refuse resets a stream for the client's fault. The caller holds the lock.
func (c *session) refuse(id uint32, code http2.ErrCode) error {
	c.reset(id, code, errReset)
	c.countReset()
	return c.charge(1)
}

// countReset counts a reset stream. After too many resets, GOAWAY sends the client to a new connection.
// Its other streams go on, because a healthy client also resets streams when their deadlines pass.
func (c *session) countReset() {
	if c.resets.spend(resetCost) != nil {
		c.goAway(http2.ErrCodeNo)
	}
}

// charge counts n frames against the allowance. It also stops a client that causes more and more
// output while it reads nothing.
func (c *session) charge(n int) error {
	if c.queued() > floodQueued {
		return errFlood
	}
	return c.overhead.spend(n)
}

// isIdle reports whether a stream has not been opened yet. Even IDs belong to the server, which opens no streams.
func (c *session) isIdle(id uint32) bool { return id > c.lastID || id%2 == 0 }

// handle processes any frame but HEADERS, and charges for it. The caller holds the lock.
func (c *session) handle(frame http2.Frame) (err error) {
	cost := 1
	switch f := frame.(type) {
	case *http2.DataFrame:
		// DATA is free if it advances a request, or was already allowed when its stream was dropped.
		size := len(f.Data())
		advances := size > 0 || f.StreamEnded()
		if c.streams[f.StreamID] != nil && advances {
			cost = 0
		} else if size > 0 && size <= c.dropping {
			cost = 0
			c.dropping -= size
		}

		err = c.handleData(f)

	case *http2.SettingsFrame:
		cost += f.NumSettings() / settingsPerToken
		err = c.handleSettings(f)

	case *http2.WindowUpdateFrame:
		err = c.handleWindowUpdate(f)

	case *http2.RSTStreamFrame:
		if c.isIdle(f.StreamID) {
			return errProtocol
		}

		if s := c.streams[f.StreamID]; s != nil {
			s.close(errReset)
			c.countReset()
			cost = 0
		}

		c.cancelDelayedReset(f.StreamID)

	case *http2.PingFrame:
		if !f.IsAck() {
			_ = c.queue().WritePing(true, f.Data)
		}

	case *http2.PriorityFrame: // otherwise ignored, as RFC 9113 allows
		if f.StreamDep == f.StreamID {
			return errProtocol
		}

	case *http2.GoAwayFrame:
		c.goAway(http2.ErrCodeNo)

	case *http2.PushPromiseFrame:
		return errProtocol
	}

	if err != nil {
		return err
	}

	return c.charge(cost)
}

func (c *session) handleData(f *http2.DataFrame) error {
	// The connection's window is refilled whether or not a handler reads the data.
	c.received += int(f.Length)
	if c.received > connectionWindow/2 {
		_ = c.queue().WriteWindowUpdate(0, uint32(c.received))
		c.received = 0
	}

	switch s := c.streams[f.StreamID]; {
	case s != nil:
		return s.receive(f)
	case c.isIdle(f.StreamID):
		return errProtocol
	case f.StreamID <= c.lastReset:
		// The client may have sent the frame before it learned of the reset.
		if f.StreamEnded() {
			c.cancelDelayedReset(f.StreamID)
		}
		return nil
	}

	return http2.StreamError{StreamID: f.StreamID, Code: http2.ErrCodeStreamClosed}
}

func (c *session) handleSettings(f *http2.SettingsFrame) error {
	if f.IsAck() {
		return nil
	}

	before := c.streamWindow

	for i := range f.NumSettings() {
		switch s := f.Setting(i); {
		case s.Valid() != nil:
			return s.Valid()
		case s.ID == http2.SettingInitialWindowSize:
			c.streamWindow = int64(s.Val)
		case s.ID == http2.SettingHeaderTableSize:
			c.encoder.SetMaxDynamicTableSize(s.Val)
		}
	}

	// A new initial window also changes each open stream, and the client pays for that work.
	if c.streamWindow != before {
		for _, s := range c.streams {
			if err := c.charge(1); err != nil {
				return err
			}

			if !s.addWindow(c.streamWindow - before) {
				return errFlowControl
			}
		}
	}

	return c.queue().WriteSettingsAck()
}

func (c *session) handleWindowUpdate(f *http2.WindowUpdateFrame) error {
	switch s := c.streams[f.StreamID]; {
	case f.StreamID == 0:
		c.window += int64(f.Increment)
		if c.window > maxWindow {
			return errFlowControl
		}
		c.wakeSenders()
	case c.isIdle(f.StreamID):
		return errProtocol
	case s != nil && !s.addWindow(int64(f.Increment)):
		return http2.StreamError{StreamID: f.StreamID, Code: http2.ErrCodeFlowControl}
	}

	return nil
}
