// Package bgpconf reads the block bgp, and fits the announced virtual servers to several active directors.
package bgpconf

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Part defines the block bgp.
var Part = &config.Part{
	Keyword: "bgp",
	Help:    "announces the VIPs to routers, so that all directors are active",
	Sections: func() []keyword.Section {
		return []keyword.Section{
			bgpKeywords.Section("bgp"),
			bgpNeighborKeywords.Section("neighbor"),
		}
	},
	ShowErrors: true,
	Begin:      func(b *config.Builder) config.PartBuilder { return &builder{Builder: b} },
	Write:      write,
}

// Of returns the bgp block of a configuration, or nil.
func Of(c *config.Config) *BGP { return config.Get[*BGP](c) }

type builder struct {
	*config.Builder
	bgp *BGP // nil until its block begins
}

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
	// WithdrawWithoutQuorum means that a VIP without a quorum does not stay as a last resort.
	WithdrawWithoutQuorum bool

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

var bgpKeywords = keyword.Table[builder]{
	parse.Once("local_as", "the directors' AS number; required",
		asNumber(func(b *builder) *uint32 { return &b.bgp.AS })),
	parse.Once("router_id",
		"an IPv4 address that differs on each director; default: derived from the director's address in each session",
		func(b *builder, s *syntax.Statement) {
			if a, ok := b.hostAddress(s, b.Text(s)); ok && a.Is6() {
				b.Errorf(s, "%s: expected an IPv4 address", a)
			} else if ok {
				b.bgp.RouterID = a
			}
		}),
	parse.Row("neighbor", "ADDRESS { ... }: a router; may be repeated", (*builder).readBGPNeighbor),
	parse.Row("vip",
		"ADDRESS [fwmark N] to announce, one line for each; by default all VIPs that no vrrp_instance holds",
		(*builder).readBGPVIP),
	parse.Row("community", "AS:VALUE... or no-export, for all routes", (*builder).readCommunities),
	parse.Once("med", "multi-exit discriminator: routers prefer the directors with the lowest value",
		func(b *builder, s *syntax.Statement) {
			if n, ok := b.Number(s, 0, math.MaxUint32); ok {
				b.bgp.MED = new(uint32(n))
			}
		}),
	parse.Once("graceful_restart",
		"seconds for which routers keep the routes of a director that restarts or has died; only for a single director",
		secondsIn(1, 4095, func(b *builder) *time.Duration { return &b.bgp.GracefulRestart })),
	parse.Once("withdraw_delay", "seconds that a stopping director waits after it has withdrawn its routes; default: 1",
		secondsIn(0, 10, func(b *builder) *time.Duration { return &b.bgp.WithdrawDelay })),
	parse.Row("withdraw_without_quorum",
		"withdraws a VIP whose pool has no quorum, even if no other director is known to announce "+
			"the VIP. Use it if the routers also have a route to another site",
		parse.Bool(func(b *builder) *bool { return &b.bgp.WithdrawWithoutQuorum })),
}

// Read implements config.PartBuilder.
func (b *builder) Read(s *syntax.Statement) {
	if b.bgp != nil {
		b.Errorf(s, "it is already set: this one is ignored")
		return
	}

	c := &BGP{At: s.At, WithdrawDelay: time.Second}
	b.bgp = c
	b.ChoosesScheduler = true
	parse.Block(b, "bgp", bgpKeywords, s)

	switch { // the block stays: the director must not count as ready, and its services must keep their form
	case c.AS == 0:
		b.Errorf(s, "expected local_as in it: nothing is announced")
		c.Neighbors = nil
	case len(c.Neighbors) == 0:
		b.Errorf(s, "expected a neighbor in it: nothing is announced")
	}
}

func asNumber(at func(*builder) *uint32) func(*builder, *syntax.Statement) {
	return func(b *builder, s *syntax.Statement) {
		if n, ok := b.Number(s, 1, math.MaxUint32-1); ok {
			*at(b) = uint32(n)
		}
	}
}

// secondsIn returns a read function for a time from low to high seconds, which may have a unit.
func secondsIn(low, high time.Duration, at func(*builder) *time.Duration) func(*builder, *syntax.Statement) {
	return func(b *builder, s *syntax.Statement) {
		if d, ok := b.OwnTimer(s, 0); ok && (d < low*time.Second || d > high*time.Second) {
			b.Errorf(s, "%q: expected %d to %d seconds", s.Words[1], low, high)
		} else if ok {
			*at(b) = d
		}
	}
}

// hostAddress parses the address of one host. An empty text is an error that was reported.
func (b *builder) hostAddress(s *syntax.Statement, text string) (netip.Addr, bool) {
	a, ok := parse.Addr(text)
	ok = ok && config.InvalidAddress(a) == ""
	if !ok && text != "" {
		b.Errorf(s, "%q: expected the address of one host, and no link-local one", text)
	} else if p, err := netip.ParsePrefix(text); err == nil && !p.IsSingleIP() {
		b.Add(s.Advise(text + ": expected one host, not a network: only " + a.String() + " is used"))
	}

	return a, ok
}

func (b *builder) readBGPVIP(s *syntax.Statement) {
	vip := listedVIP{at: s.At}
	values := s.Values()

	ok := true
	if len(values) == 3 && values[1] == "fwmark" {
		var mark int
		mark, ok = b.NumberIn(s, values[2], 1, math.MaxUint32)
		vip.mark = uint32(mark)
	} else if len(values) != 1 {
		b.Errorf(s, "expected ADDRESS [fwmark N]")
		ok = false
	}

	if ok {
		vip.addr, _ = b.hostAddress(s, values[0])
	}

	b.bgp.listed = append(b.bgp.listed, vip) // even a bad one: it must not turn the list into "all VIPs"
}

const noExport = 0xFFFFFF01 // RFC 1997

func (b *builder) readCommunities(s *syntax.Statement) {
	b.Text(s) // This reports a line without a value.

	for _, text := range s.Values() {
		community, ok := parseCommunity(text)
		switch {
		case !ok:
			b.Errorf(s, "%q: expected no-export, or two numbers up to 65535, as in 64512:100", text)
		case len(b.bgp.Communities) == maxCommunities:
			b.Errorf(s, "%s: expected at most %d communities", text, maxCommunities)
			return
		case !slices.Contains(b.bgp.Communities, community):
			b.bgp.Communities = append(b.bgp.Communities, community)
		}
	}
}

// parseCommunity parses "AS:VALUE" or "no-export".
func parseCommunity(text string) (uint32, bool) {
	if text == "no-export" {
		return noExport, true
	}

	first, second, _ := strings.Cut(text, ":")
	as, asErr := strconv.ParseUint(first, 10, 16)
	value, valueErr := strconv.ParseUint(second, 10, 16)
	return uint32(as<<16 | value), asErr == nil && valueErr == nil
}
