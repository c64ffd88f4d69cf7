package request

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/doctor/probe"
)

func udpByKernel(ctx context.Context, q *Request, source netip.Addr) Result {
	level, option := unix.IPPROTO_IPV6, unix.IPV6_RECVERR
	if source.Is4() {
		level, option = unix.IPPROTO_IP, unix.IP_RECVERR
	}

	// Without the option, a socket that is not connected gets no ICMP errors.
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) (err error) {
		failed := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), level, option, 1) })
		return errors.Join(failed, err)
	}}

	socket, err := config.ListenPacket(ctx, "udp", netip.AddrPortFrom(source, 0).String())
	if err != nil {
		return NotSent(err.Error())
	}
	defer socket.Close()

	return exchange(ctx, q, socket)
}

func udpByPackets(ctx context.Context, q *Request, w way) Result {
	_, nextHop, err := w.resolve(ctx)
	if err != nil {
		return w.unresolved(err)
	}

	socket, err := probe.NewUDPConn(w.link, nextHop, w.source)
	if err != nil {
		return NotSent(err.Error())
	}
	defer socket.Close()

	return exchange(ctx, q, socket)
}

func exchange(ctx context.Context, q *Request, socket net.PacketConn) Result {
	from := socket.LocalAddr().(*net.UDPAddr).AddrPort()
	progress, err := q.RunUDP(ctx, socket, q.To)
	if err != nil {
		return unopened(from, err)
	}

	return Result{Progress: progress, From: from}
}
