package status

import (
	"testing"
	"time"
)

func TestUnsteady(t *testing.T) {
	now := time.Now()
	for _, row := range []struct {
		name        string
		alive, hung bool
		ago         time.Duration
		want        bool
	}{
		{"it has just returned from a hang", true, true, unsteadyFor - time.Second, true},
		{"it has stayed up since", true, true, unsteadyFor, false},
		{"it had refused its checks", true, false, time.Second, false},
		{"it still hangs", false, true, time.Second, false},
	} {
		s := ServerStatus{Alive: row.alive, Checks: []CheckStatus{{Hung: row.hung, Since: now.Add(-row.ago)}}}
		if got := s.Unsteady(now); got != row.want {
			t.Errorf("%s: got %v, want %v", row.name, got, row.want)
		}
	}
}
