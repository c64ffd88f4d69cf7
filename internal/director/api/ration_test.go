package api

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

func TestReadersGetOnlyTheirShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const cost, flood = 2 * time.Second, 1000 * time.Second

		var busy time.Duration
		explain := rationed(noOutput(func(control.None) error {
			time.Sleep(cost)
			busy += cost
			return nil
		}))

		ctx, stop := context.WithCancel(t.Context())
		timeOf := func(role control.Role) time.Duration {
			start := time.Now()
			_, _ = explain(control.WithCaller(ctx, control.Caller{Role: role}), control.None{})
			return time.Since(start)
		}

		for range 5 {
			if took := timeOf(control.Reader); took != cost {
				t.Errorf("one of the first questions took %v", took)
			}
		}

		var readers sync.WaitGroup
		for range 10 {
			readers.Go(func() {
				for ctx.Err() == nil {
					timeOf(control.Reader)
				}
			})
		}

		time.Sleep(flood)
		if took := timeOf(control.Operator); took > 2*cost {
			t.Errorf("an operator's question took %v", took)
		}

		stop()
		readers.Wait()
		if busy < flood/5 || busy > flood/4 {
			t.Errorf("the director was busy for %v of %v", busy, flood)
		}
	})
}
