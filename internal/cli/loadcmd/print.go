package loadcmd

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/limit"
	"github.com/drover-lvs/drover/internal/load/report"
)

// showProgress shows the last second of a test.
func showProgress(line *ui.ProgressLine, o *load.Options, p load.Progress) {
	p99 := "-"
	if p.P99 > 0 {
		p99 = load.LatencyText(p.P99)
	}

	when := fmt.Sprintf("%.0f of %.0f s", p.Elapsed.Seconds(), o.Duration.Seconds())
	if p.Elapsed.Truncate(time.Second) > o.Duration {
		when = "finishing"
	}

	line.ShowText(fmt.Sprintf("%s at %s/s: %s good/s, p99 %s, %s failed, %s waiting",
		when, human.Number(uint64(o.Rate)), human.Number(p.Succeeded), p99, human.Number(p.Failed),
		human.Number(p.Waiting)))
}

// showStep prints a line for a finished step of a search.
func showStep(line *ui.ProgressLine, s limit.Step) {
	line.Printf("%s a second: %s\n",
		human.Number(uint64(s.Rate)), cmp.Or(s.Missed, "held, p99 "+load.LatencyText(s.Latency.P99)))
}

// printReport prints the verdict last, where the eye is when the test ends.
func printReport(p *ui.Printer, r *report.Report) error {
	out := &ui.Screen{Printer: p, Begun: r.Search != nil} // a search has printed its steps
	out.Gap()
	out.Line(ui.Cell{Text: r.Method + " " + r.URL, Style: ui.Bold})
	out.Line(ui.Cell{Text: r.Summary()})

	for i, line := range r.Curve() {
		if i == 0 {
			out.Gap()
		} else {
			line = strings.NewReplacer("o", p.Styled(ui.Green, "o"), "x", p.Styled(ui.Red, "x")).Replace(line)
		}
		out.Raw(line)
	}

	for _, t := range r.Tables() {
		out.Gap()
		out.Line(ui.Cell{Text: t.Title, Style: ui.Bold})
		out.Table(tableCells(t))
	}

	for _, remark := range r.Remarks() {
		out.Gap()
		out.Line(ui.Cell{Text: remark, Style: ui.Faint})
	}

	out.Gap()
	out.Line(ui.Cell{
		Text:  r.Verdict,
		Style: cmp.Or(map[report.Outcome]ui.Style{report.Passed: ui.Green, report.Failed: ui.Red}[r.Outcome], ui.Yellow),
	})

	if b := r.Bottleneck; b != nil {
		out.Line(ui.Cell{Text: b.Text, Style: ui.Bold})
		out.Line(ui.Cell{Text: b.Advice})
	}

	return out.Err
}

// tableCells returns a table's cells, and the number of its columns that hold remarks.
func tableCells(t report.Table) (rows [][]ui.Cell, remarks int) {
	rows = [][]ui.Cell{ui.Header(t.Heading...)}
	for _, texts := range t.Rows {
		var row []ui.Cell
		for i, text := range texts {
			row = append(row, ui.Cell{Text: text, Right: rows[0][i].Right})
		}
		rows = append(rows, row)
	}

	if t.Heading[len(t.Heading)-1] == "" {
		remarks = 1
	}

	return rows, remarks
}
