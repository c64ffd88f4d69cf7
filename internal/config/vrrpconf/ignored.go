package vrrpconf

import (
	"cmp"
	"fmt"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/vrrp"
	who "github.com/drover-lvs/drover/internal/sys/script"
	"github.com/drover-lvs/drover/internal/text/charset"
)

func (b *Builder) ignoreFaulty(at syntax.Position, keyword, name string) {
	b.Ignore(at, keyword, `%s is ignored: "drover config check" says why`, name)
}

// refuseTracked reports an error for which a line of a track block is ignored.
func (b *Builder) refuseTracked(t *tracker, s *syntax.Statement, format string, args ...any) {
	reason := fmt.Sprintf(format, args...)
	b.Errorf(s, "%s: it is ignored", reason)
	b.Ignore(s.At, t.keyword, "%s: %s", s.Keyword(), reason)
}

// ignoreAll records each line of a sync group's track blocks.
func (b *Builder) ignoreAll(t *Track, why string) {
	for _, list := range t.lists() {
		for _, line := range list.lines {
			b.Ignore(line.At, list.kind.keyword, "%s: %s", line.Name, why)
		}
	}
}

// A droppedTracker is a line that was removed from an instance's track block.
type droppedTracker struct {
	Tracked
	kind          *tracker
	instance, why string
}

// ignoreDropped records the dropped trackers that their instances don't track in another way, such
// as through a sync group. It also records the weighted processes of an address owner, whose
// priority never changes.
func (b *Builder) ignoreDropped() {
	tracks := b.result.Tracks()
	for _, d := range b.dropped {
		if !tracks[d.instance].has(d.kind, d.Name) {
			b.Ignore(d.At, d.kind.keyword, "%s of %s: %s", d.Name, d.instance, d.why)
		}
	}

	for _, i := range b.instances {
		for _, t := range tracks[i.Name].Processes {
			if i.Priority == vrrp.OwnerPriority && t.Weight != 0 {
				b.Ignore(t.At, "track_process", "%s of %s: a weight has no effect with priority 255: set weight 0",
					t.Name, i.Name)
			}
		}
	}
}

// leaveOutScript records that a tracked vrrp_script is ignored, so that the status says so: its
// instances would keep their VIPs whatever happens to the service that it checks. insecure is the
// reason, or nil if the program can't be run.
func (b *Builder) leaveOutScript(s *TrackScript, insecure error) {
	reason := fmt.Sprintf("vrrp_script %s: %v", s.Name, cmp.Or(insecure, who.Check(s.Script.Command[0])))
	b.LeftOut = append(b.LeftOut, parse.LeftOut{Finding: syntax.Finding{
		At:       s.At,
		Severity: syntax.Warning,
		Keyword:  "vrrp_script",
		Reason:   charset.Readable(reason),
	}})
}
