package clientcheck

import (
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/net/checker"
)

// TestAWayThatDoesNotWorkRests: the pause between attempts doubles up to a minute, and begins anew after a success.
func TestAWayThatDoesNotWorkRests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, 9)
		attempts := 0
		healthy := m.fault

		refuses := func(t trip) checker.Stage {
			if !t.byRouter {
				attempts++
			}
			return checker.NotSent
		}

		m.Servers = m.Servers[:1]
		m.fault = refuses
		m.rounds(20)
		if attempts != 6 { // after 0, 10, 20, 40, 80 and 140 s
			t.Errorf("%d attempts in 200 s, want 6", attempts)
		}

		m.fault = func(t trip) checker.Stage {
			if t.byRouter {
				return lost
			}
			return healthy(t)
		}

		m.rounds(7)
		m.fault = refuses
		attempts = 0
		m.rounds(3)
		if attempts != 3 {
			t.Errorf("%d attempts in the 30 s after a success, want 3", attempts)
		}
	})
}

func TestOneRouteIsEnoughToHaveWorked(t *testing.T) {
	for _, byRouter := range []bool{false, true} {
		tally := newTally()
		tally.way(way{"m1", byRouter}).Worked = true
		if !tally.hasWorked("m1") || tally.hasWorked("m2") {
			t.Errorf("by the router: %v: m1 has worked: %v, m2: %v",
				byRouter, tally.hasWorked("m1"), tally.hasWorked("m2"))
		}
	}
}
