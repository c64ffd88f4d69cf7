package load

import (
	"maps"
	"math"
	"slices"
	"time"
)

// bucketGrowth is the ratio between the bounds of neighbouring buckets, and so the precision of a percentile.
const bucketGrowth = 1.005

// A histogram counts durations in a few thousand buckets at most. vegeta's t-digest interpolates between samples, which
// invents values where latencies fall into two groups, as they do when SYNs are repeated.
type histogram struct {
	buckets  map[int]uint64
	count    uint64
	sum      float64 // nanoseconds
	min, max time.Duration
}

// Percentiles summarize durations. A percentile is at most 0.5 % too high, and never too low.
type Percentiles struct {
	Min  time.Duration `json:"min_ns"`
	Mean time.Duration `json:"mean_ns"`
	P50  time.Duration `json:"p50_ns"`
	P75  time.Duration `json:"p75_ns"`
	P90  time.Duration `json:"p90_ns"`
	P95  time.Duration `json:"p95_ns"`
	P99  time.Duration `json:"p99_ns"`
	P999 time.Duration `json:"p999_ns"`
	Max  time.Duration `json:"max_ns"`
}

func (h *histogram) add(d time.Duration, times uint64) {
	if h.count == 0 {
		h.buckets = map[int]uint64{}
		h.min = d
	}

	h.buckets[int(math.Log(float64(max(d, 1)))/math.Log(bucketGrowth))] += times
	h.count += times
	h.sum += float64(d) * float64(times)
	h.min = min(h.min, d)
	h.max = max(h.max, d)
}

// percentiles uses the nearest rank. All are zero for an empty histogram.
func (h *histogram) percentiles() Percentiles {
	if h.count == 0 {
		return Percentiles{}
	}

	order := slices.Sorted(maps.Keys(h.buckets))
	at := func(perMille uint64) time.Duration {
		var seen uint64
		for _, bucket := range order {
			seen += h.buckets[bucket]
			if seen*1000 >= h.count*perMille {
				return min(h.max, time.Duration(math.Pow(bucketGrowth, float64(bucket+1))))
			}
		}

		return h.max
	}

	return Percentiles{
		Min:  h.min,
		Mean: time.Duration(h.sum / float64(h.count)),
		Max:  h.max,
		P50:  at(500),
		P75:  at(750),
		P90:  at(900),
		P95:  at(950),
		P99:  at(990),
		P999: at(999),
	}
}
