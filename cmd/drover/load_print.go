package main

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/limit"
	"github.com/drover-lvs/drover/internal/load/report"
)

// showLoadProgress shows the last second of a test.
func showLoadProgress(line *progressLine, o *load.Options, p load.Progress) {
	p99 := "-"
	if p.P99 > 0 {
		p99 = load.LatencyText(p.P99)
	}
	when := fmt.Sprintf("%.0f of %.0f s", p.Elapsed.Seconds(), o.Duration.Seconds())
	if p.Elapsed.Truncate(time.Second) > o.Duration {
		when = "finishing"
	}
	line.showText(fmt.Sprintf("%s at %s/s: %s good/s, p99 %s, %s failed, %s waiting",
		when, countText(uint64(o.Rate)), countText(p.Succeeded), p99, countText(p.Failed), countText(p.Waiting)))
}

// showLoadStep prints a line for a finished step of a search.
func showLoadStep(line *progressLine, s limit.Step) {
	line.printf("%s a second: %s\n", countText(uint64(s.Rate)), cmp.Or(s.Missed, "held, p99 "+load.LatencyText(s.Latency.P99)))
}

// printLoadReport prints the verdict last, where the eye is when the test ends.
func printLoadReport(p *printer, r *report.Report) error {
	out := &screen{p: p, begun: r.Search != nil} // a search has printed its steps
	out.gap()
	out.line(cell{text: r.Method + " " + r.URL, style: bold})
	out.line(cell{text: r.Summary()})
	for i, line := range r.Curve() {
		if i == 0 {
			out.gap()
		} else {
			line = strings.NewReplacer("o", p.in(green, "o"), "x", p.in(red, "x")).Replace(line)
		}
		out.raw(line)
	}
	for _, t := range r.Tables() {
		out.gap()
		out.line(cell{text: t.Title, style: bold})
		out.table(loadCells(t))
	}
	for _, remark := range r.Remarks() {
		out.gap()
		out.line(cell{text: remark, style: faint})
	}
	out.gap()
	out.line(cell{text: r.Verdict, style: cmp.Or(map[report.Outcome]style{report.Passed: green, report.Failed: red}[r.Outcome], yellow)})
	if b := r.Bottleneck; b != nil {
		out.line(cell{text: b.Text, style: bold})
		out.line(cell{text: b.Advice})
	}
	return out.err
}

// loadCells returns a table's cells, and the number of its columns that hold remarks.
func loadCells(t report.Table) (rows [][]cell, remarks int) {
	rows = [][]cell{header(t.Heading...)}
	for _, texts := range t.Rows {
		var row []cell
		for i, text := range texts {
			row = append(row, cell{text: text, right: rows[0][i].right})
		}
		rows = append(rows, row)
	}
	if t.Heading[len(t.Heading)-1] == "" {
		remarks = 1
	}
	return rows, remarks
}
