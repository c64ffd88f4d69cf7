// Package limit finds the highest rate that a site holds, and names what stops it from holding more.
package limit

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/site"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	// pause lets the site's queues drain between two steps.
	pause = time.Second
	// maxSteps bounds a search. Doubling from 1 to load.MaxRate takes 21 steps, and narrowing takes 5.
	maxSteps = 32
)

// A Target says what a site has to deliver.
type Target struct {
	Latency time.Duration `json:"max_p99_ns,omitempty"` // 0 for any
	Errors  float64       `json:"max_failed_share"`     // 0 to 1
}

// Missed returns how a result misses the target, or "" if it does not. A test without a success misses every target.
func (t Target) Missed(r *load.Result) string {
	switch {
	case r.Succeeded == 0:
		return "no request succeeded"
	case r.FailedShare() > t.Errors:
		return load.PercentText(r.FailedShare()) + " of the requests failed"
	case t.Latency > 0 && r.Latency.P99 > t.Latency:
		return fmt.Sprintf("p99 was %s, over %s", load.LatencyText(r.Latency.P99), load.LatencyText(t.Latency))
	}

	return ""
}

// A Step is one test of a search.
type Step struct {
	*site.Measurement
	Missed string `json:"missed,omitempty"` // how it missed the target
}

// Held reports whether the step ran to its end, and met the target.
func (s *Step) Held() bool { return s.Missed == "" && !s.Interrupted }

// A Search is the outcome of Find.
type Search struct {
	Limit       int    `json:"limit"`              // the highest rate that held, or 0
	BreaksAt    int    `json:"breaks_at,omitzero"` // the lowest rate above that which did not
	Interrupted bool   `json:"interrupted"`
	Steps       []Step `json:"steps"` // in the order in which they ran
}

// A Plan says how to search.
type Plan struct {
	Target   Target
	From, To int // the first rate, and the highest
	// Measure runs a test at a rate. Done, if not nil, is called after each step.
	Measure func(ctx context.Context, rate int) (*site.Measurement, error)
	Done    func(Step)
}

// Find doubles the rate until a step misses the target, and then narrows the limit down to a tenth.
// If ctx ends, it returns the steps so far; there is always at least one.
func Find(ctx context.Context, p Plan) (*Search, error) {
	s := &Search{}
	for rate := p.From; rate > 0 && len(s.Steps) < maxSteps; rate = s.next(p.To) {
		if len(s.Steps) > 0 && sleep.For(ctx, pause) != nil {
			s.Interrupted = true
			break
		}

		m, err := p.Measure(ctx, rate)
		if err != nil {
			return nil, err
		}

		step := Step{Measurement: m}
		s.Interrupted = m.Interrupted
		if s.Interrupted {
			s.Steps = append(s.Steps, step)
			break
		}

		step.Missed = p.Target.Missed(m.Result)
		s.add(step)

		if p.Done != nil {
			p.Done(step)
		}
	}

	return s, nil
}

func (s *Search) add(step Step) {
	s.Steps = append(s.Steps, step)
	if step.Held() {
		s.Limit = max(s.Limit, step.Rate)
	}

	s.BreaksAt = 0
	if broken := s.Broken(); len(broken) > 0 {
		s.BreaksAt = broken[0].Rate
	}
}

// Broken returns the steps above the limit that missed the target, the lowest rate first.
func (s *Search) Broken() []Step {
	broken := slices.DeleteFunc(slices.Clone(s.Steps), func(step Step) bool {
		return step.Missed == "" || step.Rate <= s.Limit
	})
	slices.SortStableFunc(broken, func(a, b Step) int { return a.Rate - b.Rate })
	return broken
}

// Best returns the step at the limit, or else the last one.
func (s *Search) Best() Step {
	for _, step := range s.Steps {
		if step.Held() && step.Rate == s.Limit {
			return step
		}
	}
	return s.Steps[len(s.Steps)-1]
}

// next returns the rate of the next step, or 0 if the search is over.
func (s *Search) next(highest int) int {
	last := s.Steps[len(s.Steps)-1]
	switch {
	case s.BreaksAt == 0 && s.Limit >= highest:
		return 0
	case s.BreaksAt == 0:
		return min(2*s.Limit, highest)
	case s.Limit == 0 && last.Succeeded == 0: // the first requests found an idle site, so the load is not the reason
		return 0
	case s.BreaksAt-s.Limit > max(1, s.Limit/10):
		return (s.Limit + s.BreaksAt) / 2
	case s.Limit > 0 && len(s.Broken()) == 1: // one miss may be a hiccup
		return s.BreaksAt
	}

	return 0
}
