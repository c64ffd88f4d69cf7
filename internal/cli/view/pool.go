package view

import (
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Pool prints a virtual server, and a table of its real servers.
func Pool(out *ui.Screen, s *status.Snapshot, v *status.VirtualStatus) {
	up, standby := 0, 0
	for i := range v.Servers {
		if v.Servers[i].Alive {
			up++
		} else if v.Servers[i].Standby {
			standby++
		}
	}

	quorum := fmt.Sprintf("%d of %d up, weight %d, quorum %d", up, len(v.Servers)-standby, v.Sum, v.Needed)
	shade := ui.Green
	switch {
	case !v.Quorum:
		quorum = quorum + ": lost"
		shade = ui.Red
	case up+standby < len(v.Servers):
		shade = ui.Yellow
	}

	title := v.Name
	if v.Group != "" {
		title += " (" + strings.Join(v.Service, ", ") + ")"
	}

	out.Gap()
	out.Line(
		ui.Cell{Text: title, Style: ui.Bold},
		ui.Cell{Text: v.Scheduler + " " + v.Forwarding},
		ui.Cell{Text: quorum, Style: shade},
	)
	showBases(out, s.RestsOn, v.Service)

	rows := [][]ui.Cell{ui.Header("SERVER", "STATE", "#WEIGHT", "SINCE", "")}
	for i := range v.Servers {
		rows = append(rows, markDrained(serverRow(s, &v.Servers[i]), s, v, &v.Servers[i]))
	}

	if v.Sorry != nil {
		state := ui.Cell{Text: "stands by", Style: ui.Faint}
		if v.Sorry.Serves {
			state = ui.Cell{Text: "serves", Style: ui.Yellow}
		}

		rows = append(rows, []ui.Cell{
			{Text: v.Sorry.Name},
			state,
			{Text: ""},
			{Text: ""},
			{Text: "sorry server", Style: ui.Faint},
		})
	}

	out.Table(withSource(rows, s.At, v), 1)
}

// The cells of a row from serverRow.
const (
	nameCell = iota
	stateCell
	weightCell
	sinceCell
	noteCell
)

func serverRow(s *status.Snapshot, rs *status.ServerStatus) []ui.Cell {
	state := ui.Cell{Text: "up", Style: ui.Green}
	note := ui.Cell{Text: rs.Reason, Style: ui.Red}
	switch {
	case rs.Standby:
		state = ui.Cell{Text: "stands by", Style: ui.Faint}
		note.Style = ui.Faint
	case !rs.Alive:
		state = ui.Cell{Text: "down", Style: ui.Red}
	case rs.Override != nil && rs.Override.Disabled:
		state = ui.Cell{Text: "disabled", Style: ui.Yellow}
	case rs.Leaving:
		state = ui.Cell{Text: "draining", Style: ui.Yellow}
		note = ui.Cell{Text: "its agent asked", Style: ui.Yellow}
	case neverChecked(rs):
		state = ui.Cell{Text: "not asked yet", Style: ui.Yellow}
	case rs.Weight == 0:
		state = ui.Cell{Text: "up, idle", Style: ui.Yellow}
	}

	if rs.Override != nil {
		note = ui.Cell{Text: strings.TrimSpace(note.Text + " " + overrideText(s.At, rs.Override)), Style: ui.Yellow}
	}

	weight := fmt.Sprint(rs.Weight)
	full := rs.Configured
	if w := rs.ByLoad; w != nil && rs.Weight > 0 {
		full = max(full, w.Full)
		if note.Text == "" {
			note = loadNote(s.At, w)
		}
	}

	if rs.Weight < full {
		weight = fmt.Sprintf("%d of %d", rs.Weight, full)
	}

	return []ui.Cell{{Text: rs.Name}, state, {Text: weight, Right: true}, {Text: human.Ago(s.At, rs.Since)}, note}
}

// loadNote returns the load that weight_by_load sees, and why it has lowered the server's weight.
func loadNote(now time.Time, w *status.LoadWeight) ui.Cell {
	if !w.Reporting {
		return ui.Cell{Text: "no load reports", Style: ui.Yellow}
	}

	text := fmt.Sprintf("load %.0f%%", 100*w.Load)
	if w.Cause == nil {
		return ui.Cell{Text: text, Style: ui.Faint}
	}

	return ui.Cell{Text: fmt.Sprintf("%s; lowered %s: %s", text, human.Ago(now, w.Cause.At), w.Cause), Style: ui.Yellow}
}

// markDrained corrects a server's row if the verdict says that it is drained in the data path,
// which its pool can't know.
func markDrained(row []ui.Cell, s *status.Snapshot, v *status.VirtualStatus, rs *status.ServerStatus) []ui.Cell {
	services := 0
	for i := range s.Verdict.Problems {
		p := &s.Verdict.Problems[i]
		if p.Code == problem.ServerDrained &&
			p.Director == "" &&
			p.Values["service"] == v.Name &&
			p.Values["name"] == rs.Name {
			services++
		}
	}

	switch {
	case services == 0 || rs.Weight == 0:
	case services < len(v.Service):
		row[stateCell] = ui.Cell{Text: "partly drained", Style: ui.Yellow}
	default:
		row[stateCell] = ui.Cell{Text: "drained", Style: ui.Yellow}
		row[weightCell].Text = fmt.Sprintf("0 of %d", rs.Configured)
	}

	return row
}

// neverChecked reports whether the server has checks, and none of them has run yet.
func neverChecked(rs *status.ServerStatus) bool {
	for i := range rs.Checks {
		if rs.Checks[i].HasRun {
			return false
		}
	}
	return len(rs.Checks) > 0
}

func overrideText(now time.Time, o *status.Override) string {
	var words []string
	if o.Disabled {
		words = append(words, "disabled")
	}
	if o.Weight != nil {
		words = append(words, fmt.Sprintf("weight set to %d", *o.Weight))
	}

	text := "override: " + strings.Join(words, ", ") + " by " + o.By
	if o.Director != "" {
		text += " on " + o.Director
	}
	if o.Reason != "" {
		text += fmt.Sprintf(" (%s)", o.Reason)
	}
	if !o.Until.IsZero() {
		text += ", for " + human.Duration(o.Until.Sub(now).Round(time.Minute)) + " more"
	}

	return text
}
