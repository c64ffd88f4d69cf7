package pool

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestGuard(t *testing.T) {
	t.Parallel()

	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	guard := Guard{Percent: 60, Window: 30 * time.Second}
	up := Observation{Alive: true}
	down := func(d time.Duration) Observation { return Observation{Since: ago(d)} }
	for _, c := range []struct {
		name    string
		guard   Guard
		was     GuardState
		servers []Observation
		want    []bool
		held    bool
	}{
		{"none fails", guard, GuardState{}, []Observation{up, up, up}, []bool{true, true, true}, false},
		{"one of three fails", guard, GuardState{}, []Observation{up, down(time.Second), up}, []bool{true, false, true}, false},
		{"two of three fail", guard, GuardState{}, []Observation{up, down(time.Second), down(2 * time.Second)}, []bool{true, true, true}, true},
		{"two of three fail, one of them long ago", guard, GuardState{}, []Observation{up, down(time.Second), down(time.Minute)}, []bool{true, false, false}, false},
		{"those that were down before stay down", guard, GuardState{}, []Observation{down(time.Minute), down(time.Second), down(time.Second)}, []bool{false, true, true}, true},
		{"never alive since the start", guard, GuardState{}, []Observation{{}, {}, up}, []bool{false, false, true}, false},
		{"held on when the window has passed", guard, GuardState{From: ago(time.Hour)}, []Observation{up, down(30 * time.Minute), down(time.Minute)}, []bool{true, true, true}, true},
		{"held on for the last when most have come back", guard, GuardState{From: ago(time.Hour)}, []Observation{up, up, down(30 * time.Minute)}, []bool{true, true, true}, true},
		{
			"let go when the last does not come back", guard,
			GuardState{From: ago(time.Hour), RecoveredAt: ago(10 * time.Second)},
			[]Observation{up, up, down(30 * time.Minute)},
			[]bool{true, true, false},
			false,
		},
		{"let go when all have come back", guard, GuardState{From: ago(time.Hour)}, []Observation{up, up, up}, []bool{true, true, true}, false},
		{"the only server", guard, GuardState{}, []Observation{down(time.Second)}, []bool{false}, false},
		{"switched off", Guard{}, GuardState{From: ago(time.Hour)}, []Observation{down(0), down(0)}, []bool{false, false}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			holding := c.guard.Evaluate(now, c.was, c.servers)
			var got []bool
			for _, s := range c.servers {
				got = append(got, s.Alive)
			}

			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("alive (-want +got):\n%s", diff)
			}
			if holding.Active() != c.held {
				t.Errorf("held is %v, want %v", holding.Active(), c.held)
			}
		})
	}
}
