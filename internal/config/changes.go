package config

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// Changes returns a finding for each way in which this file acts differently than in an older
// release, such as "0.2.0". It points to the first line affected. A keyword that did nothing there
// gets a warning, and all else a note. The upgrade steps in CHANGELOG.md have the whole list.
func (c *Config) Changes(older string) (all []syntax.Finding) {
	add := func(severity syntax.Severity, effects []parse.NewEffect) {
		for _, e := range effects {
			reason := "unlike in " + older + ", " + e.Effect
			if isBefore(older, e.Release) &&
				!slices.ContainsFunc(all, func(f syntax.Finding) bool { return f.Reason == reason }) {
				all = append(all, syntax.Finding{
					At:       e.At,
					Severity: severity,
					Keyword:  e.Keyword,
					Reason:   reason,
					Advice:   true,
				})
			}
		}
	}

	add(syntax.Warning, c.newEffects)
	add(syntax.Note, c.corrections())
	return all
}

// isBefore compares two versions by their three numbers. A version without them is before none.
func isBefore(version, other string) bool {
	var a, b [3]int
	_, err := fmt.Sscanf(version, "%d.%d.%d", &a[0], &a[1], &a[2])
	_, _ = fmt.Sscanf(other, "%d.%d.%d", &b[0], &b[1], &b[2]) // ours are well-formed
	return err == nil && slices.Compare(a[:], b[:]) < 0
}

// corrections lists the lines that have always acted, but whose meaning a release has changed.
type corrections []parse.NewEffect

// in returns a function that adds a change of the release, if it applies.
func (l *corrections) in(release string) func(applies bool, at syntax.Position, keyword, effect string) {
	return func(applies bool, at syntax.Position, keyword, effect string) {
		if applies {
			*l = append(*l, parse.NewEffect{At: at, Keyword: keyword, Release: release, Effect: effect})
		}
	}
}

func (c *Config) corrections() corrections {
	l := corrections(slices.Clone(c.corrected))
	l = append(l, c.VRRP.Corrections()...)
	for i := range c.VirtualServers {
		l.pool(&c.VirtualServers[i])
	}

	add := l.in("0.3.0")
	for _, s := range c.notifyScripts() {
		add(true, s.At, "", "a notify script is not killed after a minute")
	}

	for _, w := range c.Drover.Webhooks {
		add(true, w.At, "webhook", "problems are sent too, and a redirect other than 307 or 308 is a failure")
	}

	return l
}

func (l *corrections) pool(v *VirtualServer) {
	const notifies = "quorum_down, notify_down and notify_up run in more cases at a reload or stop"
	l.in("0.4.0")(v.QuorumDown != nil, v.At, "virtual_server", notifies)

	for _, t := range v.Discover {
		l.in("0.4.0")(true, t.At, "discover", "a server that leaves the list keeps its open connections, and a dubbo-go provider with weight=0 serves")
	}

	add := l.in("0.3.0")
	for i := range v.RealServers {
		r := &v.RealServers[i]
		l.in("0.4.0")(r.NotifyDown != nil || r.NotifyUp != nil, r.At, "real_server", notifies)

		for j := range r.Checks {
			c := &r.Checks[j]
			add(c.Dialog != nil && c.Dialog.Receive != "", r.At, c.Keyword(), "receive sees the whole answer, so anchor a pattern for the first value")
			add(c.Kind == checker.KindFile, r.At, c.Keyword(), "a FILE_CHECK counts from the start")
		}
	}
}

// NewEffects returns the lines whose keywords began to act after the first release, in the order in
// which they were read.
func (c *Config) NewEffects() []parse.NewEffect { return slices.Clone(c.newEffects) }
