package vrrpconf

import (
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// sourceRows are the keywords for the source and the destination of adverts.
var sourceRows = keyword.Table[Builder]{
	parse.Row("mcast_src_ip", "source of adverts", (*Builder).readSource),
	parse.Row("unicast_src_ip", "source of adverts to peers", func(b *Builder, s *syntax.Statement) {
		b.instance.unicastSet = true
		b.readSource(s)
	}),
	parse.Row("track_src_ip", "go to FAULT while the source address is missing",
		parse.Flag(func(b *Builder) *bool { return &b.instance.TrackSource })),
	parse.Row("mcast_dst_ip", "another group than 224.0.0.18 or ff02::12", (*Builder).readMulticast),
	parse.Row("unicast_peer", "ADDRESS [min_ttl N] [max_ttl N]: adverts go only to these peers",
		func(b *Builder, s *syntax.Statement) {
			b.instance.unicastSet = true
			b.WarnValues(s)
			parse.List(b, s, (*Builder).readPeer)
		}),
	parse.Row("unicast_ttl", "TTL of adverts to peers; 255 by default",
		parse.Int(0, 255, func(b *Builder) *int { return &b.instance.UnicastTTL })),
	parse.Row("unicast_fault_no_peer", "without peers, go to FAULT instead of using multicast",
		parse.Flag(func(b *Builder) *bool { return &b.instance.FaultNoPeer })),
	parse.Row("check_unicast_src", "drop adverts that don't come from a peer",
		unicast(parse.Flag(func(b *Builder) *bool { return &b.instance.CheckSource }))),
	parse.Noted("old_unicast_checksum",
		"for keepalived up to 1.3.6, whose checksum was wrong for version 3 by unicast; Drover does not support it",
		unicast((*Builder).readOldChecksum)),
}

// unicast wraps the parser of a keyword, so that the keyword also marks its VRRP instance as having a unicast setting.
func unicast(read readFunc) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		b.instance.unicastSet = true
		read(b, s)
	}
}

func (b *Builder) readSource(s *syntax.Statement) {
	if a, ok := b.Address(s, b.Text(s)); ok && b.sameFamily(s, lvs.FamilyOf(a), "it") {
		b.instance.Source = a
	}
}

func (b *Builder) readMulticast(s *syntax.Statement) {
	a, ok := b.Address(s, b.Text(s))
	switch {
	case !ok:
	case !a.IsMulticast():
		b.Errorf(s, "%s: expected a multicast address: it is ignored", a)
	default:
		b.instance.Multicast = a
		b.instance.multicastStatement = s
	}
}

func (b *Builder) readOldChecksum(s *syntax.Statement) {
	switch {
	case len(s.Words) < 2:
		b.instance.OldChecksum = "always"
	case s.Words[1] == "never":
		b.instance.OldChecksum = "never"
	default:
		b.Errorf(s, "%q: expected never, or nothing", s.Words[1])
	}
}

// readPeer reads "ADDRESS [min_ttl N] [max_ttl N]".
func (b *Builder) readPeer(s *syntax.Statement) {
	a, ok := b.Address(s, s.Keyword())
	if !ok || !b.sameFamily(s, lvs.FamilyOf(a), a.String()) {
		return
	}

	p := Peer{Addr: a, MaxTTL: 255}
	for rest := s.Values(); len(rest) > 0; rest = rest[min(2, len(rest)):] {
		at := map[string]*int{"min_ttl": &p.MinTTL, "max_ttl": &p.MaxTTL}[rest[0]]
		if at == nil || len(rest) < 2 {
			b.Errorf(s, "%q: expected min_ttl N or max_ttl N", rest[0])
			continue
		}

		if n, ok := b.NumberIn(s, rest[1], 0, 255); ok {
			*at = n
		}

		b.instance.CheckSource = true
	}

	if p.MinTTL > p.MaxTTL {
		b.Errorf(s, "min_ttl %d is more than max_ttl %d: all adverts of this peer are dropped", p.MinTTL, p.MaxTTL)
	}

	b.instance.Peers = append(b.instance.Peers, p)
}
