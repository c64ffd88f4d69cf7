package drain

import (
	"cmp"
	"context"
	"errors"
	"time"
)

// A Start is a slow start: it raises a server's weight gradually, so that a cold server does not get its full share at
// once.
type Start struct {
	Target
	Steps    Steps
	Weight   int32                  // the final weight; 0: its last non-zero weight
	Over     time.Duration          // the duration of the ramp; 0: at once
	Progress func(weight, to int32) // called with each step
	Interval time.Duration          // between two steps; 0: a second
}

// Run raises the server's weight step by step, beginning with 1. If ctx ends first, the server keeps its current
// weight. It returns ErrWeightChanged if something else changes the weight.
func (s Start) Run(ctx context.Context) error {
	s.Interval = cmp.Or(s.Interval, time.Second)
	begin := time.Now()

	if s.Weight == 0 {
		state, err := s.Steps.Look(ctx, s.Target)
		if err != nil {
			return err
		}
		s.Weight = state.LastWeight
	}

	if s.Weight <= 0 {
		return s.fail(errors.New("no earlier weight is known: set one with --weight"))
	}

	current := weightAt(s.Weight, 0, s.Over)
	if err := s.step(ctx, nil, current); err != nil {
		return err
	}

	tick := time.NewTicker(s.Interval)
	defer tick.Stop()

	for current < s.Weight {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}

		if to := weightAt(s.Weight, time.Since(begin), s.Over); to != current {
			if err := s.step(ctx, &current, to); err != nil {
				return err
			}
			current = to
		}
	}

	return nil
}

func (s Start) step(ctx context.Context, from *int32, to int32) error {
	err := s.Steps.SetWeight(ctx, s.Target, from, to)
	if err == nil && s.Progress != nil {
		s.Progress(to, s.Weight)
	}
	return err
}

// weightAt returns a server's weight during a slow start, at least 1. It rises linearly to the
// final weight as the elapsed time (passed) approaches the slow start's duration (over).
func weightAt(weight int32, passed, over time.Duration) int32 {
	if passed >= over {
		return weight
	}
	return max(1, int32(int64(weight)*int64(passed/time.Millisecond)/max(1, int64(over/time.Millisecond))))
}
