package http1

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A probe looks into a socket without waiting and without allocating.
type probe struct {
	raw   syscall.RawConn // nil if the connection is no socket
	peek  func(fd uintptr)
	empty bool
	early [1]byte
}

func (p *probe) init(conn net.Conn) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return
	}

	p.raw, _ = socket.SyscallConn()
	p.peek = func(fd uintptr) {
		fds := [1]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
		var noWait unix.Timespec // so the scheduler need not know: see package tcp
		n, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&fds)), 1, uintptr(unsafe.Pointer(&noWait)), 0, 0, 0)
		p.empty = n == 0 && errno == 0
	}
}

// quiet reports whether the server has neither closed the idle connection nor sent anything on it. Such bytes would
// pass for the response to the next request, which may be another client's.
func (c *Conn) quiet() bool {
	if _, ok := c.conn.(*tls.Conn); ok {
		// TLS may hold records that it has already taken from the socket.
		_ = c.conn.SetReadDeadline(time.Unix(1, 0))
		if n, err := c.conn.Read(c.probe.early[:]); n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			return false
		}
	}

	return c.probe.raw == nil || c.probe.raw.Control(c.probe.peek) == nil && c.probe.empty
}
