package vrrpconf

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Track lists what a VRRP instance or sync group monitors, apart from its own interface.
type Track struct {
	Interfaces, Scripts, Files, Processes, BFD []Tracked
}

// A Tracked is a line of track_interface, track_script, track_file, track_process or track_bfd.
type Tracked struct {
	At      syntax.Position
	Name    string
	Weight  int // if positive, added to the priority while healthy; if negative, while failed; 0: a failure means FAULT
	Reverse bool
}

// A tracker describes one kind of track block, such as track_script.
type tracker struct {
	keyword   string // the keyword of the track block
	what      string // the block that defines what it tracks, for messages
	maxWeight int    // the maximum weight
	known     func(*Builder, string) (weight int, reverse, ok bool)
}

var (
	trackedInterface = &tracker{"track_interface", "interface", 254, func(_ *Builder, name string) (int, bool, bool) {
		return 0, false, len(name) <= parse.MaxInterfaceName
	}}
	trackedScript = &tracker{"track_script", "vrrp_script", 253, func(b *Builder, name string) (int, bool, bool) {
		i := slices.IndexFunc(b.result.Scripts, func(s TrackScript) bool { return s.Name == name })
		if i < 0 {
			return 0, false, false
		}
		s := b.result.Scripts[i]
		return s.Weight, s.Reverse, true
	}}
	trackedFile = &tracker{"track_file", "track_file", 254, func(b *Builder, name string) (int, bool, bool) {
		return b.options.FileWeight(name)
	}}
	trackedProcess = &tracker{"track_process", "vrrp_track_process", 254, func(b *Builder, name string) (int, bool, bool) {
		i := slices.IndexFunc(b.result.Processes, func(p TrackProcess) bool { return p.Name == name })
		if i < 0 {
			return 0, false, false
		}
		p := b.result.Processes[i]
		return p.Weight, p.Reverse, true
	}}
	trackedBFD = &tracker{"track_bfd", "bfd_instance for VRRP", 253, func(b *Builder, name string) (int, bool, bool) {
		return b.options.BFDWeight(name)
	}}
)

// IsTrackKeyword reports whether a word opens a track block, as track_script does.
func IsTrackKeyword(word string) bool {
	all := []*tracker{trackedInterface, trackedScript, trackedFile, trackedProcess, trackedBFD}
	return slices.ContainsFunc(all, func(t *tracker) bool { return t.keyword == word })
}

func trackRows(at func(*Builder) *Track) keyword.Table[Builder] {
	track := func(t *tracker, remark string, list func(*Track) *[]Tracked) keyword.Row[Builder] {
		readLine := func(b *Builder, s *syntax.Statement) { b.readTracked(t, s, list(at(b))) }
		return parse.Row(t.keyword, remark, func(b *Builder, s *syntax.Statement) {
			b.WarnValues(s)
			if len(s.Words) > 1 && len(s.Block) == 0 {
				b.Ignore(s.At, t.keyword, "%s: expected the names in a block { ... }", strings.Join(s.Values(), " "))
			}
			parse.List(b, s, readLine)
		})
	}

	return keyword.Table[Builder]{
		track(trackedInterface, "NAME [weight N [reverse]]", func(t *Track) *[]Tracked { return &t.Interfaces }),
		track(trackedScript, "NAME [weight N [reverse|noreverse]]: NAME is a vrrp_script that stands earlier in the file", func(t *Track) *[]Tracked {
			return &t.Scripts
		}),
		track(trackedFile, "like track_script, with the name of an earlier track_file", func(t *Track) *[]Tracked { return &t.Files }),
		track(trackedProcess, "like track_script, with the name of an earlier vrrp_track_process", func(t *Track) *[]Tracked {
			return &t.Processes
		}),
		track(trackedBFD, "like track_script, with the name of an earlier bfd_instance", func(t *Track) *[]Tracked { return &t.BFD }),
	}
}

// readTracked reads "NAME [weight N [reverse|noreverse]]".
func (b *Builder) readTracked(t *tracker, s *syntax.Statement, list *[]Tracked) {
	k := Tracked{At: s.At, Name: s.Keyword()}
	weight, reverse, ok := t.known(b, k.Name)
	if !ok {
		b.refuseTracked(t, s, "no such %s is defined before this line", t.what)
		return
	}

	if slices.ContainsFunc(*list, func(other Tracked) bool { return other.Name == k.Name }) {
		b.Errorf(s, "it is already tracked: this one is ignored")
		return
	}

	if t == trackedInterface {
		b.usesInterface(s, k.Name)
	}

	k.Weight = weight
	k.Reverse = reverse
	rest := s.Values()
	switch {
	case len(rest) == 0:
	case rest[0] != "weight":
		b.refuseTracked(t, s, "%q: expected weight N", rest[0])
		return
	case len(rest) == 1:
		b.refuseTracked(t, s, "weight: expected a number")
		return
	default:
		if w, reverse, ok := b.Weight(s, rest[1:], t.maxWeight); ok { // an invalid weight is ignored
			k.Weight = w
			if len(rest) > 2 { // otherwise the definition's reverse stays, as in keepalived
				k.Reverse = reverse
			}
		}
	}

	if t == trackedInterface && (k.Weight == 254 || k.Weight == -254) {
		k.Weight -= k.Weight / 254
		b.Warn(s.At, s.Keyword(), "expected at most 253 as the weight of an interface: it is set to %d", k.Weight)
	}

	*list = append(*list, k)
}

// A TrackFile is a track_file block.
type TrackFile struct {
	Name, Path string
	Weight     int
	Reverse    bool
}

// A trackList is the lines of one kind of track block.
type trackList struct {
	kind  *tracker
	lines []Tracked
}

func (t *Track) lists() [5]trackList {
	return [5]trackList{
		{trackedInterface, t.Interfaces},
		{trackedScript, t.Scripts},
		{trackedFile, t.Files},
		{trackedProcess, t.Processes},
		{trackedBFD, t.BFD},
	}
}

// has reports whether the track block of the given kind has a line with this name.
func (t *Track) has(kind *tracker, name string) bool {
	for _, list := range t.lists() {
		if list.kind == kind {
			return slices.ContainsFunc(list.lines, func(line Tracked) bool { return line.Name == name })
		}
	}

	return false
}
