package checker

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"

	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// A process that has dropped root leaves some steps to its helper: scripts, pings, and connections
// with a mark, an interface or a source port. It reads the answers on those connections itself.

var helper *privsep.Process

// UseHelper names the helper that has called HandleChecks. Call it before any check runs.
func UseHelper(p *privsep.Process) { helper = p }

const (
	probeInHelper privsep.Method[checkID, Result] = "probe"
	dialInHelper  privsep.FileMethod[dialRequest] = "dial"
)

type dialRequest struct {
	Check checkID
	UDP   bool
}

// A checkID selects one of the helper's own checks.
type checkID struct {
	Key  Key // of what the helper uses, without the address
	Addr netip.AddrPort
}

func (c *Check) id() checkID {
	used := Check{Kind: c.Kind, Timing: Timing{Timeout: c.Timeout}, Endpoint: c.Endpoint, Misc: c.Misc}
	used.Addr = netip.AddrPort{}
	used.ProxyHeader = false
	return checkID{used.Key(), c.Addr}
}

func (c *Check) probesAsRoot() bool { return c.Kind == KindMisc || c.Kind == KindPing }
func (c *Check) dialsAsRoot() bool  { return c.Mark != 0 || c.Interface != "" || c.Bind.Port() != 0 }

// Allowed are the checks that a helper serves.
type Allowed map[checkID]Check

// Add allows a check. A check without an address or a port stands for any address or port, as the checks of found
// servers do.
func (a Allowed) Add(c Check) {
	if c.probesAsRoot() || c.dialsAsRoot() {
		a[c.id()] = c
		if role := c.Role(); role != nil && role.AdminPort != 0 {
			c.Addr = netip.AddrPortFrom(c.Addr.Addr(), role.AdminPort)
			a[c.id()] = c
		}
	}
}

func find(lists []Allowed, id checkID) (Check, bool) {
	for _, a := range lists {
		for _, addr := range []netip.AddrPort{id.Addr, netip.AddrPortFrom(netip.Addr{}, id.Addr.Port()), {}} {
			if c, ok := a[checkID{id.Key, addr}]; ok {
				c.Addr = id.Addr
				return c, true
			}
		}
	}

	return Check{}, false
}

// HandleChecks adds the calls that a parent makes after UseHelper.
func HandleChecks(h privsep.Handlers, allowed func() []Allowed) {
	probeInHelper.Handle(h, func(ctx context.Context, id checkID, _ []*os.File) (Result, error) {
		c, ok := find(allowed(), id)
		if !ok || !c.probesAsRoot() {
			return Result{}, privsep.ErrNotNamed
		}
		return Once(ctx, c, &VIPs{}), nil
	})

	dialInHelper.Handle(h, func(ctx context.Context, r dialRequest) (*os.File, error) {
		c, ok := find(allowed(), r.Check)
		if !ok || c.probesAsRoot() {
			return nil, privsep.ErrNotNamed
		}

		network := "tcp"
		if r.UDP {
			network = "udp"
		}

		conn, err := c.dialFrom(ctx, network, c.Bind)
		if err != nil {
			return nil, errors.New(reason(err))
		}
		defer conn.Close()

		return conn.(interface{ File() (*os.File, error) }).File()
	})
}

// helperProber leaves a whole probe to the helper.
type helperProber struct{ id checkID }

func (a helperProber) probe(ctx context.Context) (int, bool, error) {
	r, err := probeInHelper.Call(ctx, helper, a.id)
	if err == nil && !r.OK {
		err = errors.New(r.Reason)
	}
	return r.Weight, r.SetsWeight, err
}

func (c *Check) dialByHelper(ctx context.Context, network string) (net.Conn, error) {
	f, err := dialInHelper.Call(ctx, helper, dialRequest{c.id(), network == "udp"}, "check")
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return net.FileConn(f)
}
