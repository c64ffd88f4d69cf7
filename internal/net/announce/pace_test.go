package announce

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestPace: the Manager makes a pass every two seconds, and every second while something fails or a filter guards a VIP.
func TestPace(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		noAccept    bool
		callbackErr error
		wantPasses  int32 // in a minute
	}{
		"calm":               {false, nil, 30},
		"no_accept":          {true, nil, 60},
		"the callback fails": {false, errors.New("locked"), 60},
	} {
		synctest.Test(t, func(t *testing.T) {
			var passes atomic.Int32
			k := NewManager(Options{
				Kernel: &fakeKernel{begin: time.Now(), has: map[string]bool{}, signal: make(chan struct{})},
				OnOwnership: func([]Ownership, bool) error {
					passes.Add(1)
					return c.callbackErr
				},
			})

			ctx, cancel := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { k.Run(ctx) })
			defer running.Wait()
			defer cancel()

			h := holding()
			h.NoAccept = c.noAccept
			k.Set([]Resources{h})
			k.SetOwned(map[string]bool{"VI_1": true})
			time.Sleep(10500 * time.Millisecond) // past the announcements, and between two ticks

			passes.Store(0)
			time.Sleep(time.Minute)

			if got := passes.Load(); got != c.wantPasses {
				t.Errorf("%s: %d passes in a minute, want %d", name, got, c.wantPasses)
			}
		})
	}
}

// TestAwaitLease: without a lease, the goroutine that renews leases sleeps.
func TestAwaitLease(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		leases := &NewManager(Options{}).leases
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()

		if leases.await(ctx) {
			t.Error("await has returned without a lease")
		}

		leases.all[vip] = &leaseState{}
		if !leases.await(t.Context()) {
			t.Error("await has missed the lease")
		}
	})
}
