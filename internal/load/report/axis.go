package report

import (
	"math"
	"time"

	"github.com/drover-lvs/drover/internal/load"
)

// An axis maps values to the range from 0 to 1.
type axis struct {
	ticks []float64 // ascending; the first and the last are the ends
	log   bool
	label func(float64) string
}

// linearAxis returns an axis from 0 to at least most, with up to six ticks at round whole numbers.
func linearAxis(most float64) axis {
	step := 1.0
	for i := 0; step*5 < most; i++ {
		step *= [3]float64{2, 2.5, 2}[i%3]
	}

	a := axis{ticks: []float64{0}, label: rate}
	for value := step; value < max(most, 1)+step; value += step {
		a.ticks = append(a.ticks, value)
	}

	return a
}

// latencyAxis returns a logarithmic axis of nanoseconds that covers the positive values, with a
// tick for each power of ten.
func latencyAxis(values ...float64) axis {
	least := math.Inf(1)
	most := float64(time.Millisecond)
	for _, v := range values {
		if v > 0 {
			least = min(least, v)
			most = max(most, v)
		}
	}

	a := axis{log: true, label: func(v float64) string { return load.LatencyText(time.Duration(v)) }}
	a.ticks = []float64{max(float64(10*time.Microsecond), math.Pow10(int(math.Log10(min(least, most)))))}
	for len(a.ticks) < 2 || a.ticks[len(a.ticks)-1] < most {
		a.ticks = append(a.ticks, 10*a.ticks[len(a.ticks)-1])
	}

	return a
}

// at returns the position of a value. Values beyond the axis are at its ends.
func (a axis) at(value float64) float64 {
	first, last := a.ticks[0], a.ticks[len(a.ticks)-1]
	value = min(max(value, first), last)
	if a.log {
		return math.Log(value/first) / math.Log(last/first)
	}
	return (value - first) / (last - first)
}
