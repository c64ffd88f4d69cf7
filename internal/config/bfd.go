package config

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A BFD is a bfd_instance block: a BFD session that monitors the path to a neighbour.
type BFD struct {
	At                  syntax.Position
	Name                string
	Neighbour, Source   netip.Addr // invalid Source: the route's source address
	MinRx, MinTx        time.Duration
	IdleTx              time.Duration // between packets while the session is not up
	Multiplier          int
	Passive             bool
	Multihop            bool // UDP port 4784 instead of 3784 (RFC 5883)
	TTL                 int  // or hop limit
	MaxHops             int  // routers that the neighbour's packets may cross; at most TTL, which means any number
	Weight              int  // the default for track_bfd lines
	Reverse             bool
	ForVRRP, ForServers bool // whether track_bfd and BFD_CHECK may use it
}

const (
	maxBFDName     = 31
	maxBFDInterval = math.MaxUint32 / 1000 // ms
)

var bfdRootRows = keyword.Table[Builder]{
	parse.Row("bfd_instance", "a neighbour to which the path is watched", (*Builder).readBFD),
}

var bfdKeywords = keyword.Table[Builder]{
	parse.Row("neighbor_ip neighbour_ip", "", func(b *Builder, s *syntax.Statement) {
		if a, ok := b.Address(s, b.Text(s)); ok {
			b.bfd.Neighbour = a
		} else {
			b.badBFD = true
		}
	}),
	parse.Row("source_ip", "source address of our packets; by default that of the route",
		func(b *Builder, s *syntax.Statement) {
			if a, ok := b.Address(s, b.Text(s)); ok {
				b.bfd.Source = a
			}
		}),
	parse.Row("min_rx", "shortest interval in ms at which the neighbour may send; 10 by default",
		milliseconds(1, func(b *Builder) *time.Duration { return &b.bfd.MinRx })),
	parse.Row("min_tx", "interval of our packets in ms; 10 by default",
		milliseconds(1, func(b *Builder) *time.Duration { return &b.bfd.MinTx })),
	parse.Row("idle_tx", "interval of our packets in ms while the session is down; 1000 by default, which is also the minimum",
		milliseconds(1000, func(b *Builder) *time.Duration { return &b.bfd.IdleTx })),
	parse.Row("multiplier", "number of intervals without a packet until the neighbour counts as down; 5 by default",
		parse.Int(1, 255, func(b *Builder) *int { return &b.bfd.Multiplier })),
	parse.Row("passive", "send nothing before the neighbour does",
		parse.Flag(func(b *Builder) *bool { return &b.bfd.Passive })),
	parse.Row("ttl hoplimit", "TTL of our packets; 255 by default, but 64 with IPv6, where routers expect 255",
		parse.Int(1, 255, func(b *Builder) *int { return &b.bfd.TTL })),
	parse.Row("max_hops",
		"how many routers the neighbour's packets may pass; 0 by default, -1 and 255 allow any number",
		parse.Int(-1, 255, func(b *Builder) *int { return &b.bfd.MaxHops })),
	parse.Row("multihop", "of version 2.3: use UDP port 4784, as RFC 5883 says; set max_hops too",
		parse.Bool(func(b *Builder) *bool { return &b.bfd.Multihop })),
	parse.Row("weight", "N [reverse]: the weight for each track_bfd line that has no weight", func(b *Builder, s *syntax.Statement) {
		if n, reverse, ok := b.Weight(s, s.Values(), 253); ok {
			b.bfd.Weight = n
			b.bfd.Reverse = reverse
		}
	}),
	parse.Row("vrrp", "use the session only for track_bfd. With neither vrrp nor checker, it serves track_bfd and BFD_CHECK",
		parse.Flag(func(b *Builder) *bool { return &b.bfd.ForVRRP })),
	parse.Row("checker", "use the session for BFD_CHECK", parse.Flag(func(b *Builder) *bool { return &b.bfd.ForServers })),
}

// milliseconds returns a readFunc for a time in milliseconds, with up to three decimals.
func milliseconds(least float64, at func(*Builder) *time.Duration) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		text := b.Text(s)
		if text == "" {
			return
		}

		ms, err := strconv.ParseFloat(text, 64)
		if err != nil || !(ms >= least && ms <= maxBFDInterval) {
			b.Errorf(s, "%q: expected %v to %v milliseconds", text, least, maxBFDInterval)
			return
		}

		*at(b) = time.Duration(math.Round(ms*1000)) * time.Microsecond
	}
}

