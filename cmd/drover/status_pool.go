package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func showPool(out *screen, s *status.Snapshot, v *status.VirtualStatus) {
	up, standby := 0, 0
	for i := range v.Servers {
		if v.Servers[i].Alive {
			up++
		} else if v.Servers[i].Standby {
			standby++
		}
	}
	quorum := fmt.Sprintf("%d of %d up, weight %d, quorum %d", up, len(v.Servers)-standby, v.Sum, v.Needed)
	shade := green
	switch {
	case !v.Quorum:
		quorum, shade = quorum+": lost", red
	case up+standby < len(v.Servers):
		shade = yellow
	}
	title := v.Name
	if v.Group != "" {
		title += " (" + strings.Join(v.Service, ", ") + ")"
	}
	out.gap()
	out.line(cell{text: title, style: bold}, cell{text: v.Scheduler + " " + v.Forwarding}, cell{text: quorum, style: shade})
	rows := [][]cell{{{text: "SERVER", style: faint}, {text: "STATE", style: faint}, {text: "WEIGHT", style: faint, right: true}, {text: "SINCE", style: faint}, {text: "", style: faint}}}
	for i := range v.Servers {
		rows = append(rows, markDrained(serverRow(s, &v.Servers[i]), s, v, &v.Servers[i]))
	}
	if v.Sorry != nil {
		state := cell{text: "stands by", style: faint}
		if v.Sorry.Serves {
			state = cell{text: "serves", style: yellow}
		}
		rows = append(rows, []cell{{text: v.Sorry.Name}, state, {text: ""}, {text: ""}, {text: "sorry server", style: faint}})
	}
	out.table(withSource(rows, s.At, v), 1)
}

func serverRow(s *status.Snapshot, rs *status.ServerStatus) []cell {
	state := cell{text: "up", style: green}
	note := cell{text: rs.Reason, style: red}
	switch {
	case rs.Standby:
		state, note.style = cell{text: "stands by", style: faint}, faint
	case !rs.Alive:
		state = cell{text: "down", style: red}
	case rs.Override != nil && rs.Override.Disabled:
		state = cell{text: "disabled", style: yellow}
	case rs.Leaving:
		state, note = cell{text: "draining", style: yellow}, cell{text: "its agent asked", style: yellow}
	case neverChecked(rs):
		state = cell{text: "not asked yet", style: yellow}
	case rs.Weight == 0:
		state = cell{text: "up, idle", style: yellow}
	}
	if rs.Override != nil {
		note = cell{text: strings.TrimSpace(note.text + " " + overrideText(s.At, rs.Override)), style: yellow}
	}
	weight := fmt.Sprint(rs.Weight)
	full := rs.Configured
	if w := rs.ByLoad; w != nil && rs.Weight > 0 {
		if full = max(full, w.Full); note.text == "" {
			note = loadNote(s.At, w)
		}
	}
	if rs.Weight < full {
		weight = fmt.Sprintf("%d of %d", rs.Weight, full)
	}
	return []cell{{text: rs.Name}, state, {text: weight, right: true}, {text: since(s.At, rs.Since)}, note}
}

// loadNote returns the load that weight_by_load sees, and why it has lowered the server's weight.
func loadNote(now time.Time, w *status.LoadWeight) cell {
	if !w.Reporting {
		return cell{text: "no load reports", style: yellow}
	}
	text := fmt.Sprintf("load %.0f%%", 100*w.Load)
	if w.Cause == nil {
		return cell{text: text, style: faint}
	}
	return cell{text: fmt.Sprintf("%s; lowered %s: %s", text, since(now, w.Cause.At), w.Cause), style: yellow}
}

// markDrained corrects a server's row if the verdict says that it is drained in the data path, which its pool can't know.
func markDrained(row []cell, s *status.Snapshot, v *status.VirtualStatus, rs *status.ServerStatus) []cell {
	services := 0
	for i := range s.Verdict.Problems {
		if p := &s.Verdict.Problems[i]; p.Code == problem.ServerDrained && p.Director == "" && p.Values["service"] == v.Name && p.Values["name"] == rs.Name {
			services++
		}
	}
	switch {
	case services == 0 || rs.Weight == 0:
	case services < len(v.Service):
		row[1] = cell{text: "partly drained", style: yellow}
	default:
		row[1], row[2].text = cell{text: "drained", style: yellow}, fmt.Sprintf("0 of %d", rs.Configured)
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
		text += ", for " + shortDuration(o.Until.Sub(now).Round(time.Minute)) + " more"
	}
	return text
}
