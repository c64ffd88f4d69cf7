package load

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// progress describes the test so far, and starts the next interval.
func (t *tally) progress() Progress {
	p := Progress{
		Elapsed:   time.Since(t.plan.start),
		Requests:  t.sum.Requests,
		Failed:    t.sum.Failed,
		Waiting:   t.waiting(),
		Succeeded: t.recentSucceeded,
		P99:       t.recent.percentiles().P99,
	}

	t.recent = histogram{}
	t.recentSucceeded = 0
	return p
}

func (t *tally) waiting() uint64 {
	return max(t.plan.dueBy(time.Now()), t.sum.Requests) - t.sum.Requests
}

// addUnsent counts the requests that the schedule did not reach in time, a second at a time. There can be billions.
func (t *tally) addUnsent() {
	for rate := uint64(t.plan.rate); t.sum.Requests < t.plan.total; {
		s := Sample{Due: t.plan.offset(t.sum.Requests), Latency: t.options.Timeout, Cause: NotSent}
		times := min(rate-t.sum.Requests%rate, t.plan.total-t.sum.Requests)
		t.sum.Requests += times
		t.latency.add(s.Latency, times)
		t.addFailures(s, times)
		t.addToSecond(s, times)
	}
}

func (t *tally) result(wire *transport) *Result {
	if t.plan.ctx.Err() == nil {
		t.addUnsent()
	}

	for n := range t.open {
		t.closeSecond(n)
	}

	r := &t.sum
	if r.Requests < t.plan.total {
		r.Interrupted = true
		r.Unfinished = t.waiting()
		r.Duration = min(r.Duration, time.Since(t.plan.start))
	}

	r.Connections = wire.opened.Load()
	r.PeakConnections = min(wire.peak, r.MaxConnections)
	r.Resent = wire.resent.Load()
	r.Latency = t.latency.percentiles()
	r.Response = t.response.percentiles()
	r.Throughput = float64(r.Succeeded) / max(r.Duration, t.last-t.first, time.Millisecond).Seconds()

	for _, f := range t.failures {
		r.Errors = append(r.Errors, *f)
	}

	slices.SortFunc(r.Errors, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Cause, b.Cause))
	})

	for _, name := range slices.Sorted(maps.Keys(t.servers)) {
		r.Servers = append(r.Servers, Share{
			Server:  name,
			Count:   t.servers[name].answers,
			Latency: new(t.servers[name].latency.percentiles()),
		})
	}

	Apportion(r.Servers)
	return r
}

// Apportion sets each Share from the counts, and returns their sum.
func Apportion(shares []Share) (total uint64) {
	for _, s := range shares {
		total += s.Count
	}

	for i := range shares {
		shares[i].Share = float64(shares[i].Count) / float64(max(1, total))
	}

	return total
}
