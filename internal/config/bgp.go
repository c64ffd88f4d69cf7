package config

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// BGP is the bgp block. With it all directors are active: each announces the VIPs, and the routers spread the clients.
type BGP struct {
	At          syntax.Position
	AS          uint32
	RouterID    netip.Addr // invalid: derived from our address in each session
	Neighbors   []BGPNeighbor
	VIPs        []AnnouncedVIP
	Communities []uint32
	MED         *uint32
	// GracefulRestart is how long routers keep our routes after the session has broken; 0: not at all.
	GracefulRestart time.Duration
	// WithdrawDelay is how long a director that stops goes on syncing after its withdrawal.
	WithdrawDelay time.Duration

	listed []listedVIP
}

// An AnnouncedVIP is an address that BGP announces as a host route.
type AnnouncedVIP struct {
	Addr           netip.Addr
	VirtualServers []string // by name
}

// A listedVIP is a vip line.
type listedVIP struct {
	at   syntax.Position
	addr netip.Addr
	mark uint32 // of a virtual server that serves it, or 0
}

// Limits of the bgp block, which docs/limits.md lists.
const (
	maxBGPNeighbors = 64
	maxCommunities  = 32
)

func bgp(b *builder) *BGP { return drover(b).BGP }

var bgpBlock = &blockKind{name: "bgp", rows: []row{
	{"local_as", Acted, "the directors' AS number; required", asNumber(func(b *builder) *uint32 { return &bgp(b).AS })},
	{"router_id", Acted, "an IPv4 address that differs on each director; by default derived from our address in each session", func(b *builder, s *syntax.Statement) {
		if a, ok := b.hostAddress(s, b.text(s)); ok && a.Is6() {
			b.Errorf(s, "%s: expected an IPv4 address", a)
		} else if ok {
			bgp(b).RouterID = a
		}
	}},
	{"neighbor", Acted, "ADDRESS { ... }: a router; may be repeated", (*builder).readBGPNeighbor},
	{"vip", Acted, "ADDRESS [fwmark N] to announce, one line for each; by default all VIPs that no vrrp_instance holds", (*builder).readBGPVIP},
	{"community", Acted, "AS:VALUE... or no-export, for all routes", (*builder).readCommunities},
	{"med", Acted, "multi-exit discriminator: routers use the directors with the lowest", func(b *builder, s *syntax.Statement) {
		if n, ok := b.number(s, 0, math.MaxUint32); ok {
			bgp(b).MED = new(uint32(n))
		}
	}},
	{"graceful_restart", Acted, "seconds for which routers keep the routes of a director that restarts or has died; only for a single director", secondsIn(1, 4095, func(b *builder) *time.Duration { return &bgp(b).GracefulRestart })},
	{"withdraw_delay", Acted, "seconds that routers get to follow a withdrawal before the director stops; 1", secondsIn(0, 10, func(b *builder) *time.Duration { return &bgp(b).WithdrawDelay })},
}}

func (b *builder) readBGP(s *syntax.Statement) {
	if bgp(b) != nil {
		b.Errorf(s, "it is already set: this one is ignored")
		return
	}
	c := &BGP{At: s.At, WithdrawDelay: time.Second}
	drover(b).BGP = c
	opens(bgpBlock)(b, s)
	switch { // the block stays: the director must not count as ready, and its services must keep their form
	case c.AS == 0:
		b.Errorf(s, "expected local_as in it: nothing is announced")
		c.Neighbors = nil
	case len(c.Neighbors) == 0:
		b.Errorf(s, "expected a neighbor in it: nothing is announced")
	}
}

func asNumber(at func(*builder) *uint32) readFunc {
	return func(b *builder, s *syntax.Statement) {
		if n, ok := b.number(s, 1, math.MaxUint32-1); ok {
			*at(b) = uint32(n)
		}
	}
}

// secondsIn returns a readFunc for a time from low to high seconds, which may have a unit.
func secondsIn(low, high time.Duration, at func(*builder) *time.Duration) readFunc {
	return func(b *builder, s *syntax.Statement) {
		if d, ok := b.ownTimer(s, 0); ok && (d < low*time.Second || d > high*time.Second) {
			b.Errorf(s, "%q: expected %d to %d seconds", s.Words[1], low, high)
		} else if ok {
			*at(b) = d
		}
	}
}

// hostAddress parses the address of one host. An empty text is an error that was reported.
func (b *builder) hostAddress(s *syntax.Statement, text string) (netip.Addr, bool) {
	a, ok := parseAddress(text)
	if ok = ok && invalidAddress(a) == ""; !ok && text != "" {
		b.Errorf(s, "%q: expected the address of one host, and no link-local one", text)
	} else if p, err := netip.ParsePrefix(text); err == nil && !p.IsSingleIP() {
		b.Add(s.Advise(text + ": expected one host, not a network: only " + a.String() + " is used"))
	}
	return a, ok
}

func (b *builder) readBGPVIP(s *syntax.Statement) {
	vip, values, ok := listedVIP{at: s.At}, s.Values(), true
	if len(values) == 3 && values[1] == "fwmark" {
		var mark int
		mark, ok = b.numberIn(s, values[2], 1, math.MaxUint32)
		vip.mark = uint32(mark)
	} else if len(values) != 1 {
		b.Errorf(s, "expected ADDRESS [fwmark N]")
		ok = false
	}
	if ok {
		vip.addr, _ = b.hostAddress(s, values[0])
	}
	bgp(b).listed = append(bgp(b).listed, vip) // even a bad one: it must not turn the list into "all VIPs"
}

const noExport = 0xFFFFFF01 // RFC 1997

func (b *builder) readCommunities(s *syntax.Statement) {
	b.text(s)
	for _, text := range s.Values() {
		first, second, _ := strings.Cut(text, ":")
		as, badAS := strconv.ParseUint(first, 10, 16)
		value, badValue := strconv.ParseUint(second, 10, 16)
		c, community := bgp(b), uint32(as<<16|value)
		if text == "no-export" {
			community, badAS, badValue = noExport, nil, nil
		}
		switch {
		case badAS != nil || badValue != nil:
			b.Errorf(s, "%q: expected no-export, or two numbers up to 65535, as in 64512:100", text)
		case len(c.Communities) == maxCommunities:
			b.Errorf(s, "%s: expected at most %d communities", text, maxCommunities)
			return
		case !slices.Contains(c.Communities, community):
			c.Communities = append(c.Communities, community)
		}
	}
}
