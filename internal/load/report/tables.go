package report

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/limit"
	"github.com/drover-lvs/drover/internal/load/site"
	"github.com/drover-lvs/drover/internal/text/english"
)

// A Table is a block of figures, for the terminal and the page alike.
type Table struct {
	Title string
	// Heading names the columns. A name that begins with # is of a column of numbers. An empty last name is of a
	// column of remarks.
	Heading []string
	Rows    [][]string
}

func count(n uint64) string { return humanize.Comma(int64(n)) }

func plural(n uint64, noun string) string { return count(n) + " " + english.Plural(int(n), noun) }

func seconds(d time.Duration) string { return humanize.FtoaWithDigits(d.Seconds(), 1) + " s" }

func rate(perSecond float64) string {
	if perSecond < 99.5 {
		return humanize.FtoaWithDigits(math.Round(perSecond*10)/10, 1)
	}
	return count(uint64(math.Round(perSecond)))
}

// Summary describes the load in one line.
func (r *Report) Summary() string {
	text := fmt.Sprintf("%s a second for %s", plural(uint64(r.Rate), "request"), seconds(r.Duration))
	if r.Search != nil {
		text = fmt.Sprintf("%s of %s", plural(uint64(len(r.Search.Steps)), "step"), seconds(r.Search.Steps[0].Duration))
	}
	if r.KeepAlive {
		return text + " to " + r.Address + ", with keep-alive"
	}

	return text + " to " + r.Address + ", without keep-alive"
}

// Tables returns the tables that have rows.
func (r *Report) Tables() []Table {
	var tables []Table
	at := func(m *site.Measurement) string { return "" }
	if r.Search == nil {
		tables = []Table{requestTable(r.Result), latencyTable(r.Result)}
	} else {
		tables = []Table{stepTable(r.Search.Steps)}
		at = func(m *site.Measurement) string { return fmt.Sprintf(" at %s a second", count(uint64(m.Rate))) }
	}

	m := r.evidence
	tables = append(tables, errorTable(m.Result, at(m)), shareTable(m, at(m)), machineTable(m.Machines, at(m)))
	return slices.DeleteFunc(tables, func(t Table) bool { return len(t.Rows) == 0 })
}

// Remarks returns what a reader should know before trusting the figures.
func (r *Report) Remarks() []string {
	m := r.evidence
	remarks := slices.Clone(m.Notes)
	if m.Redirect != "" {
		remarks = append(remarks, "Redirects count as successes, and are not followed. The first led to "+m.Redirect)
	}
	if m.Resent > 0 {
		remarks = append(remarks, fmt.Sprintf("The server closed %s without an answer. Those requests were sent again, as a browser would.",
			plural(m.Resent, "reused connection")))
	}

	if r.Search == nil && m.Latency.P99 > 2*m.Response.P99+5*time.Millisecond {
		why := "this machine was busy"
		if m.PeakConnections >= m.MaxConnections {
			why = "all of --connections were in use"
		}
		remarks = append(remarks, fmt.Sprintf("Requests were sent late, because %s. Counted from their sending, p99 is %s.",
			why, load.LatencyText(m.Response.P99)))
	}

	return remarks
}

func requestTable(r *load.Result) Table {
	var statuses []string
	for _, status := range slices.Sorted(maps.Keys(r.Statuses)) {
		statuses = append(statuses, fmt.Sprintf("%d: %s", status, count(r.Statuses[status])))
	}

	if len(statuses) > 0 {
		statuses[0] = "status " + statuses[0]
	}

	return Table{"Requests", []string{"#TOTAL", "#FAILED", "#GOOD/S", "#CONNECTIONS", "#RECEIVED", ""}, [][]string{
		{count(r.Requests), count(r.Failed), rate(r.Throughput), count(r.Connections), humanize.IBytes(r.Bytes), strings.Join(statuses, ", ")},
	}}
}

func latencyTable(r *load.Result) Table {
	t := Table{Title: "Latency", Heading: []string{"#MIN", "#P50", "#P75", "#P90", "#P95", "#P99", "#P99.9", "#MAX"}}
	if p := r.Latency; p.Max > 0 {
		t.Rows = [][]string{latencies(p.Min, p.P50, p.P75, p.P90, p.P95, p.P99, p.P999, p.Max)}
	}
	return t
}

// latencies formats durations. Zero means that no request was timed.
func latencies(list ...time.Duration) (texts []string) {
	for _, d := range list {
		if d == 0 {
			texts = append(texts, "-")
		} else {
			texts = append(texts, load.LatencyText(d))
		}
	}

	return texts
}

// byRate returns a copy of the steps, the lowest rate first.
func byRate(steps []limit.Step) []limit.Step {
	return slices.SortedStableFunc(slices.Values(steps), func(a, b limit.Step) int { return a.Rate - b.Rate })
}

func stepTable(steps []limit.Step) Table {
	t := Table{Title: "Steps", Heading: []string{"#RATE", "#GOOD/S", "#P50", "#P99", "#FAILED", ""}}
	for _, s := range byRate(steps) {
		remark := s.Missed
		if s.Interrupted {
			remark = "interrupted"
		}
		t.Rows = append(t.Rows, slices.Concat([]string{count(uint64(s.Rate)), rate(s.Throughput)}, latencies(s.Latency.P50, s.Latency.P99), []string{count(s.Failed), remark}))
	}

	return t
}

func errorTable(r *load.Result, at string) Table {
	t := Table{Title: "Errors" + at, Heading: []string{"#COUNT", "#SHARE", ""}}
	for _, f := range r.Errors {
		t.Rows = append(t.Rows, []string{count(f.Count), load.PercentText(float64(f.Count) / float64(r.Requests)), f.Text})
	}
	return t
}

func shareTable(m *site.Measurement, at string) Table {
	t := Table{Title: "Servers" + at, Heading: []string{"SERVER", "#CONNECTIONS", "#SHARE", ""}}
	if m.SharesFrom == site.FromHeader {
		t.Heading = []string{"SERVER", "#ANSWERS", "#SHARE", "#P50", "#P99"}
	}

	for _, s := range m.Servers {
		row := []string{s.Server, count(s.Count), load.PercentText(s.Share), s.Machine}
		if s.Latency != nil {
			row = append(row[:3], latencies(s.Latency.P50, s.Latency.P99)...)
		}
		t.Rows = append(t.Rows, row)
	}

	return t
}

func machineTable(machines []site.Machine, at string) Table {
	t := Table{Title: "Machines" + at, Heading: []string{"MACHINE", "ROLE", "#CPU", "#MEMORY", "#IN/S", "#OUT/S", ""}}
	for _, m := range machines {
		row := []string{m.Name, string(m.Role), "-", "-", "-", "-", m.Missing}
		if u := m.Usage; u != nil {
			copy(row[2:], []string{fmt.Sprintf("%.0f%%", 100*u.Busy()), fmt.Sprintf("%.0f%%", 100*u.Memory()), humanize.IBytes(u.Received), humanize.IBytes(u.Sent)})
		}

		if m.Saturated != nil {
			row[6] = "saturated"
		}

		t.Rows = append(t.Rows, row)
	}

	if len(machines) == 1 && machines[0].Saturated == nil { // the generator alone is no news
		t.Rows = nil
	}

	return t
}
