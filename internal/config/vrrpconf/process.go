package vrrpconf

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A TrackProcess is a vrrp_track_process block.
type TrackProcess struct {
	At             syntax.Position
	Name           string
	Command        []string // the process, and parameters
	Match          string   // how parameters are compared: "any", "exact", "initial" or "partial"
	Weight         int
	Reverse        bool
	Quorum         int
	QuorumMax      int // -1: not set
	ForkDelay      time.Duration
	TerminateDelay time.Duration
	FullCommand    bool
}

var trackProcessKeywords = keyword.Table[Builder]{
	parse.Row("process", "NAME [PARAMETER] ...: the name in /proc/PID/comm; with parameters, the command line",
		func(b *Builder, s *syntax.Statement) {
			if b.process.Command != nil {
				b.Errorf(s, "it is already set: this one is ignored")
				return
			}

			b.process.Command = s.Values()
			if len(s.Words) > 2 && b.process.Match == "any" {
				b.process.Match = "exact"
			}
		}),
	parse.Row("param_match", "partial: more parameters may follow; initial: the last one may also be longer",
		func(b *Builder, s *syntax.Statement) {
			if len(s.Words) > 1 && s.Words[1] != "initial" && s.Words[1] != "partial" {
				b.Errorf(s, "%q: expected initial, partial or nothing", s.Words[1])
				return
			}

			b.process.Match = "exact"
			if len(s.Words) > 1 {
				b.process.Match = s.Words[1]
			}
		}),
	parse.Row("weight", "N [reverse]; 0 by default, which means FAULT", func(b *Builder, s *syntax.Statement) {
		if n, reverse, ok := b.Weight(s, s.Values(), 254); ok {
			b.process.Weight = n
			b.process.Reverse = reverse
		}
	}),
	parse.Row("quorum", "lowest number of processes", (*Builder).readProcessQuorum),
	parse.Row("quorum_max", "highest number of processes; with 0, none may run", (*Builder).readQuorumMax),
	parse.Row("fork_delay", "delay in seconds before a process that has started counts", processDelay(true, false)),
	parse.Row("terminate_delay", "delay in seconds before a process that has ended counts", processDelay(false, true)),
	parse.Row("delay", "sets both fork_delay and terminate_delay", processDelay(true, true)),
	parse.Row("full_command", "compare NAME with the first word of the command line",
		parse.Flag(func(b *Builder) *bool { return &b.process.FullCommand })),
}

func (b *Builder) readTrackProcess(s *syntax.Statement) {
	name := b.Text(s)
	if name == "" {
		return
	}

	b.process = &TrackProcess{At: s.At, Name: name, Match: "any", Quorum: 1, QuorumMax: -1}
	parse.BlockOrEmpty(b, "vrrp_track_process", trackProcessKeywords, s)
	p := *b.process
	b.process = nil

	switch {
	case len(p.Command) == 0:
		b.Errorf(s, "%s: no process: it is ignored", name)
	case slices.ContainsFunc(b.result.Processes, func(o TrackProcess) bool { return o.Name == name }):
		b.Note(s, name+" is already defined: this one is ignored")
	default:
		b.result.Processes = append(b.result.Processes, p)
		weighted := slices.ContainsFunc(s.Block, func(line syntax.Statement) bool { return line.Keyword() == "weight" })
		if !weighted {
			b.result.Corrected.Add("0.3.0", s.At, s.Keyword(),
				"a missing process means FAULT: for the old default, write weight 1")
		}
	}
}

func (b *Builder) readProcessQuorum(s *syntax.Statement) {
	n, ok := b.Number(s, 1, 65535)
	switch most := b.process.QuorumMax; {
	case !ok:
	case most >= 0 && n > most:
		b.Errorf(s, "%d is more than quorum_max %d: it is ignored", n, most)
	default:
		b.process.Quorum = n
	}
}

func (b *Builder) readQuorumMax(s *syntax.Statement) {
	n, ok := b.Number(s, 0, 65535)
	switch {
	case !ok:
	case n < b.process.Quorum && (n > 0 || b.process.Quorum > 1):
		b.Errorf(s, "%d is less than quorum %d: it is ignored", n, b.process.Quorum)
	default:
		b.process.QuorumMax = n
		b.process.Quorum = min(max(b.process.Quorum, 1), n)
	}
}

func processDelay(fork, terminate bool) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		d, ok := b.Timer(s, time.Microsecond, time.Hour)
		if ok && fork {
			b.process.ForkDelay = d
		}
		if ok && terminate {
			b.process.TerminateDelay = d
		}
	}
}
