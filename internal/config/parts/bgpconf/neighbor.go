package bgpconf

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A BGPNeighbor is a neighbor block: a router that gets our routes. Values are comparable.
type BGPNeighbor struct {
	Addr         netip.AddrPort
	AS           uint32
	Source       netip.Addr // invalid: the route's source address
	PasswordFile string     // for TCP MD5 (RFC 2385), or empty
	HoldTime     time.Duration
	Multihop     int // the TTL; 0: an external neighbor is on our link
	// NextHop4 and NextHop6 are invalid unless they are set. The session's own family defaults to its local address.
	NextHop4, NextHop6 netip.Addr
	BFD                string // the name of its session in Config.BFD, or empty

	wantsBFD bool
}

// Carries reports whether the neighbor gets routes of the address's family.
func (n *BGPNeighbor) Carries(vip netip.Addr) bool {
	sameFamily := vip.Is4() == n.Addr.Addr().Is4()
	hasNextHop := vip.Is4() && n.NextHop4.IsValid() || vip.Is6() && n.NextHop6.IsValid()
	return sameFamily || hasNextHop
}

func neighbor(b *builder) *BGPNeighbor { return &b.bgp.Neighbors[len(b.bgp.Neighbors)-1] }

var bgpNeighborKeywords = keyword.Table[builder]{
	parse.Once("remote_as", "the router's AS number; required",
		asNumber(func(b *builder) *uint32 { return &neighbor(b).AS })),
	parse.Once("port", "the router's TCP port; default: 179", func(b *builder, s *syntax.Statement) {
		if port, ok := b.Number(s, 1, 65535); ok {
			neighbor(b).Addr = netip.AddrPortFrom(neighbor(b).Addr.Addr(), uint16(port))
		}
	}),
	parse.Once("source_ip", "the director's address in the session; default: the source address of the route to the router",
		func(b *builder, s *syntax.Statement) {
			if a, ok := b.hostAddress(s, b.Text(s)); ok && a.Is4() != neighbor(b).Addr.Addr().Is4() {
				b.Errorf(s, "%s: expected the neighbor's address family", a)
			} else if ok {
				neighbor(b).Source = a
			}
		}),
	parse.Once("password_file", "file with the session's TCP MD5 password",
		parse.Path(func(b *builder) *string { return &neighbor(b).PasswordFile })),
	parse.Once("hold_time", "seconds of silence that end the session; default: 9",
		secondsIn(3, 65535, func(b *builder) *time.Duration { return &neighbor(b).HoldTime })),
	parse.Once("multihop", "TTL, for a router that is not on the director's link",
		parse.Int(2, 255, func(b *builder) *int { return &neighbor(b).Multihop })),
	parse.Row("next_hop",
		"ADDRESS...: the routes' next hop, one for IPv4 and one for IPv6. By default, the next hop is the "+
			"director's address, and the router gets only the VIPs of that address family",
		func(b *builder, s *syntax.Statement) {
			b.Text(s)

			for _, text := range s.Values() {
				if a, ok := b.hostAddress(s, text); ok && a.Is4() {
					neighbor(b).NextHop4 = a
				} else if ok {
					neighbor(b).NextHop6 = a
				}
			}
		}),
	parse.Row("bfd", "BFD watches the router, and ends the session after 3 x 100 ms of silence. For other "+
		"timers, write a bfd_instance with the router as neighbor_ip",
		parse.Bool(func(b *builder) *bool { return &neighbor(b).wantsBFD })),
}

func (b *builder) readBGPNeighbor(s *syntax.Statement) {
	if len(s.Values()) != 1 {
		b.Errorf(s, "expected one address, and a block { ... }")
		return
	}

	a, ok := b.hostAddress(s, s.Words[1])
	c := b.bgp
	switch {
	case !ok:
	case slices.ContainsFunc(c.Neighbors, func(n BGPNeighbor) bool { return n.Addr.Addr() == a }):
		b.Errorf(s, "%s is already defined: this one is ignored", a)
	case len(c.Neighbors) == maxBGPNeighbors:
		b.Errorf(s, "%s: expected at most %d neighbors: it is ignored", a, maxBGPNeighbors)
	default:
		c.Neighbors = append(c.Neighbors, BGPNeighbor{Addr: netip.AddrPortFrom(a, 179), HoldTime: 9 * time.Second})
		parse.Block(b, "neighbor", bgpNeighborKeywords, s)
		if neighbor(b).AS == 0 {
			b.Errorf(s, "%s: expected remote_as in it: it is ignored", a)
			c.Neighbors = c.Neighbors[:len(c.Neighbors)-1]
		}
	}
}

// linkBFD links a neighbor to the bfd_instance with its address, and adds one if the file has none.
func (b *builder) linkBFD(n *BGPNeighbor) {
	const interval = 100 * time.Millisecond
	n.BFD = b.AddBFD(config.BFD{
		At:         b.bgp.At,
		Name:       "bgp-" + n.Addr.Addr().String(),
		Neighbour:  n.Addr.Addr(),
		Source:     n.Source,
		MinRx:      interval,
		MinTx:      interval,
		IdleTx:     time.Second,
		Multiplier: 3,
		TTL:        255,
		Multihop:   n.Multihop > 0,
		MaxHops:    n.Multihop,
	})
}
