package probe

import (
	"errors"
	"net/netip"

	"golang.org/x/sys/unix"
)

// Accepts reports whether a new TCP or UDP socket on one of the host's IPv4 addresses gets a packet
// from 127.0.0.1. That packet passes netfilter's input hook, as one from outside does.
func Accepts(addr netip.Addr) (bool, error) {
	if tcp, err := accepts(addr, unix.SOCK_STREAM); tcp || err != nil {
		return tcp, err
	}
	return accepts(addr, unix.SOCK_DGRAM)
}

func accepts(addr netip.Addr, kind int) (bool, error) {
	var sockets []int
	for _, a := range []netip.Addr{addr, netip.AddrFrom4([4]byte{127, 0, 0, 1})} {
		fd, err := unix.Socket(unix.AF_INET, kind|socketFlags, 0)
		if err != nil {
			return false, err
		}
		defer unix.Close(fd)

		if err := unix.Bind(fd, sockaddr(netip.AddrPortFrom(a, 0))); err != nil {
			return false, err
		}

		sockets = append(sockets, fd)
	}

	server, client := sockets[0], sockets[1]
	to, err := unix.Getsockname(server)
	if err != nil {
		return false, err
	}

	if kind == unix.SOCK_DGRAM {
		err = unix.Sendto(client, []byte{0}, 0, to)
	} else {
		err = unix.Listen(server, 1)
		if err == nil {
			err = unix.Connect(client, to)
		}
	}

	if err != nil && !errors.Is(err, unix.EINPROGRESS) {
		return false, err
	}

	const milliseconds = 50 // lo delivers while we send
	for {
		if n, err := unix.Poll([]unix.PollFd{{Fd: int32(server), Events: unix.POLLIN}}, milliseconds); !errors.Is(err, unix.EINTR) {
			return n > 0, err
		}
	}
}
