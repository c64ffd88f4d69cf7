package checker

import (
	"context"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A ConnectFunc tries one TCP handshake. The text says why it has failed.
type ConnectFunc func(ctx context.Context, to Endpoint, timeout time.Duration) (Outcome, string)

// Connect is the ConnectFunc of real sockets. It chooses its source address as the Runner's checks do.
//
// It answers the SYN-ACK with a reset, so the server's program never gets a connection to log or to
// count against this host.
//
// When the time is up, it asks the kernel whether the SYN is still unanswered. So a process that got no CPU does not
// blame a server whose answer it has yet to read.
func (r *Runner) Connect(ctx context.Context, to Endpoint, timeout time.Duration) (Outcome, string) {
	c := &Check{Endpoint: to, VIPs: &r.vips, Timing: Timing{Timeout: timeout}}
	bind, err := c.source()
	if err != nil {
		return Inconclusive, reason(err)
	}

	var socket atomic.Pointer[syscall.RawConn]
	d := net.Dialer{KeepAlive: -1, Control: func(network, address string, raw syscall.RawConn) error {
		socket.Store(&raw)
		return errors.Join(c.control(network, address, raw), delayLastACK(raw))
	}}

	if bind.IsValid() {
		d.LocalAddr = net.TCPAddrFromAddrPort(bind)
	}

	d.SetMultipathTCP(false)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	ended := make(chan error, 1)
	go func() {
		conn, err := d.DialContext(ctx, "tcp", to.Addr.String())
		if err == nil {
			_ = closeAtOnce(conn) // before the delayed ACK leaves
		}
		ended <- err
	}()

	for {
		began := time.Now()
		select {
		case err := <-ended:
			return outcomeOf(err)
		case <-time.After(timeout):
		}

		switch raw := socket.Load(); {
		case raw == nil || !awaitsAnswer(*raw):
		case time.Since(began) > 2*timeout:
			return Inconclusive, "this machine was stalled"
		default:
			return Silent, noAnswerError(timeout).Error()
		}
	}
}

// delayLastACK makes the kernel hold back the third packet of a socket's handshake, for up to 200 ms. On a socket that
// connects, that is the effect of TCP_DEFER_ACCEPT.
func delayLastACK(raw syscall.RawConn) error {
	var failed error
	err := raw.Control(func(fd uintptr) {
		failed = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_DEFER_ACCEPT, 1)
	})
	return errors.Join(err, os.NewSyscallError("TCP_DEFER_ACCEPT", failed))
}

const tcpSynSent = 2 // TCP_SYN_SENT in netinet/tcp.h

// awaitsAnswer reports whether a socket has sent its SYN, and received nothing.
func awaitsAnswer(raw syscall.RawConn) (waits bool) {
	_ = raw.Control(func(fd uintptr) { // it fails for a closed socket, which waits for nothing
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		waits = err == nil && info.State == tcpSynSent
	})
	return waits
}

func outcomeOf(err error) (Outcome, string) {
	switch {
	case err == nil, errors.Is(err, unix.ECONNRESET): // a reset follows a complete handshake
		return Accepted, ""
	case errors.Is(err, unix.ECONNREFUSED):
		return Refused, reason(err)
	case errors.Is(err, unix.EHOSTUNREACH), errors.Is(err, unix.ENETUNREACH):
		return Silent, reason(err)
	}

	return Inconclusive, reason(err)
}