func (b *Builder) readBFD(s *syntax.Statement) {
	name := b.Text(s)
	switch {
	case name == "":
		return
	case len(name) > maxBFDName:
		b.Errorf(s, "%s: expected a name of %d letters at most: it is ignored", name, maxBFDName)
		isKnown := func(s syntax.Statement) bool { return bfdKeywords.Find(s.Keyword()) != nil }
		// keepalived still reports unknown keywords.
		parse.Lines(b, "bfd_instance", bfdKeywords, slices.DeleteFunc(slices.Clone(s.Block), isKnown))
		return
	case slices.ContainsFunc(b.Config.BFD, func(x BFD) bool { return x.Name == name }):
		b.Errorf(s, "%s is already defined: this one is ignored", name)
		return
	case b.bfds[name] != nil:
		b.Errorf(s, "%s is already defined, but can't be used: this one replaces it", name)
	}

	b.bfd = &BFD{
		At:         s.At,
		Name:       name,
		MinRx:      10 * time.Millisecond,
		MinTx:      10 * time.Millisecond,
		IdleTx:     time.Second,
		Multiplier: 5,
	}

	b.badBFD = false
	parse.BlockOrEmpty(b, "bfd_instance", bfdKeywords, s)
	b.bfds[name] = b.bfd // even if it is unusable: its trackers then see it as down, as in keepalived

	if b.finishBFD(s) {
		b.Config.BFD = append(b.Config.BFD, *b.bfd)
	}

	b.bfd = nil
}

// finishBFD applies the defaults to the current bfd_instance, and reports whether it is usable.
func (b *Builder) finishBFD(s *syntax.Statement) bool {
	x := b.bfd
	if !x.ForVRRP && !x.ForServers {
		x.ForVRRP = true
		x.ForServers = true
	}

	defaultTTL := x.TTL == 0
	if defaultTTL {
		x.TTL = 255
		if x.Neighbour.Is6() {
			x.TTL = 64
		}
	}

	if x.MaxHops < 0 {
		x.MaxHops = 255
	}

	switch {
	case b.badBFD:

	case !x.Neighbour.IsValid():
		b.Errorf(s, "%s has no neighbor_ip: it is ignored", x.Name)

	case x.Source.IsValid() && x.Source.Is4() != x.Neighbour.Is4():
		b.Errorf(s, "%s: source_ip %s and neighbor_ip %s have different address families: it is ignored",
			x.Name, x.Source, x.Neighbour)

	case slices.ContainsFunc(b.Config.BFD, x.clashes):
		b.Errorf(s, "%s: another bfd_instance has the same addresses: this one is ignored", x.Name)

	default:
		if x.MaxHops > x.TTL {
			b.Errorf(s, "%s: max_hops %d is more than the TTL %d: it is set to the TTL", x.Name, x.MaxHops, x.TTL)
			x.MaxHops = x.TTL
		}

		if defaultTTL && x.Neighbour.Is6() && !x.Multihop { // RFC 5881, Section 5
			b.Note(s,
				x.Name+" sends with hop limit 64, which routers refuse: set hoplimit 255, also on a keepalived or Drover neighbour")
		}
		if x.Multihop && x.MaxHops == 0 {
			b.Note(s, x.Name+" has multihop, but refuses packets that have passed a router: set max_hops")
		}

		return true
	}

	return false
}

// AddBFD returns the name of the session for x's addresses. If the file has none, it adds x under a name that is free.
func (b *Builder) AddBFD(x BFD) string {
	if i := slices.IndexFunc(b.Config.BFD, x.clashes); i >= 0 {
		return b.Config.BFD[i].Name
	}

	for b.bfds[x.Name] != nil {
		x.Name += "+"
	}

	b.Config.BFD = append(b.Config.BFD, x)
	return x.Name
}

// clashes reports whether two sessions have addresses so alike that a neighbour's first packet could belong to either.
func (x *BFD) clashes(other BFD) bool {
	sourcesDiffer := x.Source.IsValid() && other.Source.IsValid() && x.Source != other.Source
	return x.Neighbour == other.Neighbour && x.Multihop == other.Multihop && !sourcesDiffer
}

func (p *Writer) bfd(x *BFD) {
	p.Block("BFD", x.Name, func() {
		p.Value("neighbour", x.Neighbour.String())
		if x.Source.IsValid() {
			p.Value("source", x.Source.String())
		}

		p.Value("least interval heard", x.MinRx)
		p.Value("interval", x.MinTx)
		p.Value("interval while down", x.IdleTx)
		p.Value("multiplier", x.Multiplier)
		p.Value("passive", x.Passive)
		p.Value("multihop", x.Multihop)
		p.Value("TTL", x.TTL)
		p.Value("hops at most", x.MaxHops)
	})
}
