package vrrpconf

import (
	"math"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A TrackScript is a vrrp_script block.
type TrackScript struct {
	At         syntax.Position
	Name       string
	Script     *syntax.Script
	Interval   time.Duration
	Timeout    time.Duration // 0: as Interval
	Weight     int
	Reverse    bool
	Rise, Fall int
	InitFail   bool
}

// maxScriptTime bounds a vrrp_script's interval and timeout.
const maxScriptTime = 4294 * time.Second

var vrrpScriptKeywords = keyword.Table[Builder]{
	parse.Row("script", "the program", func(b *Builder, s *syntax.Statement) {
		if len(s.Words) > 1 { // a missing program is reported at the end of the block
			if p := b.Script(s); p != nil {
				b.script.Script = &syntax.Script{At: s.At, Command: p.Command}
			}
		}
	}),
	parse.Row("interval", "seconds, such as 0.5; 1 by default",
		parse.Duration(time.Millisecond, maxScriptTime, func(b *Builder) *time.Duration { return &b.script.Interval })),
	parse.Row("timeout", "seconds, by default the interval",
		parse.Duration(time.Millisecond, maxScriptTime, func(b *Builder) *time.Duration { return &b.script.Timeout })),
	parse.Row("weight", "N [reverse]", func(b *Builder, s *syntax.Statement) {
		if n, reverse, ok := b.Weight(s, s.Values(), 253); ok {
			b.script.Weight = n
			b.script.Reverse = reverse
		}
	}),
	parse.Row("rise", "successes until it counts as up",
		parse.Int(1, math.MaxInt32, func(b *Builder) *int { return &b.script.Rise })),
	parse.Row("fall", "failures until it counts as down",
		parse.Int(1, math.MaxInt32, func(b *Builder) *int { return &b.script.Fall })),
	parse.Row("user", "USER [GROUP]", (*Builder).readTrackUser),
	parse.Row("init_fail", "down until its first run",
		parse.Flag(func(b *Builder) *bool { return &b.script.InitFail })),
}

func (b *Builder) readTrackUser(s *syntax.Statement) {
	name := b.Text(s)
	group := ""
	if len(s.Words) > 2 {
		group = s.Words[2]
	}

	switch {
	case !b.UserExists(s, name, group):
		b.badUser = true
	case b.script.Script != nil:
		b.script.Script.User = name
		b.script.Script.Group = group
	}
}

func (b *Builder) readVRRPScript(s *syntax.Statement) {
	name := b.Text(s)
	if name == "" {
		return
	}

	b.script = &TrackScript{At: s.At, Name: name, Interval: time.Second, Rise: 1, Fall: 1}
	b.badUser = false
	parse.BlockOrEmpty(b, "vrrp_script", vrrpScriptKeywords, s)

	t := *b.script
	b.script = nil

	switch {
	case t.Script == nil:
		b.Errorf(s, "%s: no script: it is ignored", name)
	case b.badUser:
	case slices.ContainsFunc(b.result.Scripts, func(o TrackScript) bool { return o.Name == name }):
		b.Note(s, name+" is already defined: this one is ignored")
	default:
		b.result.Scripts = append(b.result.Scripts, t)
	}
}
