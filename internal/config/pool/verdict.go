package pool

import (
	"time"

	"github.com/drover-lvs/drover/internal/net/checker"
)

// AddCheck applies the state of one of the server's checks. A MISC_CHECK with misc_dynamic replaces
// the configured weight. Any other check's weight is an offset to it.
func (v *Verdict) AddCheck(c *checker.Check, state checker.State) {
	v.Alive = v.Alive && state.Up
	v.Holds = v.Holds || state.Last.Holds

	switch {
	case !state.HasRun:
	case c.Kind == checker.KindMisc && c.Misc.Dynamic:
		if state.Last.SetsWeight {
			v.Absolute = &state.Weight
		}
	default:
		v.Delta += state.Weight
	}
}

// Ramp advances a server's slow start, which begins when the server comes up and lasts for over. It
// returns the value for Verdict.Ramp, and the start to pass to the next call. Both are zero outside
// a slow start.
func Ramp(now, start time.Time, over time.Duration, was ServerState, alive bool) (int, time.Time) {
	if was.Known && !was.Alive {
		start = now
	}
	if over <= 0 || !alive || start.IsZero() || now.Sub(start) >= over {
		return 0, time.Time{}
	}

	return max(int(now.Sub(start)*1000/over), 1), start
}
