package tcp

import (
	"crypto/tls"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// deliveryPause is the time between two looks at a socket. The kernel has no event for an empty send queue.
const deliveryPause = 20 * time.Millisecond

// stateClosed is the kernel's TCP_CLOSE, the state of a socket after a reset.
const stateClosed = 7

// AwaitDelivery waits until the peer has acknowledged all bytes, or the connection is closed or reset. Closing a socket
// with unread bytes would drop those that it has yet to send.
func AwaitDelivery(conn net.Conn) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}

	for isSending(conn) {
		time.Sleep(deliveryPause)
	}
}

func isSending(conn net.Conn) bool {
	info, ok := infoOf(conn)
	return ok && info.State != stateClosed && info.Unacked+info.Notsent_bytes > 0
}

// IsBroken reports whether the kernel has ended a TCP connection, as it does after a reset.
func IsBroken(conn net.Conn) bool {
	info, ok := infoOf(conn)
	return ok && info.State == stateClosed
}

// infoOf returns the kernel's view of a connection. It reports false unless conn is an open TCP socket.
func infoOf(conn net.Conn) (info *unix.TCPInfo, ok bool) {
	socket, isSocket := conn.(syscall.Conn)
	if !isSocket {
		return nil, false
	}

	raw, err := socket.SyscallConn()
	if err != nil {
		return nil, false
	}

	_ = raw.Control(func(fd uintptr) { // it fails only on a closed socket
		info, err = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		ok = err == nil
	})

	return info, ok
}
