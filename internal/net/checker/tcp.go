package checker

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// tcpProber runs TCP_CHECK, which passes if the connection is established.
type tcpProber struct {
	check *Check
	to    unix.Sockaddr
	pool  *socketPool
	busy  atomic.Pointer[probeSocket] // the socket that is connecting
}

func newTCPProber(c *Check) *tcpProber {
	a := &tcpProber{check: c, pool: sockets4}
	if c.Addr.Addr().Is4() {
		a.to = &unix.SockaddrInet4{Port: int(c.Addr.Port()), Addr: c.Addr.Addr().As4()}
	} else {
		a.to = &unix.SockaddrInet6{Port: int(c.Addr.Port()), Addr: c.Addr.Addr().As16()}
		a.pool = sockets6
	}

	return a
}

func (a *tcpProber) probe(ctx context.Context) (int, bool, error) {
	c := a.check
	bind, err := c.source()
	if err != nil {
		return 0, false, c.explain(err)
	}

	if bind.IsValid() || c.Interface != "" || c.Mark != 0 || c.Socket != "" || c.Addr.Addr().Zone() != "" {
		conn, err := c.dialFrom(ctx, "tcp", bind)
		if err != nil {
			return 0, false, err
		}
		return 0, false, closeAtOnce(conn)
	}

	return 0, false, a.connectPooled(ctx)
}

// closeAtOnce ends a connection with RST: thousands of checks a second would leave tens of thousands of connections in
// TIME_WAIT, and run out of ports.
func closeAtOnce(conn net.Conn) error {
	if t, ok := conn.(*net.TCPConn); ok {
		if err := t.SetLinger(0); err != nil {
			return err
		}
	}
	return conn.Close()
}

// connectPooled connects and disconnects, cheaply enough for ten thousand probes a second. It reuses sockets, which
// stay registered with Go's poller: connecting to AF_UNSPEC resets the connection and keeps the socket (connect(2)).
func (a *tcpProber) connectPooled(ctx context.Context) error {
	socket, err := a.pool.take()
	if err != nil {
		return err
	}

	a.busy.Store(socket)
	defer a.busy.Store(nil)

	err = ctx.Err()
	if err == nil { // else interrupt may have come before there was a socket
		err = socket.connect(a.to, a.check.Timing.Timeout)
	}
	if err == nil && socket.disconnect() == nil {
		a.pool.put(socket)
		return nil
	}

	return errors.Join(a.check.explain(err), socket.file.Close())
}

// interrupt aborts a connect in progress.
func (a *tcpProber) interrupt() {
	if socket := a.busy.Load(); socket != nil {
		_ = socket.file.SetWriteDeadline(time.Now())
	}
}

// A probeSocket is a TCP socket that is reused for many probes.
type probeSocket struct {
	file *os.File
	raw  syscall.RawConn
}

// A socketPool holds the idle sockets of one address family.
type socketPool struct {
	family int

	mu   sync.Mutex // protects idle
	idle []*probeSocket
}

// maxIdle is how many idle sockets a pool keeps. Probes are spread over time, so few are in use at once.
const maxIdle = 256

var sockets4, sockets6 = &socketPool{family: unix.AF_INET}, &socketPool{family: unix.AF_INET6}

func (p *socketPool) take() (*probeSocket, error) {
	p.mu.Lock()
	if n := len(p.idle); n > 0 {
		k := p.idle[n-1]
		p.idle = p.idle[:n-1]
		p.mu.Unlock()
		return k, nil
	}
	p.mu.Unlock()

	fd, err := unix.Socket(p.family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}

	file := os.NewFile(uintptr(fd), "check")
	raw, err := file.SyscallConn()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}

	return &probeSocket{file, raw}, nil
}

func (p *socketPool) put(k *probeSocket) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if len(p.idle) == maxIdle {
		k.file.Close()
		return
	}

	p.idle = append(p.idle, k)
}

// connect waits until the connection is established, fails or times out.
func (k *probeSocket) connect(to unix.Sockaddr, timeout time.Duration) error {
	if err := k.file.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}

	var result error
	err := k.raw.Write(func(fd uintptr) bool {
		// A second connect(2) returns the result of the first.
		result = unix.Connect(int(fd), to)
		return result != unix.EINPROGRESS && result != unix.EALREADY && result != unix.EINTR
	})
	if err == nil && result != nil && result != unix.EISCONN {
		err = &net.OpError{Op: "connect", Net: "tcp", Err: os.NewSyscallError("connect", result)}
	}

	return err
}

func (k *probeSocket) disconnect() error {
	var result error
	err := k.raw.Control(func(fd uintptr) {
		var unspec unix.RawSockaddr // of family AF_UNSPEC, which is 0
		_, _, number := unix.RawSyscall(unix.SYS_CONNECT, fd, uintptr(unsafe.Pointer(&unspec)), unsafe.Sizeof(unspec))
		if number != 0 {
			result = number
		}
	})

	return errors.Join(err, result)
}
