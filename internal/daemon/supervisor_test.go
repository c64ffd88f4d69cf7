package daemon

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSupervisorTick(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct{ every, want time.Duration }{
		"no watchdog":      {0, 2 * time.Second},
		"the units'":       {10 * time.Second, 2 * time.Second},
		"a short watchdog": {time.Second, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &Supervisor{every: c.every}
			first := <-s.tick()
			second := <-s.tick()

			if got := second.Sub(first); got != c.want {
				t.Errorf("%s: ticks are %v apart, want %v", name, got, c.want)
			}
		})
	}
}
