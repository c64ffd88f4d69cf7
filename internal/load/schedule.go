package load

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// timerSlack is how much too long Go's timers sleep in an idle process. The schedule wakes that
// much early, or the slack would count as latency.
const timerSlack = time.Millisecond

// A schedule says when each request is due. It implements vegeta.Pacer.
type schedule struct {
	ctx   context.Context // ends the schedule early
	start time.Time
	end   time.Time // when even the last request is too late to send
	rate  int
	total uint64
}

func newSchedule(ctx context.Context, o *Options) *schedule {
	total := (uint64(o.Duration)*uint64(o.Rate) + uint64(time.Second) - 1) / uint64(time.Second)
	now := time.Now()
	return &schedule{ctx: ctx, start: now, end: now.Add(o.Duration + o.Timeout), rate: o.Rate, total: total}
}

// offset returns the time from the start until request seq is due.
func (s *schedule) offset(seq uint64) time.Duration {
	return time.Duration(seq) * time.Second / time.Duration(s.rate)
}

func (s *schedule) due(seq uint64) time.Time { return s.start.Add(s.offset(seq)) }

// dueBy returns the number of requests that are due by the given time.
func (s *schedule) dueBy(now time.Time) uint64 {
	return min(s.total, 1+uint64(now.Sub(s.start).Seconds()*float64(s.rate)))
}

// Pace waits until the next request is due. It sleeps itself, because vegeta's sleep can't be interrupted.
func (s *schedule) Pace(_ time.Duration, sent uint64) (wait time.Duration, stop bool) {
	if sent >= s.total || time.Now().After(s.end) {
		return 0, true
	}

	if wait := time.Until(s.due(sent)) - timerSlack; wait > 0 {
		return 0, sleep.For(s.ctx, wait) != nil
	}

	return 0, s.ctx.Err() != nil
}

// Rate returns the requests per second.
func (s *schedule) Rate(time.Duration) float64 { return float64(s.rate) }
