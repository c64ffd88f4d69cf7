package sleep

import (
	"context"
	"time"
)

// Quick is the interval of all polls that run more than once a second. They share its ticks.
const Quick = 400 * time.Millisecond

// Slow is the interval of polls for rare faults that the kernel does not report, such as a changed sysctl.
const Slow = 2 * time.Second

// SlowUnless returns the interval of a poll that slows down while it has nothing to do.
func SlowUnless(busy bool, interval time.Duration) time.Duration {
	if busy {
		return interval
	}
	return Slow
}

// Next returns the first tick of an interval after t. Ticks are multiples of the interval on the
// wall clock, so all polls of a process wake it together: waking costs more than most polls do.
// Ticks of less than a second start anew each second.
func Next(t time.Time, interval time.Duration) time.Time {
	if interval >= time.Second {
		return t.Add(interval - time.Duration(t.UnixNano())%interval)
	}
	past := time.Duration(t.Nanosecond())
	return t.Add(min(interval-past%interval, time.Second-past))
}

// Tick returns a channel that receives once, at the interval's next tick.
func Tick(interval time.Duration) <-chan time.Time {
	return time.After(time.Until(Next(time.Now(), interval)))
}

// ToTick waits for the interval's next tick. If ctx ends first, it returns ctx's error at once.
func ToTick(ctx context.Context, interval time.Duration) error {
	return For(ctx, time.Until(Next(time.Now(), interval)))
}

// Paced returns how long to wait after a poll: until the interval's next tick, or rest if that is
// longer than the interval. A poll whose cost grows with the site passes a multiple of its duration
// as rest.
func Paced(interval, rest time.Duration) time.Duration {
	if rest > interval {
		return rest
	}
	return time.Until(Next(time.Now(), interval))
}

// jitter is how late a poll may run after its tick.
const jitter = 250 * time.Millisecond

// Elapsed reports whether the ticks of two polls are at least d apart. Comparing the polls' own times would miss by a
// whole interval whenever the first was later than the second.
func Elapsed(from, to time.Time, d time.Duration) bool { return to.Sub(from) > d-jitter }
