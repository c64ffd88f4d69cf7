package labcmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
)

// timelineWidth is the width, in columns, of the LAMP demo's charts of requests over time.
const timelineWidth = 56

func (s *lampScreen) legend() {
	s.write("\nTen times a second, a visitor who is logged in loads the products and orders\n" +
		"one. The pictures show each request at the time when it was sent:\n")
	s.write("  %s this server answered     %s an error, or no answer in %.0f s\n",
		s.Styled(ui.Green, "■"), s.Styled(ui.Red, "×"), lamp.GiveUp.Seconds())
	s.write("  the longest wait:  ▁ under 0.1 s   ▃ under 0.3 s   %s under 1 s   %s more\n",
		s.Styled(ui.Yellow, "▅"), s.Styled(ui.Yellow, "▇"))
}

// timeline draws a chart over time of one event in the LAMP demo, such as a failure. It shows which
// server answered, how long visitors waited, and which requests failed.
func (s *lampScreen) timeline(scene lamp.Scene) {
	slots, each := scene.Timeline(timelineWidth)
	length := each * time.Duration(len(slots))
	all := lamp.Count(scene.Requests)

	row := func(name, total string, mark func(lamp.Tally) ui.Cell) {
		s.write("  %-7s", name)
		for column := range timelineWidth {
			c := mark(slots[column*len(slots)/timelineWidth])
			s.write("%s", s.Styled(c.Style, c.Text))
		}
		s.write("  %s\n", total)
	}

	before := strings.Repeat(" ", int(scene.At*timelineWidth/length))
	s.write("%.80s\n", fmt.Sprintf("  %7s%s▼ %s", "", before, strings.ToLower(scene.Title)))

	for _, rs := range lab.Servers {
		row(rs, fmt.Sprint(all.Answers[rs]), func(t lamp.Tally) ui.Cell {
			return markIf(t.Answers[rs] > 0, "■", ui.Green)
		})
	}

	row("failed", fmt.Sprint(all.Failed), func(t lamp.Tally) ui.Cell { return markIf(t.Failed > 0, "×", ui.Red) })
	row("wait", "max "+lampTime(all.Slowest), waitMark)
	s.write("  %7s%s\n", "", s.Styled(ui.Faint, fmt.Sprintf("0%*s", timelineWidth-1, lampTime(length))))
}

func markIf(seen bool, mark string, s ui.Style) ui.Cell {
	if !seen {
		return ui.Cell{Text: "·", Style: ui.Faint}
	}
	return ui.Cell{Text: mark, Style: s}
}

func waitMark(t lamp.Tally) ui.Cell {
	switch {
	case t.Slowest >= time.Second:
		return ui.Cell{Text: "▇", Style: ui.Yellow}
	case t.Slowest >= 300*time.Millisecond:
		return ui.Cell{Text: "▅", Style: ui.Yellow}
	case t.Slowest >= 100*time.Millisecond:
		return ui.Cell{Text: "▃"}
	}

	return markIf(t.Requests > t.Failed, "▁", ui.Plain)
}
