// Package request sends a client's request to a VIP for a director, also from a machine that has the VIP itself.
// See docs/design/director.md#client-checks.
package request

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A Request asks a machine to visit a service through its VIP.
type Request struct {
	checker.Visit
	To       netip.AddrPort `json:"to"`
	UDP      bool           `json:"udp,omitempty"`       // the service is of UDP, and not of TCP
	ByRouter bool           `json:"by_router,omitempty"` // hand it to the machine's gateway, even if the VIP is a neighbour
	// AtHome asks a real server to visit its own program, if the director sends the request back to it.
	AtHome bool `json:"at_home,omitempty"`
}

// Compile checks the request, and must be called before Send.
func (q *Request) Compile() error {
	if err := q.Visit.Compile(); err != nil {
		return err
	}

	if q.UDP && !q.Scheme().OverUDP() || !q.UDP && !q.Scheme().OverTCP() {
		return errors.New("the URL does not fit the service's protocol")
	}

	return nil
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

	if err := q.CheckRoots(); err != nil {
		return NotSent(err.Error())
	}

	byKernel, byPackets := tcpByKernel, tcpByPackets
	if q.UDP {
		byKernel, byPackets = udpByKernel, udpByPackets
	}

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

// unopened returns the result for a handshake that has failed, or a datagram that has got no reply.
// An error of this host means that nothing was sent.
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
