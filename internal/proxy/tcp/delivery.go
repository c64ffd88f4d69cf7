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

	socket, ok := conn.(syscall.Conn)
	for ok && isSending(socket) {
		time.Sleep(deliveryPause)
	}
}

func isSending(socket syscall.Conn) (sending bool) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return false
	}

	_ = raw.Control(func(fd uintptr) { // a closed socket sends nothing
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		sending = err == nil && info.State != stateClosed && info.Unacked+info.Notsent_bytes > 0
	})

	return sending
}
