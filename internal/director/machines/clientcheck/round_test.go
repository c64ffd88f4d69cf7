package clientcheck

import (
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/net/checker"
)

// TestAWayThatDoesNotWorkRests: the pause between attempts doubles up to a minute, and begins anew after a success.
func TestAWayThatDoesNotWorkRests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, attempts := newModel(t, 9), 0
		healthy, refuses := m.fault, func(t trip) checker.Stage {
			if !t.byRouter {
				attempts++
			}
			return checker.NotSent
		}
		m.Servers, m.fault = m.Servers[:1], refuses
		if m.rounds(20); attempts != 6 { // after 0, 10, 20, 40, 80 and 140 s
			t.Errorf("%d attempts in 200 s, want 6", attempts)
		}
		m.fault = func(t trip) checker.Stage {
			if t.byRouter {
				return lost
			}
			return healthy(t)
		}
		m.rounds(7)
		m.fault, attempts = refuses, 0
		if m.rounds(3); attempts != 3 {
			t.Errorf("%d attempts in the 30 s after a success, want 3", attempts)
		}
	})
}

func TestOneRouteIsEnoughToHaveWorked(t *testing.T) {
	for _, byRouter := range []bool{false, true} {
		tally := newTally()
		if tally.way(way{"m1", byRouter}).Worked = true; !tally.hasWorked("m1") || tally.hasWorked("m2") {
			t.Errorf("by the router: %v: m1 has worked: %v, m2: %v", byRouter, tally.hasWorked("m1"), tally.hasWorked("m2"))
		}
	}
}
