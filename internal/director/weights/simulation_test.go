package weights

import (
	"flag"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs/schedule"
)

// A site is a queueing model. Requests arrive at random, wrr spreads them, and each server works
// through its queue in order.
type site struct {
	speeds     func(second int) []float64 // requests a second that each server can do
	demand     float64                    // requests a second
	background float64                    // the last server's load that does not come from the pool
	noise      float64                    // the standard deviation of the error in a report
	late       int                        // a report is this many seconds old, and lost half of the time
	fixed      bool                       // the weights stay as they are
}

const (
	seconds = 600
	settled = 60  // the results count from this second
	timeout = 2.0 // seconds; a server drops a request that would wait longer
)

type result struct {
	p99    float64 // seconds
	levels [][]int // by second and server
}

func (s site) run(seed uint64) (r result) {
	random := rand.New(rand.NewPCG(seed, 0))
	controls := slices.Repeat([]control{newControl()}, len(s.speeds(0)))
	n := len(controls)
	freeAt := make([]float64, n)
	weights := make([]int32, n)
	var loads [][]float64
	var histogram [1000]int // of latencies, in steps of 2.5 ms

	var wrr schedule.WRR
	at := 0.0
	next := 0
	requests := 0
	for second := range seconds {
		speeds := s.speeds(second)
		load := make([]float64, n)
		load[n-1] = s.background

		levels := make([]int, n)
		for i, c := range controls {
			levels[i] = c.level
			if weights[i] != int32(c.level) {
				weights[i] = int32(c.level)
				next = 0
				wrr = wrr.Changed(weights)
			}
		}

		r.levels = append(r.levels, levels)
		begin := float64(second)
		for i := range load {
			load[i] += min(max(freeAt[i]-begin, 0), 1)
		}

		for ; at < begin+1; at += random.ExpFloat64() / s.demand {
			i := pick(&wrr, &next, weights)
			latency := timeout
			if start := max(at, freeAt[i]); start-at < timeout {
				freeAt[i] = start + random.ExpFloat64()/speeds[i]
				load[i] += max(0, min(freeAt[i], begin+1)-start)
				latency = freeAt[i] - at
			}

			if second >= settled {
				histogram[min(int(latency*400), len(histogram)-1)]++
				requests++
			}
		}

		loads = append(loads, load)
		readings := make([]reading, n)
		for i := range readings {
			reported := loads[max(0, second-s.late)][i] + s.noise*random.NormFloat64()
			readings[i] = reading{weight: 1, fixed: s.fixed, known: true, fresh: s.late == 0 || random.IntN(2) == 0, load: min(max(reported, 0), 1)}
		}

		controls, _ = step(controls, readings)
	}

	for i, sum := 0, 0; sum < requests*99/100; i++ {
		sum = sum + histogram[i]
		r.p99 = float64(i+1) / 400
	}

	return r
}

// pick returns the next server whose weight reaches wrr's threshold.
func pick(wrr *schedule.WRR, next *int, weights []int32) int {
	for {
		if *next == len(weights) {
			*next, wrr.Current = 0, wrr.Current-wrr.Step
			if wrr.Current <= 0 {
				wrr.Current = wrr.Maximum
			}
		}

		*next++
		if weights[*next-1] >= wrr.Current {
			return *next - 1
		}
	}
}

// turns returns how often a server's weight changed direction in the second half of the run, for
// the server that did so most often. It fails the test if any step is out of bounds.
func (r result) turns(t *testing.T) (most int) {
	for i := range r.levels[0] {
		turns, direction := 0, 0
		for second := 1; second < len(r.levels); second++ {
			was, is := r.levels[second-1][i], r.levels[second][i]
			if is < floor || is > full || 2*is < was || is > 2*was {
				t.Errorf("server %d stepped from %d to %d", i, was, is)
			}
			if (is-was)*direction < 0 && second >= seconds/2 {
				turns++
			}
			if is != was {
				direction = is - was
			}
		}

		most = max(most, turns)
	}

	return most
}

func steady(speeds ...float64) func(int) []float64 { return func(int) []float64 { return speeds } }

var seeds = flag.Int("seeds", 5, "how many times to simulate each site")

func TestSimulation(t *testing.T) {
	recovers := func(second int) []float64 {
		if second < 120 {
			return []float64{100, 100, 20}
		}
		return []float64{100, 100, 100}
	}

	for _, row := range []struct {
		name        string
		site        site
		ratio       float64 // the highest p99, over that with fixed weights
		turns       int     // the most in the last five minutes
		least, most int     // the last server's final level
	}{
		{"equal and idle", site{speeds: steady(100, 100, 100), demand: 30}, 1, 0, full, full},
		{"equal", site{speeds: steady(100, 100, 100), demand: 150}, 1, 0, full, full},
		{"equal and busy", site{speeds: steady(100, 100, 100), demand: 240}, 1.05, 2, 18, full},
		{"equal, with noise", site{speeds: steady(100, 100, 100), demand: 180, noise: 0.1}, 1, 0, full, full},
		{"all overloaded", site{speeds: steady(50, 50, 50), demand: 200, noise: 0.02}, 1, 0, full, full},
		{"one slow", site{speeds: steady(100, 100, 20), demand: 120}, 0.12, 4, 3, 5},
		{"one slow in a busy pool", site{speeds: steady(100, 100, 20), demand: 180}, 0.2, 7, 3, 4},
		{"one slow, with noise", site{speeds: steady(100, 100, 20), demand: 120, noise: 0.1}, 0.12, 4, 3, 5},
		{"one slow, with late reports", site{speeds: steady(100, 100, 20), demand: 120, late: 3}, 0.12, 3, 3, 5},
		{"one very slow", site{speeds: steady(100, 100, 6), demand: 120}, 0.12, 2, floor, floor},
		{"two slow of five", site{speeds: steady(60, 60, 60, 30, 12), demand: 130}, 0.2, 4, 3, 5},
		{"one recovers", site{speeds: recovers, demand: 120}, 0.05, 0, full, full},
		{"one recovers, and has other work", site{speeds: recovers, demand: 70, background: 0.3}, 0.05, 0, full, full},
	} {
		t.Run(row.name, func(t *testing.T) {
			for seed := range uint64(*seeds) {
				plain := row.site
				plain.fixed = true
				got := row.site.run(seed)

				ratio := got.p99 / plain.run(seed).p99
				turns := got.turns(t)
				levels := got.levels[seconds-1]
				last := levels[len(levels)-1]
				if ratio > row.ratio || turns > row.turns || last < row.least || last > row.most {
					t.Errorf("seed %d: p99 is %.2f times that of fixed weights, with %d turns and the levels %v; want at most %.2f and %d, and %d to %d",
						seed, ratio, turns, levels, row.ratio, row.turns, row.least, row.most)
				}
			}
		})
	}
}
