package proxy

import (
	"cmp"
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/slots"
)

// How long a client may go on sending once it has acknowledged all bytes: in all, and in silence.
// These are nginx's defaults.
const (
	lingerTime    = 30 * time.Second
	lingerSilence = 5 * time.Second
)

// The pauses between two looks at a socket's send queue. The kernel has no event for an empty queue.
const (
	firstQueuePause = 10 * time.Millisecond
	lastQueuePause  = time.Second
)

// maxSlotless is how many lingering connections give up their slots. Their files are among spareFiles.
const maxSlotless = spareFiles / 2

// Linger makes Close wait for a client that may still be sending. A closed socket answers any byte
// with a reset, which drops the rest of the response (RFC 9112, Section 9.6).
func (c *clientConn) Linger() { c.lingers.Store(true) }

func (c proxiedConn) Linger() { c.tcp.Linger() }
func (c *replayConn) Linger() { clientOf(c).Linger() }

// SetLinger with 0 seconds makes Close reset the connection at once, even after Linger.
func (c *clientConn) SetLinger(seconds int) error {
	c.abrupt.Store(seconds == 0)
	return c.Conn.SetLinger(seconds)
}

// Close ends all reads and writes, and does not block. The socket itself may linger.
func (c *clientConn) Close() error {
	c.closing.Do(func() {
		if !c.mustLinger() || c.startLingering() != nil {
			c.listener.limiter.Release(&c.slot)
		}
	})

	return c.Conn.Close()
}

func (c *clientConn) mustLinger() bool {
	if c.abrupt.Load() {
		return false
	}

	// After a reload, an upgrade or a stop, we close connections whose clients don't expect it.
	return c.lingers.Load() || c.listener.isClosed() && unacknowledged(c) > 0
}

// startLingering ends the sending half, and keeps the socket open on another goroutine. That goroutine
// has its own descriptor, so the connection's users can neither read its bytes nor move its deadlines.
func (c *clientConn) startLingering() error {
	if err := c.CloseWrite(); err != nil {
		return err
	}

	file, err := duplicate(c)
	if err != nil {
		return err
	}

	// A closed listener gets no more clients, so its last responses may use the reserved files.
	l := c.listener
	if !l.isClosed() && slots.CheckConn(file) != nil {
		file.Close()
		return syscall.EMFILE
	}

	c.lingering.Store(file)
	if l.proxy.lingering.Add(1) <= maxSlotless {
		l.limiter.Release(&c.slot)
	}

	go func() {
		defer l.proxy.lingering.Add(-1)
		defer l.limiter.Release(&c.slot)
		defer file.Close()

		unwatch := context.AfterFunc(l.proxy.hurry, func() { file.Close() })
		defer unwatch()

		queued := func() int { return unacknowledged(file) }
		received, err := awaitDelivery(file, queued, l.deliveryTimeout)
		if err == nil && (received || c.lingers.Load()) {
			awaitSilence(file)
		}
	}()

	return nil
}

// A timedReader is the receiving half of a socket.
type timedReader interface {
	Read(p []byte) (int, error)
	SetReadDeadline(t time.Time) error
}

// awaitDelivery drops what arrives until no byte is queued, and reports whether anything arrived. It
// fails if the client closes, which rules out a reset, or takes no byte within the timeout.
func awaitDelivery(conn timedReader, queued func() int, timeout time.Duration) (received bool, err error) {
	buffer := make([]byte, 16<<10)
	pause := firstQueuePause
	progressed := time.Now()

	for left := queued(); left > 0; {
		_ = conn.SetReadDeadline(time.Now().Add(pause)) // fails only where Read does
		pause = min(2*pause, lastQueuePause)

		_, err := conn.Read(buffer)
		if err == nil {
			received = true
		} else if !errors.Is(err, os.ErrDeadlineExceeded) {
			return received, err
		}

		if now := queued(); now < left {
			left = now
			progressed = time.Now()
		} else if time.Since(progressed) >= timeout {
			return received, os.ErrDeadlineExceeded
		}
	}

	return received, nil
}

// awaitSilence drops what arrives until the client closes or is silent, for lingerTime at most.
func awaitSilence(conn timedReader) {
	buffer := make([]byte, 16<<10)
	end := time.Now().Add(lingerTime)

	for {
		timeout := min(lingerSilence, time.Until(end))
		_ = conn.SetReadDeadline(time.Now().Add(timeout)) // fails only where Read does

		if _, err := conn.Read(buffer); err != nil {
			return
		}
	}
}

// unacknowledged returns the bytes in a socket's send queue. A closed socket has none.
func unacknowledged(socket syscall.Conn) (queued int) {
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { queued, _ = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) })
	}
	return queued
}

// duplicate returns a second descriptor of a socket.
func duplicate(socket syscall.Conn) (*os.File, error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return nil, err
	}

	var copied int
	var dupErr error
	err = raw.Control(func(fd uintptr) { copied, dupErr = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) })
	if err := cmp.Or(err, dupErr); err != nil {
		return nil, err
	}

	return os.NewFile(uintptr(copied), "socket"), nil
}
