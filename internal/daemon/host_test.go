package daemon

import (
	"context"
	"testing"
	"testing/synctest"
)

// A latecomer is a part that asks its host for the other parts while it is being stopped.
type latecomer struct {
	host  Host
	asked *int
}

func (latecomer) Set(settings) {}

func (latecomer) Status() any { return nil }

func (l latecomer) Run(ctx context.Context) error {
	<-ctx.Done()
	synctest.Wait() // until the daemon waits for us
	if len(l.host.Snapshot().Parts) > 0 && l.host.Settings("late") != nil {
		*l.asked++
	}
	return nil
}

// TestPartAsksWhileItStops removes the part by a reload, and then stops the daemon. Either would
// hang if the host's answers waited for it.
func TestPartAsksWhileItStops(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var asked int
		late := NewKind("late", "ask late", table, func() settings { return settings{} }, nil,
			func(h Host) Part[settings] { return latecomer{h, &asked} })

		r := newTrial(t, "late {\n}\n", late)
		r.run(func() {
			for _, config := range []string{"agent {\n}\n", "late {\n}\n"} {
				r.write(config)
				if err := r.Reload(); err != nil {
					t.Error(err)
				}
				synctest.Wait()
			}
		})

		if asked != 2 {
			t.Errorf("the part got %d answers, want 2", asked)
		}
	})
}
