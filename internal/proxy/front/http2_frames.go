package front

import (
	"errors"
	"time"

	"golang.org/x/net/http2"
)

const (
	errProtocol = http2.ConnectionError(http2.ErrCodeProtocol)
	errFlood    = http2.ConnectionError(http2.ErrCodeEnhanceYourCalm)
)

// An allowance bounds what a client does besides its requests. A connection has one for the streams
// that end in a reset, and one for all frames that carry no part of a request, whatever their kind.
// Time refills both. So do responses, because clients answer each frame and each small read, and
// cancel some downloads.
type allowance struct {
	left     int
	refilled time.Time
}

// A frame costs 1.
const (
	resetCost        = 2
	allowedAtOnce    = 2000
	allowedPerSecond = 1000
	earnedPerFrame   = 4
	bytesPerEarned   = 256
	maxEarned        = 1 << 16 // for the frames in a socket's buffer
)

func (a *allowance) earn(n, most int) { a.left = min(a.left+n, most) }

func (a *allowance) spend(n int) error {
	a.left -= n
	if a.left < 0 {
		now := time.Now()
		a.left += int(min(now.Sub(a.refilled).Seconds()*allowedPerSecond, allowedAtOnce))
		a.refilled = now
		if a.left < 0 {
			return errFlood
		}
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
	if !c.sawSettings && (header.Type != http2.FrameSettings || header.Flags.Has(http2.FlagSettingsAck)) {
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

	// HEADERS that were not decoded leave the two tables of HPACK apart.
	failed, ok := errors.AsType[http2.StreamError](err)
	if ok && header.Type != http2.FrameHeaders && !c.isIdle(failed.StreamID) {
		return c.refuse(failed.StreamID, failed.Code)
	} else if ok {
		return errProtocol
	}

	return err
}

// refuse resets a stream for the client's fault. The caller holds the lock.
func (c *session) refuse(id uint32, code http2.ErrCode) error {
	c.reset(id, code, errReset)
	c.countReset()
	return c.charge(1)
}

// countReset sends a client with too many to a new connection. Its other streams go on: deadlines
// may pass in a healthy one.
func (c *session) countReset() {
	if c.resets.spend(resetCost) != nil {
		c.goAway(http2.ErrCodeNo)
	}
}

// charge counts frames against the allowance. It also stops a client that asks for more while it reads nothing.
func (c *session) charge(n int) error {
	if c.queued() > floodQueued {
		return errFlood
	}
	return c.overhead.spend(n)
}

// isIdle reports whether the client has not opened a stream yet. We open none.
func (c *session) isIdle(id uint32) bool { return id > c.lastID || id%2 == 0 }

// handle takes any frame but HEADERS. The caller holds the lock.
func (c *session) handle(frame http2.Frame) (err error) {
	cost := 1
	switch f := frame.(type) {
	case *http2.DataFrame:
		if size := len(f.Data()); c.streams[f.StreamID] != nil && (size > 0 || f.StreamEnded()) {
			cost = 0
		} else if size > 0 && size <= c.dropping {
			cost = 0
			c.dropping = c.dropping - size
		}

		err = c.handleData(f)

	case *http2.SettingsFrame:
		cost += f.NumSettings() / 8
		err = c.handleSettings(f)

	case *http2.WindowUpdateFrame:
		err = c.handleWindowUpdate(f)

	case *http2.RSTStreamFrame:
		if c.isIdle(f.StreamID) {
			return errProtocol
		} else if s := c.streams[f.StreamID]; s != nil {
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

	if c.streamWindow != before {
		for _, s := range c.streams {
			if err := c.charge(1); err != nil {
				return err
			} else if !s.addWindow(c.streamWindow - before) {
				return http2.ConnectionError(http2.ErrCodeFlowControl)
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
			return http2.ConnectionError(http2.ErrCodeFlowControl)
		}
		c.wakeSenders()
	case c.isIdle(f.StreamID):
		return errProtocol
	case s != nil && !s.addWindow(int64(f.Increment)):
		return http2.StreamError{StreamID: f.StreamID, Code: http2.ErrCodeFlowControl}
	}

	return nil
}
