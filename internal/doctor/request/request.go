// Package request sends a client's HTTP request to a VIP for a director, also from a machine that has the VIP itself.
// See docs/design/director.md#client-checks.
package request

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A Request asks a machine to fetch a page through a VIP.
type Request struct {
	checker.Visit
	To       netip.AddrPort `json:"to"`
	ByRouter bool           `json:"by_router,omitempty"` // hand it to the machine's gateway, even if the VIP is a neighbour
	// AtHome asks a real server to fetch the page from itself, if the director sends the request back to it.
	AtHome bool `json:"at_home,omitempty"`
}

// A Result says how far a request has got.
type Result struct {
	checker.Progress
	Reason string         `json:"reason,omitempty"`  // why it was not sent
	From   netip.AddrPort `json:"from,omitzero"`     // its source
	Router netip.Addr     `json:"router,omitzero"`   // the gateway that it was handed to
	AtHome bool           `json:"at_home,omitempty"` // it looped, and Progress is that of the server's request to itself
}

// NotSent returns the result of a request that could not be sent.
func NotSent(reason string) Result {
	return Result{Progress: checker.Progress{Stage: checker.NotSent}, Reason: reason}
}

// Send sends a compiled request from this host. It needs CAP_NET_RAW and CAP_NET_ADMIN if the host has the VIP too, or
// if the router is a detour.
func Send(ctx context.Context, q *Request) Result {
	ctx, cancel := context.WithTimeout(ctx, q.Limit())
	defer cancel()

	h, err := readHost(q.To.Addr())
	if err != nil {
		return NotSent(err.Error())
	}

	w, err := h.wayTo(q.To.Addr(), q.ByRouter)
	if err != nil {
		return NotSent(err.Error())
	}

	var r Result
	if w.plain {
		r = byKernel(ctx, q, w.source)
	} else {
		r = byPackets(ctx, q, w)
	}

	if r.Stage == checker.Looped && q.AtHome && h.hasVIP {
		r.Progress = byKernel(ctx, q, w.source).Progress
		r.AtHome = true
	}

	if q.ByRouter {
		r.Router = w.nextHop
	}

	return r
}

func byKernel(ctx context.Context, q *Request, source netip.Addr) (r Result) {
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

func byPackets(ctx context.Context, q *Request, w way) Result {
	link, err := net.InterfaceByIndex(w.link)
	if err != nil {
		return NotSent(err.Error())
	}

	var nextHop probe.MAC
	if len(link.HardwareAddr) == len(nextHop) {
		owners, err := resolve(ctx, probe.Query{
			Link:   probe.Link{Index: w.link, MAC: probe.MAC(link.HardwareAddr)},
			Sender: w.source,
			Target: w.nextHop,
		})
		if err != nil {
			return NotSent(err.Error())
		}
		if len(owners) == 0 {
			return unopened(netip.AddrPortFrom(w.source, 0), syscall.EHOSTUNREACH)
		}

		nextHop = owners[0]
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

func resolve(ctx context.Context, q probe.Query) ([]probe.MAC, error) {
	session, err := probe.Open(q.Target.Is4())
	if err != nil {
		return nil, err
	}
	defer session.Close()
	return session.Resolve(ctx, []probe.Query{q})[q], nil
}

// unopened returns the result for a handshake that has failed. An error of this host means that nothing was sent.
func unopened(from netip.AddrPort, err error) Result {
	r := Result{From: from}
	timeout, _ := errors.AsType[net.Error](err)
	switch {
	case errors.Is(err, probe.ErrLooped):
		r.Stage = checker.Looped
	case errors.Is(err, syscall.ECONNREFUSED):
		r.Stage = checker.SYNRefused
	case errors.Is(err, syscall.ECONNRESET):
		r.Stage = checker.Closed
	case timeout != nil && timeout.Timeout(), errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH), errors.Is(err, syscall.EACCES):
		r.Stage = checker.NoSYNACK // the errnos stand for ICMP errors
	default:
		return NotSent(err.Error())
	}

	return r
}
