package main

import (
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// withSource adds a column to the table of a pool with a discover block. It says where each real server comes from.
func withSource(rows [][]cell, now time.Time, v *status.VirtualStatus) [][]cell {
	if len(v.Discover) == 0 {
		return rows
	}
	for i, row := range rows {
		source := cell{text: "file"}
		if i == 0 {
			source = cell{text: "SOURCE", style: faint}
		} else if i <= len(v.Servers) && v.Servers[i-1].Found != nil {
			source = foundCell(now, v.Servers[i-1].Found)
		}
		last := len(row) - 1
		rows[i] = append(row[:last:last], source, row[last])
	}
	return rows
}

func foundCell(now time.Time, f *status.FoundServer) cell {
	text := "found " + since(now, f.Since)
	if f.By != f.Where() {
		text += " by " + f.By
	}
	switch {
	case !f.Held.IsZero():
		return cell{text: text + ", held", style: yellow}
	case !f.Leaving.IsZero():
		return cell{text: text + ", leaving", style: yellow}
	case f.Forgotten(now):
		return cell{text: text + ", forgotten", style: yellow}
	case f.Away:
		return cell{text: text + ", away", style: yellow}
	case f.Drained():
		return cell{text: text + ", drained", style: yellow}
	case f.Backup:
		return cell{text: text + ", backup"}
	}
	return cell{text: text}
}

// mostRefused is how many refused servers of one discover block the status shows.
const mostRefused = 10

// showRegistries prints each discover block that has a source, with the records that are in no pool.
func showRegistries(out *screen, lists []status.Discovery) {
	for i := range lists {
		d := &lists[i]
		if d.Source == "" {
			continue
		}
		listed, held, refused := d.Counts()
		summary := cell{text: fmt.Sprintf("%d listed", listed), style: green}
		note := func(is bool, format string, args ...any) {
			if is {
				summary = cell{text: summary.text + ", " + fmt.Sprintf(format, args...), style: yellow}
			}
		}
		refused += len(d.Skipped) + d.MoreSkipped
		note(held > 0, "%d held", held)
		note(d.Leaving() > 0, "%d leaving", d.Leaving())
		note(d.Sampled, "from samples")
		note(refused > 0, "%d refused", refused)
		note(d.Fallback != "", "the %s serve", d.Fallback)
		note(d.Error != "", "out of date")
		out.gap()
		out.line(cell{text: "discover " + d.Name, style: bold}, cell{text: d.Source}, summary)
		var lines []string
		for j := range d.Servers {
			if s := &d.Servers[j]; s.Refused != "" && len(lines) < mostRefused {
				lines = append(lines, s.Title()+": "+s.Refused)
			}
		}
		if lines = append(lines, d.Skipped...); refused > len(lines) {
			lines = append(lines, fmt.Sprintf("and %d more", refused-len(lines)))
		}
		for _, line := range lines {
			out.put(cell{text: line, style: yellow}, 2, 4)
			out.endLine()
		}
	}
}
