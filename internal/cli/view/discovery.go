package view

import (
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// withSource adds a column to the table of a pool with a discover block. It says where each real server comes from.
func withSource(rows [][]ui.Cell, now time.Time, v *status.VirtualStatus) [][]ui.Cell {
	if len(v.Discover) == 0 {
		return rows
	}

	for i, row := range rows {
		source := ui.Cell{Text: "file"}
		if i == 0 {
			source = ui.Cell{Text: "SOURCE", Style: ui.Faint}
		} else if i <= len(v.Servers) && v.Servers[i-1].Found != nil {
			source = foundCell(now, v.Servers[i-1].Found)
		}

		last := len(row) - 1
		rows[i] = append(row[:last:last], source, row[last])
	}

	return rows
}

func foundCell(now time.Time, f *status.FoundServer) ui.Cell {
	text := "found " + human.Ago(now, f.Since)
	if f.By != f.Where() {
		text += " by " + f.By
	}

	switch {
	case !f.Held.IsZero():
		return ui.Cell{Text: text + ", held", Style: ui.Yellow}
	case !f.Leaving.IsZero():
		return ui.Cell{Text: text + ", leaving", Style: ui.Yellow}
	case f.Forgotten(now):
		return ui.Cell{Text: text + ", forgotten", Style: ui.Yellow}
	case f.Away:
		return ui.Cell{Text: text + ", away", Style: ui.Yellow}
	case f.Drained():
		return ui.Cell{Text: text + ", drained", Style: ui.Yellow}
	case f.Backup:
		return ui.Cell{Text: text + ", backup"}
	}

	return ui.Cell{Text: text}
}

// mostRefused is how many refused servers of one discover block the status shows.
const mostRefused = 10

// Registries prints each discover block that has a source, with the records that are in no pool.
func Registries(out *ui.Screen, lists []status.Discovery) {
	for i := range lists {
		d := &lists[i]
		if d.Source == "" {
			continue
		}

		listed, held, refused := d.Counts()
		summary := ui.Cell{Text: fmt.Sprintf("%d listed", listed), Style: ui.Green}
		note := func(is bool, format string, args ...any) {
			if is {
				summary = ui.Cell{Text: summary.Text + ", " + fmt.Sprintf(format, args...), Style: ui.Yellow}
			}
		}

		refused += len(d.Skipped) + d.MoreSkipped
		note(held > 0, "%d held", held)
		note(d.Leaving() > 0, "%d leaving", d.Leaving())
		note(d.Sampled, "from samples")
		note(refused > 0, "%d refused", refused)
		note(d.Fallback != "", "the %s serve", d.Fallback)
		note(d.Error != "", "out of date")
		out.Gap()
		out.Line(ui.Cell{Text: "discover " + d.Name, Style: ui.Bold}, ui.Cell{Text: d.Source}, summary)

		var lines []string
		for j := range d.Servers {
			if s := &d.Servers[j]; s.Refused != "" && len(lines) < mostRefused {
				lines = append(lines, s.Title()+": "+s.Refused)
			}
		}

		lines = append(lines, d.Skipped...)
		if refused > len(lines) {
			lines = append(lines, fmt.Sprintf("and %d more", refused-len(lines)))
		}

		for _, line := range lines {
			out.Put(ui.Cell{Text: line, Style: ui.Yellow}, 2, 4)
			out.EndLine()
		}
	}
}
