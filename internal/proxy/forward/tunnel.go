package forward

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

// minTunnelTimeout lets a WebSocket without pings stay open under the default timeout.
const minTunnelTimeout = time.Hour

// lastBytesTimeout is how long one side of a tunnel may take for the last bytes of a side that has left.
const lastBytesTimeout = 30 * time.Second

// errLeft means that the receiving side of a tunnel has left. What it has sent can still be read.
var errLeft = errors.New("the other side has left")

// runTunnel sends each side its first bytes, and then copies in both directions until the
// connections end. It returns how many bytes it has read from the client and from the server.
func (x *exchange) runTunnel(client, server net.Conn, toClient, toServer []byte, closeBoth func()) (in, out int64) {
	// The rule's tunnel timeout, if it has one, replaces all other timeouts.
	override := x.transfer().Tunnel
	t := &tunnel{timeout: cmp.Or(override, max(x.timeout, minTunnelTimeout)), close: closeBoth}
	c := side{client, cmp.Or(override, x.clientRead()), cmp.Or(override, x.clientWrite())}
	s := side{server, cmp.Or(override, x.serverRead()), cmp.Or(override, x.serverWrite())}

	unwatchHandler := context.AfterFunc(x.handler.closing, t.close)
	defer unwatchHandler()

	unwatchServer := x.attempt.server.AfterDown(t.close)
	defer unwatchServer()

	received := make(chan int64)
	go func() { received <- t.copy(s, c, toServer) }()
	out = t.copy(c, s, toClient)
	in = <-received

	if t.lastBytes != nil {
		tcp.AwaitDelivery(client)
		tcp.AwaitDelivery(server)
		t.lastBytes.Stop()
	}

	return in, out
}

// A side is one connection of a tunnel. Its readTimeout applies once the other side has closed its half.
type side struct {
	net.Conn
	readTimeout, writeTimeout time.Duration
}

// A tunnel ends when both sides have closed, when one fails, or when both are silent.
type tunnel struct {
	timeout    time.Duration
	close      func()
	reads      atomic.Uint64 // counts reads in both directions
	halfClosed atomic.Bool

	leaving   sync.Once
	lastBytes *time.Timer // nil until a side has left
}

// closeSoon bounds the time for the last bytes of a side that has left.
func (t *tunnel) closeSoon() {
	t.leaving.Do(func() { t.lastBytes = time.AfterFunc(lastBytesTimeout, t.close) })
}

// copy writes first, and then all that it reads. It returns the number of bytes read.
func (t *tunnel) copy(to, from side, first []byte) (total int64) {
	err := to.write(first)

	// A quiet connection waits with a small buffer, and a busy one borrows a large one.
	small := make([]byte, 2<<10)
	n := 0
	for err == nil {
		if n < len(small) {
			n, err = t.copyOnce(to, from, small)
		} else {
			large := copyBuffers.Get().(*[copySize]byte)
			n, err = t.copyOnce(to, from, large[:])
			copyBuffers.Put(large)
		}

		total += int64(n)
	}

	t.endDirection(to, err)
	return total
}

// endDirection passes a clean end on as a half-close. Anything else ends the other direction too.
func (t *tunnel) endDirection(to side, err error) {
	if err == io.EOF {
		err = to.closeWrite()
	}

	switch {
	case err == nil:
		// The other direction may be blocked in a read, with the deadline of an open tunnel.
		t.halfClosed.Store(true)
		_ = to.SetReadDeadline(time.Now().Add(to.readTimeout))
	case errors.Is(err, errLeft):
		t.closeSoon()
	case isReset(err):
		t.closeSoon()
		tcp.AwaitDelivery(to.Conn)
		t.close()
	default:
		t.close()
	}
}

// copyOnce passes on the bytes of one read.
func (t *tunnel) copyOnce(to, from side, buffer []byte) (int, error) {
	readsBefore := t.reads.Load()

	// The flag is read after the deadline is set, or that deadline could replace the one of a half-close.
	_ = from.SetReadDeadline(time.Now().Add(t.timeout))
	if t.halfClosed.Load() {
		_ = from.SetReadDeadline(time.Now().Add(from.readTimeout))
	}

	n, err := from.Read(buffer)
	if n > 0 {
		t.reads.Add(1)
		if err := to.write(buffer[:n]); err != nil {
			return n, err
		}
	}

	// A timeout does not count if the other direction has been active meanwhile.
	if errors.Is(err, os.ErrDeadlineExceeded) && t.reads.Load() != readsBefore {
		return n, nil
	}

	return n, err
}

// closeWrite closes the sending half of the connection.
func (s side) closeWrite() error {
	half, ok := s.Conn.(interface{ CloseWrite() error })
	if !ok {
		return errors.ErrUnsupported
	}
	return markLeft(half.CloseWrite())
}

func (s side) write(p []byte) error {
	if len(p) == 0 {
		return nil
	}

	_ = s.SetWriteDeadline(time.Now().Add(s.writeTimeout))
	_, err := s.Write(p)
	return markLeft(err)
}

// markLeft returns errLeft for a write that has met a reset.
func markLeft(err error) error {
	if isReset(err) {
		return errLeft
	}
	return err
}

func isReset(err error) bool {
	return errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ENOTCONN)
}
