package vrrpconf

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A garpBuild holds the GARP settings of a block that is being parsed. nil means the default.
type garpBuild struct {
	delay, lowerDelay, refresh, extra  *time.Duration
	repeat, lowerRepeat, refreshRepeat *int
	extraAll                           bool
}

// garpRows returns the garp_* keywords. The prefix is "vrrp_" in global_defs, and empty in an instance.
func garpRows(prefix string, at func(*Builder) *garpBuild) keyword.Table[Builder] {
	seconds := func(field func(*garpBuild) **time.Duration) readFunc {
		return func(b *Builder, s *syntax.Statement) {
			if n, ok := b.Number(s, 0, math.MaxInt32); ok {
				d := time.Duration(n) * time.Second
				*field(at(b)) = &d
			}
		}
	}

	count := func(field func(*garpBuild) **int, least int) readFunc {
		return func(b *Builder, s *syntax.Statement) {
			n, ok := b.Number(s, 0, math.MaxInt32)
			if ok && n < least {
				b.Warn(s.At, s.Keyword(), "expected at least %d", least)
				n = least
			}

			if ok {
				*field(at(b)) = &n
			}
		}
	}

	return keyword.Table[Builder]{
		parse.Row(prefix+"garp_master_delay", "seconds before a new MASTER sends its second set of gratuitous ARPs; 5 by default",
			seconds(func(g *garpBuild) **time.Duration { return &g.delay })),
		parse.Row(prefix+"garp_master_repeat", "number of gratuitous ARPs in a set; 5 by default",
			count(func(g *garpBuild) **int { return &g.repeat }, 1)),
		parse.Row(prefix+"garp_master_refresh", "seconds between further sets of gratuitous ARPs; by default there are none",
			seconds(func(g *garpBuild) **time.Duration { return &g.refresh })),
		parse.Row(prefix+"garp_master_refresh_repeat", "number of gratuitous ARPs in each set of garp_master_refresh; 1 by default",
			count(func(g *garpBuild) **int { return &g.refreshRepeat }, 1)),
		parse.Row(prefix+"garp_lower_prio_delay", "by default as garp_master_delay",
			seconds(func(g *garpBuild) **time.Duration { return &g.lowerDelay })),
		parse.Row(prefix+"garp_lower_prio_repeat", "by default as garp_master_repeat",
			count(func(g *garpBuild) **int { return &g.lowerRepeat }, 0)),
		parse.Row(prefix+"garp_extra_if",
			"[all] seconds between messages on other interfaces of VIPs, at most a day; by default only on VMACs",
			func(b *Builder, s *syntax.Statement) {
				b.readExtra(s, at(b))
			}),
		parse.Row(prefix+"vmac_garp_intvl", "the old name of garp_extra_if, with a warning",
			func(b *Builder, s *syntax.Statement) {
				b.Warn(s.At, s.Keyword(), "its name is %sgarp_extra_if now", prefix)
				b.readExtra(s, at(b))
			}),
	}
}

// readExtra parses the setting for extra gratuitous ARP messages: "[all] SECONDS".
func (b *Builder) readExtra(s *syntax.Statement, g *garpBuild) {
	rest := s.Values()
	all := len(rest) > 0 && rest[0] == "all"
	if all {
		rest = rest[1:]
	}

	if len(rest) == 0 {
		b.Errorf(s, "expected [all] and seconds")
		return
	}

	if n, ok := b.NumberIn(s, rest[0], 0, 86400); ok {
		d := time.Duration(n) * time.Second
		g.extra = &d
		g.extraAll = all
	}
}

// or returns a block's effective gratuitous ARP settings. It takes each one that the block (g) does not set from the
// inherited settings (around).
func (g *garpBuild) or(around GARP) GARP {
	got := GARP{
		Delay:          *cmp.Or(g.delay, &around.Delay),
		Repeat:         *cmp.Or(g.repeat, &around.Repeat),
		Refresh:        *cmp.Or(g.refresh, &around.Refresh),
		RefreshRepeat:  *cmp.Or(g.refreshRepeat, &around.RefreshRepeat),
		ExtraInterface: *cmp.Or(g.extra, &around.ExtraInterface),
		ExtraAll:       g.extraAll || g.extra == nil && around.ExtraAll,
	}

	got.LowerDelay = around.LowerDelay
	got.LowerRepeat = around.LowerRepeat

	if g.delay != nil {
		got.LowerDelay = got.Delay
	}
	if g.repeat != nil {
		got.LowerRepeat = got.Repeat
	}

	got.LowerDelay = *cmp.Or(g.lowerDelay, &got.LowerDelay)
	got.LowerRepeat = *cmp.Or(g.lowerRepeat, &got.LowerRepeat)
	return got
}

// A GARPGroup is a garp_group block: interfaces that share a minimum interval between announcements.
type GARPGroup struct {
	At         syntax.Position
	GARP, GNA  time.Duration
	Interfaces []string
}

var garpKeywords = keyword.Table[Builder]{
	parse.Row("garp_interval", "seconds between gratuitous ARPs",
		garpTime(func(g *GARPGroup) *time.Duration { return &g.GARP })),
	parse.Row("gna_interval", "seconds between neighbour advertisements",
		garpTime(func(g *GARPGroup) *time.Duration { return &g.GNA })),
	parse.Row("interface", "", func(b *Builder, s *syntax.Statement) { b.garpInterfaces(s, s.Values()) }),
	parse.Row("interfaces", "", func(b *Builder, s *syntax.Statement) { b.garpInterfaces(s, parse.BlockWords(s)) }),
}

func garpTime(at func(*GARPGroup) *time.Duration) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if d, ok := b.Timer(s, 0, parse.MaxTimer); ok {
			*at(b.garpGroup) = d
			b.garpSet = true
		}
	}
}

func (b *Builder) garpInterfaces(s *syntax.Statement, names []string) {
	for _, name := range names {
		if slices.Contains(b.garpGroup.Interfaces, name) {
			b.Errorf(s, "%s is already defined", name)
			continue
		}
		b.usesInterface(s, name)
		b.garpGroup.Interfaces = append(b.garpGroup.Interfaces, name)
	}
}

func (b *Builder) readGARPGroup(s *syntax.Statement) {
	b.garpGroup = &GARPGroup{At: s.At}
	b.garpSet = false
	parse.Block(b, "garp_group", garpKeywords, s)

	g := *b.garpGroup
	b.garpGroup = nil

	if !b.garpSet {
		b.Warn(s.At, s.Keyword(), "neither garp_interval nor gna_interval is set: it is ignored")
		return
	}

	b.result.GARPGroups = append(b.result.GARPGroups, g)
}
