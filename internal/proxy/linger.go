package proxy

import (
	"syscall"
	"time"
)

// How long the rest of an unwanted body is read: in all, and in silence. These are nginx's defaults.
const (
	lingerTime    = 30 * time.Second
	lingerSilence = 5 * time.Second
)

// lingering bounds the connections that linger. They have no slots, so their files are among spareFiles.
var lingering = make(chan struct{}, spareFiles/2)

// Linger makes Close wait for a client that is still sending. Closing with unread bytes resets the
// connection, and a client that reads only when it has sent all would lose its response (RFC 9112,
// Section 9.6).
func (c *clientConn) Linger() { c.lingers.Store(true) }

func (c proxiedConn) Linger() { c.tcp.Linger() }
func (c *replayConn) Linger() { clientOf(c).Linger() }

// SyscallConn lets package forward see how full the socket is.
func (c proxiedConn) SyscallConn() (syscall.RawConn, error) { return c.tcp.SyscallConn() }

// closeOrLinger does not block.
func (c *clientConn) closeOrLinger() error {
	if c.lingers.Swap(false) {
		select {
		case lingering <- struct{}{}:
			go func() {
				linger(c.Conn)
				<-lingering
			}()
			return nil
		default:
		}
	}

	return c.Conn.Close()
}

// linger ends the sending half, drops what still arrives, and closes.
func linger(conn halfCloser) {
	defer conn.Close()

	_ = conn.CloseWrite() // fails only where Read does
	defer time.AfterFunc(lingerTime, func() { conn.Close() }).Stop()

	buffer := make([]byte, 16<<10)
	for err := error(nil); err == nil; _, err = conn.Read(buffer) {
		_ = conn.SetReadDeadline(time.Now().Add(lingerSilence))
	}
}
