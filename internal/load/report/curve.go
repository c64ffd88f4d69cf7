package report

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/limit"
)

// The size of the curve in a terminal, in characters. With its labels it fits 80 columns.
const (
	curveColumns = 61
	curveRows    = 12 // about
	labelColumns = 9
)

// timedSteps returns the finished steps that have a latency, the lowest rate first.
func (r *Report) timedSteps() []limit.Step {
	if r.Search == nil {
		return nil
	}
	return slices.DeleteFunc(byRate(r.Search.Steps), func(s limit.Step) bool {
		return s.Interrupted || s.Latency.Max == 0
	})
}

// Curve draws a search's p99 over its rate in ASCII. It returns no lines unless there are two steps to join.
func (r *Report) Curve() (lines []string) {
	steps := r.timedSteps()
	if len(steps) < 2 {
		return nil
	}

	values := []float64{float64(r.Target.Latency)}
	for _, s := range steps {
		values = append(values, float64(s.Latency.P99))
	}

	x := linearAxis(float64(steps[len(steps)-1].Rate))
	y := latencyAxis(values...)
	decades := len(y.ticks) - 1
	top := max(2, curveRows/decades) * decades // so that each tick has its own row
	row := func(v float64) float64 { return y.at(v) * float64(top) }
	column := func(v float64) int { return int(math.Round(x.at(v) * (curveColumns - 1))) }

	grid := make([][]byte, top+1)
	labels := make([]string, top+1)

	for i := range grid {
		grid[i] = bytes.Repeat([]byte{' '}, curveColumns)
	}

	put := func(column int, row float64, c byte) { grid[int(math.Round(row))][column] = c }
	for _, tick := range y.ticks {
		labels[int(math.Round(row(tick)))] = y.label(tick)
	}

	for c := 0; c < curveColumns && r.Target.Latency > 0; c += 2 {
		put(c, row(values[0]), '-')
	}

	for i := 1; i < len(steps); i++ {
		c0 := column(float64(steps[i-1].Rate))
		c1 := column(float64(steps[i].Rate))
		r0 := row(values[i])
		r1 := row(values[i+1])
		dots := max(c1-c0, int(math.Abs(r1-r0)))
		for n := 1; n < dots; n++ {
			part := float64(n) / float64(dots)
			put(c0+int(math.Round(part*float64(c1-c0))), r0+part*(r1-r0), '.')
		}
	}

	for i, s := range steps {
		mark := byte('x')
		if s.Held() {
			mark = 'o'
		}
		put(column(float64(s.Rate)), row(values[i+1]), mark)
	}

	lines = []string{fmt.Sprintf("p99 by requests a second: o held, x broke, - - %s",
		load.LatencyText(r.Target.Latency))}
	for i, cells := range slices.Backward(grid) {
		lines = append(lines, strings.TrimRight(fmt.Sprintf("%*s |%s", labelColumns, labels[i], cells), " "))
	}

	ruler := bytes.Repeat([]byte{'-'}, curveColumns)
	numbers := ""
	for _, tick := range x.ticks {
		ruler[column(tick)] = '+'
		numbers = fmt.Sprintf("%-*s%s", labelColumns+2+column(tick)-len(x.label(tick))/2, numbers, x.label(tick))
	}

	return append(lines, fmt.Sprintf("%*s  %s", labelColumns, "", ruler), numbers)
}
