package pools

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestDownSinceIsNotTheSwitchover(t *testing.T) {
	switchover := time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC)
	now := switchover
	d := &Director{options: Options{Now: func() time.Time { return now }}}
	for _, step := range []struct {
		name           string
		alive, standby bool
		hours          time.Duration // after the switchover
	}{
		{"it stands by", false, true, 0}, {"it fails", false, false, 1}, {"it stays down", false, false, 1}, {"it serves", true, false, 0},
	} {
		now = now.Add(time.Hour)
		pools := []status.VirtualStatus{{Servers: []status.ServerStatus{{Alive: step.alive, Standby: step.standby, Since: switchover}}}}
		d.dateFailures(pools)
		if got := pools[0].Servers[0].Since.Sub(switchover); got != step.hours*time.Hour {
			t.Errorf("%s: since is %v after the switchover, want %d hours", step.name, got, step.hours)
		}
	}
}
