package monitor

import (
	"math"
	"time"
)

// The history has an hour, in steps of 10 s.
const (
	step  = 10 * time.Second
	steps = 360
)

// A point holds the figures of one 10 s step of the history: a service's or real server's traffic in the order of
// trafficColumns, or a machine's load in the order of machineColumns.
type point [5]float64

var (
	trafficColumns = []string{"active", "connections_per_second", "packets_in_per_second", "bytes_in_per_second", "bytes_out_per_second"}
	machineColumns = []string{"cpu", "memory", "bytes_in_per_second", "bytes_out_per_second"}
)

// A ring is a circular buffer with the last hour of figures for one service, server or machine. It fits into 4 KiB.
type ring struct {
	points   [steps][len(point{})]small // by step, modulo steps
	filled   [steps]bool
	seen     int       // the last step in which the subject existed
	counters [4]uint64 // the traffic counters at that step
	counted  bool      // counters are set
}

func (r *ring) put(n int, p point) {
	r.filled[n%steps] = true
	for i, value := range p {
		r.points[n%steps][i] = shrink(value)
	}
}

// advance moves the ring buffer forward to the history's 10 s step number n. It clears the slots on
// the way, which still hold figures from an hour earlier.
func (r *ring) advance(n int) {
	for i := max(r.seen, n-steps) + 1; i <= n; i++ {
		r.filled[i%steps] = false
	}
	r.seen = n
}

// rates returns the figures for one step of the history: the active connections, and each traffic
// counter's mean rate per second since the previous call. Each rate includes the peer directors'
// current rate. It saves t's counters for the next call.
func (r *ring) rates(t *Traffic, elapsed time.Duration) point {
	p := point{float64(t.Active)}
	for i, now := range [...]uint64{t.Connections, t.PacketsIn, t.BytesIn, t.BytesOut} {
		if now < r.counters[i] { // the counter was zeroed
			r.counters[i] = 0
		}
		p[i+1] = float64(now-r.counters[i])/elapsed.Seconds() + float64(t.Elsewhere[i])
		r.counters[i] = now
	}

	r.counted = true
	return p
}

// A small is a 16-bit float that keeps the history compact: a float32 cut to 6 bits of exponent and
// 10 of fraction. It holds 0, and 2^-16 to 2^48 within 0.05 %. Whole numbers up to 2048 are exact.
// IEEE's half precision would end at 65504.
type small uint16

const (
	droppedBits = 23 - 10
	smallest    = (127 - 16) << 10 // 2^-16 as a float32 without droppedBits
)

func shrink(value float64) small {
	if !(value > 0) { // or NaN
		return 0
	}
	rounded := int(math.Float32bits(float32(value))+1<<(droppedBits-1)) >> droppedBits
	return small(min(max(rounded-smallest, 0), math.MaxUint16))
}

func (s small) value() float32 {
	if s == 0 {
		return 0
	}
	return math.Float32frombits((uint32(s) + smallest) << droppedBits)
}
