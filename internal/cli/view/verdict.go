// Package view prints the sections that several commands show: a verdict, pools, registries, proxies, and the hooks of
// interfaces.
package view

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/verdict"
)

var verdictStyles = map[status.Level]ui.Style{status.Critical: ui.Red, status.Warning: ui.Yellow}

// Verdict prints a snapshot's verdict: each problem with its effects, or that all is well.
func Verdict(out *ui.Screen, s *status.Snapshot) {
	const mostShown = 10
	v := s.Verdict
	if v.Level == "" { // the director is of an earlier version
		v = verdict.Of(s)
	}

	if v.Level == status.OK || v.Level == status.Notice {
		out.Line(ui.Cell{Text: v.Sentence, Style: ui.Green})
		if note := v.Clients.Note(false); note != "" {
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
		out.Line(ui.Cell{Text: verdict.Sentence(s.At, &p), Style: verdictStyles[p.Level]})
		showEffects(out, effects[p.What])
	}

	if v.More > 0 {
		out.Line(ui.Cell{Text: fmt.Sprintf("And %d more; --wide shows up to 100.", v.More)})
	}
}

// showEffects prints what follows from a problem, below it.
func showEffects(out *ui.Screen, list []string) {
	const mostShown = 4
	list = slices.Compact(list)
	if more := len(list) - mostShown; more > 1 && !out.Wide {
		list = append(list[:mostShown], fmt.Sprintf("and %d more", more))
	}

	if len(list) > 0 {
		out.Put(ui.Cell{Text: "Effects: " + strings.Join(list, "; ") + ".", Style: ui.Faint}, 2, 4)
		out.EndLine()
	}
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

	slices.SortStableFunc(v.Problems, problem.Compare)
	return s
}
