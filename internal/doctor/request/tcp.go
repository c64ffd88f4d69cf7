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

func tcpByKernel(ctx context.Context, q *Request, source netip.Addr) (r Result) {
	d := net.Dialer{Timeout: q.Timeout, KeepAlive: -1, Control: func(_, _ string, raw syscall.RawConn) (err error) {
		var own unix.Sockaddr = &unix.SockaddrInet6{Addr: source.As16()}
		if source.Is4() {
			own = &unix.SockaddrInet4{Addr: source.As4()}
		}

		failed := raw.Control(func(fd uintptr) { // bind here, because a failed dial does not return its port
			err = unix.Bind(int(fd), own)
			r.From = netip.AddrPortFrom(source, probe.PortOf(int(fd)))
		})

		return errors.Join(failed, err)
	}}

	d.SetMultipathTCP(false)

	conn, err := d.DialContext(ctx, "tcp", q.To.String())
	if err != nil {
		return unopened(r.From, err)
	}
	defer conn.Close()

	r.Progress = q.Run(ctx, conn)
	return r
}

func tcpByPackets(ctx context.Context, q *Request, w way) Result {
	link, nextHop, err := w.resolve(ctx)
	if err != nil {
		return w.unresolved(err)
	}

	conn, err := probe.NewConn(w.link, link.MTU, nextHop, w.source, q.To)
	if err != nil {
		return NotSent(err.Error())
	}
	defer conn.Close()

	from := conn.LocalAddr().(*net.TCPAddr).AddrPort()
	if err := conn.Handshake(q.Timeout); err != nil {
		return unopened(from, err)
	}

	return Result{Progress: q.Run(ctx, conn), From: from}
}
