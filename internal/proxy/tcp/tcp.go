// Package tcp reads and writes TCP connections with less CPU than package net.
//
// Go's sockets never block, but package net announces each system call to the scheduler as one that
// might. That wakes the runtime's monitor thread, which then hands the goroutines to another thread
// if the call takes 20 µs, as sending often does. A Conn makes its calls unannounced, and still
// waits in Go's poller, so deadlines and Close work as usual.
package tcp

import (
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// mostPerCall bounds the bytes of one system call, because the garbage collector waits for an unannounced call.
const mostPerCall = 256 << 10

// A Conn is a net.TCPConn with its own Read and Write.
type Conn struct {
	*net.TCPConn
	raw      syscall.RawConn
	in, out  transfer
	more     bool // see More
	sendStep func(fd uintptr) (done bool)
}

// A transfer is the Read or the Write in progress. It lives in the Conn, so that neither allocates.
type transfer struct {
	step func(fd uintptr) (done bool)

	mu    sync.Mutex // held for the whole Read or Write; protects what follows
	data  []byte
	n     int
	errno syscall.Errno
}

// New wraps an open connection.
func New(conn *net.TCPConn) *Conn {
	c := &Conn{TCPConn: conn}
	c.raw, _ = conn.SyscallConn() // fails only for nil
	c.in.step = c.receive
	c.out.step = c.send
	c.sendStep = c.sendThenWait
	return c
}

func (c *Conn) Read(p []byte) (int, error) {
	if len(p) == 0 || raceDetector {
		return c.TCPConn.Read(p)
	}

	n, err := c.run(&c.in, "read", p, syscall.RawConn.Read)
	if n == 0 && err == nil {
		return 0, io.EOF
	}

	return n, err
}

func (c *Conn) Write(p []byte) (int, error) {
	if len(p) == 0 || raceDetector {
		return c.TCPConn.Write(p)
	}
	return c.run(&c.out, "write", p, syscall.RawConn.Write)
}

// More says whether more follows each Write at once. The kernel then keeps a packet that is not full for up to 200 ms.
func (c *Conn) More(follows bool) { c.more = follows }

// SendAndWait sends as much of a request as the socket takes at once, and returns the count. If that is
// all, it waits for the answer or the read deadline. A Read right after a Write would first find
// nothing. Go's poller forgets what came before the call, so nothing may have come.
func (c *Conn) SendAndWait(request []byte) int {
	if raceDetector {
		return 0
	}
	n, _ := c.run(&c.out, "write", request, func(raw syscall.RawConn, _ func(uintptr) bool) error { return raw.Read(c.sendStep) }) // Write and Read find the error again
	return n
}

func (c *Conn) sendThenWait(fd uintptr) bool {
	t := &c.out
	return t.n == len(t.data) || !c.send(fd) || t.errno != 0
}

// run repeats a transfer's step until it is done. It returns the same errors as package net, because
// callers inspect them.
func (c *Conn) run(t *transfer, op string, p []byte, poll func(syscall.RawConn, func(uintptr) bool) error) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.data = p
	t.n = 0
	t.errno = 0

	err := poll(c.raw, t.step)
	t.data = nil

	if failed, ok := err.(*net.OpError); ok {
		failed.Op = op
	} else if t.errno != 0 {
		err = &net.OpError{
			Op:     op,
			Net:    "tcp",
			Source: c.LocalAddr(),
			Addr:   c.RemoteAddr(),
			Err:    os.NewSyscallError(op, t.errno),
		}
	}

	return t.n, err
}

func (c *Conn) receive(fd uintptr) bool { return c.in.call(unix.SYS_RECVFROM, fd, 0) }

func (c *Conn) send(fd uintptr) bool {
	t := &c.out
	flags := uintptr(unix.MSG_NOSIGNAL)
	if c.more {
		flags |= unix.MSG_MORE
	}

	for t.n < len(t.data) && t.errno == 0 {
		if !t.call(unix.SYS_SENDTO, fd, flags) {
			return false
		}
	}

	return true
}

// call makes one system call for the rest of the data. It reports false if the socket is not ready.
func (t *transfer) call(number, fd, flags uintptr) bool {
	rest := t.data[t.n:]
	for {
		n, _, errno := unix.RawSyscall6(number, fd, uintptr(unsafe.Pointer(&rest[0])), uintptr(min(len(rest), mostPerCall)), flags|unix.MSG_DONTWAIT, 0, 0)
		switch errno {
		case unix.EINTR:
			continue
		case unix.EAGAIN:
			return false
		case 0:
			t.n += int(n)
		}

		t.errno = errno
		return true
	}
}
