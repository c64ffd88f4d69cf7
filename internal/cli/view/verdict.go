// Package view prints the sections that several commands show: a verdict, pools, registries, proxies, and the hooks of
// interfaces.
package view

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/verdict"
)

var verdictStyles = map[status.Level]ui.Style{status.Critical: ui.Red, status.Warning: ui.Yellow}

// Verdict prints a snapshot's verdict: each problem with its effects, or that all is well and what that rests on.
// A terminal shows a problem as the doctor does. Scripts get one line for it.
func Verdict(out *ui.Screen, s *status.Snapshot) {
	const mostShown = 10
	v := s.Verdict
	if v.Level == "" { // the director is of an earlier version
		v = verdict.Of(s)
	}

	if v.Level == status.OK || v.Level == status.Notice {
		out.Line(ui.Cell{Text: v.Sentence, Style: ui.Green})
		for _, note := range basisNotes(&v) {
			out.Line(ui.Cell{Text: note})
		}
	}

	// A problem that has a cause is shown below its cause.
	var causes []status.Problem
	effects := map[string][]string{}
	for _, p := range v.Problems {
		effects[p.Cause] = append(effects[p.Cause], p.What)
		if p.Cause == "" {
			causes = append(causes, p)
		}
	}

	if more := len(causes) - mostShown; more > 0 && !out.Wide {
		causes = causes[:mostShown]
		v.More += more
	}

	for _, p := range causes {
		following := slices.Compact(effects[p.What])
		if out.Wide {
			showSentence(out, s.At, &p, following)
		} else {
			showFinding(out, s.At, &p, following)
		}
	}

	if v.More > 0 {
		if !out.Wide {
			out.Gap()
		}

		out.Line(ui.Cell{Text: fmt.Sprintf("And %d more; --wide shows up to 100.", v.More)})
	}
}

// showSentence prints a problem in one line, and its effects in another.
func showSentence(out *ui.Screen, now time.Time, p *status.Problem, effects []string) {
	out.Line(ui.Cell{Text: verdict.Sentence(now, p), Style: verdictStyles[p.Level]})

	if len(effects) > 0 {
		out.Put(ui.Cell{Text: "Effects: " + strings.Join(effects, "; ") + ".", Style: ui.Faint}, 2, 4)
		out.EndLine()
	}
}

// showFinding prints a problem as the doctor does, with its start and its first effects.
func showFinding(out *ui.Screen, now time.Time, p *status.Problem, effects []string) {
	const mostEffects = 4
	if more := len(effects) - mostEffects; more > 1 {
		effects = append(effects[:mostEffects:mostEffects], fmt.Sprintf("and %d more", more))
	}

	finding := Finding{Problem: p, Since: sinceText(now, p.Since), Effects: effects}

	out.Gap()
	for _, line := range finding.Lines(out.Printer) {
		out.Raw(line)
	}
}

// sinceText returns a time and its age, as in "03:02:06 (8s ago)". It returns "" for an unknown time.
func sinceText(now, since time.Time) string {
	if since.IsZero() {
		return ""
	}

	layout := time.TimeOnly
	if now.Sub(since) > 12*time.Hour {
		layout = "Jan 2 15:04"
	}

	return since.In(now.Location()).Format(layout) + " (" + human.Ago(now, since) + ")"
}

// LeftOut returns a line for each configured item that could not be applied, up to 20.
func LeftOut(s *status.Snapshot) []string {
	const shown = 20
	var list []string
	for i, l := range s.LeftOut {
		if i == shown {
			return append(list, fmt.Sprintf("Left out: %d more; drover status --json shows all", len(s.LeftOut)-shown))
		}
		list = append(list, "Left out: "+l.String())
	}

	return list
}

// WithProxies adds the problems of the proxies to a snapshot's verdict, and returns the snapshot.
func WithProxies(s *status.Snapshot, proxies []local.Proxy) *status.Snapshot {
	levels := []status.Level{"", status.OK, status.Notice, status.Warning, status.Critical}
	v := &s.Verdict
	if v.Level == "" && !s.Started.IsZero() { // the director is of an earlier version
		*v = verdict.Of(s)
	}

	v.Problems = append([]status.Problem{}, v.Problems...)
	for _, p := range proxies {
		theirs := p.Snapshot.Verdict
		if slices.Index(levels, theirs.Level) > slices.Index(levels, v.Level) {
			v.Level = theirs.Level
			if v.Sentence == "" || v.Level == status.Warning || v.Level == status.Critical {
				v.Sentence = theirs.Sentence
			}
		}

		v.Problems = append(v.Problems, theirs.Problems...)
		v.More += theirs.More
	}

	// A director's services keep their own answer: a proxy beside them may serve other clients.
	if v.Clients == "" && len(s.VirtualServers) == 0 {
		v.Clients = clientsOfProxies(proxies)
	}

	slices.SortStableFunc(v.Problems, problem.Compare)
	return s
}

// clientsOfProxies returns whether any of the proxies has seen a client, or "" if that is unknown.
func clientsOfProxies(proxies []local.Proxy) status.Clients {
	idle := 0
	for _, p := range proxies {
		if p.Snapshot.Verdict.Clients == status.ClientsSeen {
			return status.ClientsSeen
		}

		if p.Snapshot.Verdict.Clients == status.ClientsNone {
			idle++
		}
	}

	if idle > 0 && idle == len(proxies) {
		return status.ClientsNone
	}

	return ""
}
