package load

import (
	"cmp"
	"time"
)

// Limits for what a server can make the tally store.
const (
	maxServers = 256
	maxText    = 200 // characters
)

// The names of shares that belong to no single server.
const (
	Unnamed = "(no header)"
	Others  = "(others)"
)

// A tally adds samples up, in memory that does not grow with their number.
type tally struct {
	options *Options
	plan    *schedule
	sum     Result

	latency, response histogram
	first, last       time.Duration // when the first and the last success ended
	failures          map[Cause]*Failure
	servers           map[string]*serverTally
	open              map[int]*histogram // of the seconds that have unfinished requests

	recent          histogram // since the previous progress
	recentSucceeded uint64
}

type serverTally struct {
	answers uint64
	latency histogram
}

func newTally(o *Options, plan *schedule) *tally {
	return &tally{
		options:  o,
		plan:     plan,
		failures: map[Cause]*Failure{},
		servers:  map[string]*serverTally{},
		open:     map[int]*histogram{},
		sum: Result{
			Started:        plan.start,
			Rate:           o.Rate,
			Duration:       o.Duration,
			MaxConnections: o.Connections,
			Statuses:       map[int]uint64{},
			Errors:         []Failure{},
			Servers:        []Share{},
			Seconds:        []Second{},
		},
	}
}

func (t *tally) add(s Sample) {
	if t.options.Each != nil {
		t.options.Each(s)
	}

	t.sum.Requests++
	t.sum.Bytes += s.Bytes

	if s.Cause == "" {
		t.addSuccess(s)
	} else {
		t.addFailures(s, 1)
	}

	if s.Status != 0 {
		t.addAnswer(s)
	}

	if s.timed() {
		t.latency.add(s.Latency, 1)
		t.recent.add(s.Latency, 1)
		if s.Cause != NotSent {
			t.response.add(s.Latency-s.Wait, 1)
		}
	}

	t.addToSecond(s, 1)
}

// timed reports whether the request counts for the latency.
func (s Sample) timed() bool { return s.Cause == "" || s.Cause.slow() }

func (t *tally) addSuccess(s Sample) {
	end := s.Due + s.Latency
	if t.sum.Succeeded == 0 {
		t.first = end
	}

	t.first = min(t.first, end)
	t.last = max(t.last, end)
	t.sum.Succeeded++
	t.recentSucceeded++
}

func (t *tally) addFailures(s Sample, times uint64) {
	if t.failures[s.Cause] == nil {
		text := s.Cause.Text()
		if s.Detail != "" {
			text += ": " + Printable(s.Detail)
		}
		t.failures[s.Cause] = &Failure{Cause: s.Cause, Text: text}
	}

	t.failures[s.Cause].Count += times
	t.sum.Failed += times
}

func (t *tally) addAnswer(s Sample) {
	t.sum.Statuses[s.Status]++
	if s.Status/100 == 3 && t.sum.Redirect == "" && s.Location != "" {
		t.sum.Redirect = Printable(RedactURL(s.Location))
	}
	if t.options.ServerHeader == "" {
		return
	}

	name := cmp.Or(Printable(s.Server), Unnamed)
	if t.servers[name] == nil && len(t.servers) >= maxServers {
		name = Others
	}
	if t.servers[name] == nil {
		t.servers[name] = &serverTally{}
	}

	t.servers[name].answers++
	if s.timed() {
		t.servers[name].latency.add(s.Latency, 1)
	}
}

func (t *tally) addToSecond(s Sample, times uint64) {
	n := int(s.Due / time.Second)
	for len(t.sum.Seconds) <= n {
		t.open[len(t.sum.Seconds)] = &histogram{}
		t.sum.Seconds = append(t.sum.Seconds, Second{})
	}

	second := &t.sum.Seconds[n]
	if s.Cause == "" {
		second.Succeeded += times
	} else {
		second.Failed += times
	}

	if s.timed() {
		t.open[n].add(s.Latency, times)
	}
	if second.Succeeded+second.Failed == uint64(t.plan.rate) {
		t.closeSecond(n)
	}
}

func (t *tally) closeSecond(n int) {
	p := t.open[n].percentiles()
	second := &t.sum.Seconds[n]
	second.P50 = p.P50
	second.P99 = p.P99
	second.Max = p.Max
	delete(t.open, n)
}
