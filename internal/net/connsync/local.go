package connsync

import (
	"net/netip"
	"time"

	"go4.org/netipx"
)

// A director that announces local addresses of FULLNAT names them to each peer after each hello. The body is a list of
// ranges: the first and the last address, 16 bytes each, with IPv4 mapped.
const (
	localRangeSize = 32
	maxLocalRanges = 32 // they fit the smallest MTU of IPv6
)

// sendLocal skips the peers of 0.3.0, which would warn of an unknown kind.
func (n *node) sendLocal(now time.Time) {
	if n.local == nil {
		return
	}

	ranges := n.local()
	var body []byte
	for _, r := range ranges[:min(len(ranges), maxLocalRanges)] {
		from, to := r.From().As16(), r.To().As16()
		body = append(append(body, from[:]...), to[:]...)
	}

	for _, o := range n.remotes {
		if len(body) > 0 && o.verified && !o.old {
			n.emit(now, o.address, frame{kind: kindLocal, body: body})
		}
	}
}

// takeLocal stores the ranges in a peer's datagram. Any error is a *Refusal.
func (o *remote) takeLocal(now time.Time, body []byte) error {
	if len(body)%localRangeSize != 0 {
		return refuse(ReasonLength, "local addresses of %d bytes", len(body))
	}

	o.local = nil
	o.localAt = now

	for ; len(body) > 0; body = body[localRangeSize:] {
		from := netip.AddrFrom16([16]byte(body))
		to := netip.AddrFrom16([16]byte(body[16:]))
		o.local = append(o.local, netipx.IPRangeFrom(from.Unmap(), to.Unmap()))
	}

	return nil
}

// currentLocal returns the peer's ranges, unless it has stopped naming them.
func (o *remote) currentLocal(now time.Time) []netipx.IPRange {
	if now.Sub(o.localAt) >= peerTimeout {
		return nil
	}
	return o.local
}
