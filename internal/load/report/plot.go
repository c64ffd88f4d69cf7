package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/limit"
)

// The frame of a plot, in the units of the viewBox in page.html.
const plotLeft, plotRight, plotTop, plotBottom = 64, 620, 12, 212

// mostDots is the number of points up to which a line marks each.
const mostDots = 40

// A plot is a line chart, laid out for page.html.
type plot struct {
	Title, XName   string
	XTicks, YTicks []tick
	Lines          []line
}

type tick struct {
	At    float64
	Label string
}

// A line is one series. Class selects its colour in page.html.
type line struct {
	Name, Class string
	Path        string
	Dots        []dot
}

type dot struct {
	X, Y  float64
	Label string
}

// A series has one value for each x of its plot. NaN leaves a gap.
type series struct {
	name, class string
	values      []float64
}

func newPlot(title, xName string, xs []float64, y axis, all ...series) plot {
	x := linearAxis(xs[len(xs)-1])
	across := func(v float64) float64 { return math.Round(10*(plotLeft+x.at(v)*(plotRight-plotLeft))) / 10 }
	down := func(v float64) float64 { return math.Round(10*(plotBottom-y.at(v)*(plotBottom-plotTop))) / 10 }

	p := plot{Title: title, XName: xName}
	for _, v := range x.ticks {
		p.XTicks = append(p.XTicks, tick{across(v), x.label(v)})
	}

	for _, v := range y.ticks {
		p.YTicks = append(p.YTicks, tick{down(v), y.label(v)})
	}

	for _, s := range all {
		l := line{Name: s.name, Class: s.class}
		pen := 'M'
		var path strings.Builder
		for i, v := range s.values {
			if math.IsNaN(v) {
				pen = 'M'
				continue
			}

			fmt.Fprintf(&path, "%c%g %g", pen, across(xs[i]), down(v))
			pen = 'L'

			if len(xs) <= mostDots && s.class != "target" {
				l.Dots = append(l.Dots, dot{across(xs[i]), down(v), fmt.Sprintf("%s at %s: %s", s.name, x.label(xs[i]), y.label(v))})
			}
		}

		l.Path = path.String()
		p.Lines = append(p.Lines, l)
	}

	return p
}

// plots returns the plots of the report. Their x axis is the rate for a search, and the time for a test.
func (r *Report) plots() []plot {
	var xs, p50, p99, good, failed []float64
	add := func(x float64, median, tail time.Duration, succeeded, lost float64) {
		xs = append(xs, x)
		good = append(good, succeeded)
		failed = append(failed, lost)
		p50 = append(p50, orGap(median))
		p99 = append(p99, orGap(tail))
	}

	xName := "second in which the requests were due"
	steps := r.timedSteps()
	if r.Search == nil {
		for i, s := range r.Seconds {
			add(float64(i+1), s.P50, s.P99, float64(s.Succeeded), float64(s.Failed))
		}
	} else {
		xName = "requests a second"
		for _, s := range steps {
			add(float64(s.Rate), s.Latency.P50, s.Latency.P99, s.Throughput, float64(s.Failed)/s.Duration.Seconds())
		}
	}

	if len(xs) == 0 {
		return nil
	}

	target := float64(r.Target.Latency)
	latency := []series{{"p50", "c0", p50}, {"p99", "c1", p99}}
	if target > 0 {
		latency = append(latency, series{"target for p99: " + load.LatencyText(r.Target.Latency), "target", slices.Repeat([]float64{target}, len(xs))})
	}

	plots := []plot{
		newPlot("Latency", xName, xs, latencyAxis(slices.Concat(p50, p99, []float64{target})...), latency...),
		newPlot("Requests a second", xName, xs, linearAxis(slices.Max(slices.Concat(good, failed))), series{"succeeded", "c2", good}, series{"failed", "bad", failed}),
	}

	if cpu := cpuSeries(steps); len(cpu) > 0 {
		plots = append(plots, newPlot("CPU in use, %", xName, xs, linearAxis(100), cpu...))
	}

	return plots
}

func orGap(d time.Duration) float64 {
	if d == 0 {
		return math.NaN()
	}
	return float64(d)
}

// cpuSeries returns the CPU of the busiest machines in each step, as many as page.html has colours.
func cpuSeries(steps []limit.Step) (all []series) {
	const colours = 7
	peak := map[string]float64{}
	for i, step := range steps {
		for _, m := range step.Machines {
			if m.Usage == nil {
				continue
			}

			name := fmt.Sprintf("%s (%s)", m.Name, m.Role)
			n := slices.IndexFunc(all, func(s series) bool { return s.name == name })
			if n < 0 {
				n = len(all)
				all = append(all, series{name: name, values: slices.Repeat([]float64{math.NaN()}, len(steps))})
			}

			all[n].values[i] = 100 * m.Usage.Busy()
			peak[name] = max(peak[name], m.Usage.Busy())
		}
	}

	slices.SortStableFunc(all, func(a, b series) int { return cmp.Compare(peak[b.name], peak[a.name]) })
	all = all[:min(len(all), colours)]
	for i := range all {
		all[i].class = fmt.Sprintf("c%d", i)
	}

	return all
}
