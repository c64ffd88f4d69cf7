package store_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/internal/cluster/store/storetest"
	"github.com/drover-lvs/drover/test/must"
)

func TestMemory(t *testing.T) { storetest.Run(t, memory.New().Client()) }

func grant(t *testing.T, s store.Store) *store.Lease {
	t.Helper()
	l, err := s.Grant(t.Context(), 5*time.Second)
	must.NoError(t, err)
	t.Cleanup(l.Detach)
	return l
}

func TestHolderThatIsCutOffKnowsFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memory.New()
		a, b := server.Client(), server.Client()
		first, err := store.Hold(t.Context(), a, grant(t, a), "job", store.HoldOptions{})
		must.NoError(t, err)

		lost := make(chan time.Time, 1)
		go func() {
			<-first.Lost()
			lost <- time.Now()
		}()

		for range 10 { // short breaks cost nothing
			a.Cut(true)
			time.Sleep(3 * time.Second)
			a.Cut(false)
			time.Sleep(time.Second)
		}

		if len(lost) > 0 {
			t.Fatal("the name was lost in a break that was shorter than the lease")
		}

		a.Cut(true)
		if _, err := store.Hold(t.Context(), b, grant(t, b), "job", store.HoldOptions{}); err != nil {
			t.Fatal(err)
		}
		if taken, lost := time.Now(), <-lost; lost.After(taken) {
			t.Errorf("the first holder learned of its loss %v after the second had the name", lost.Sub(taken))
		}
	})
}

func TestLeaseOutlivesLostQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memory.New()
		s := server.Client()
		l := grant(t, s)

		server.Down(true)
		<-l.Lost()
		time.Sleep(time.Minute)
		server.Down(false)

		l, err := s.Resume(t.Context(), l.ID())
		must.NoError(t, err)
		l.Detach()
	})
}

// delayed keeps its first transaction back, as a frozen voter does.
type delayed struct {
	store.Store
	kept *store.Txn
}

func (d *delayed) Commit(ctx context.Context, t store.Txn) (store.State, error) {
	if d.kept == nil {
		d.kept = &t
		return store.State{}, store.ErrUnavailable
	}
	return d.Store.Commit(ctx, t)
}

func TestLateRequestLeavesNoHolder(t *testing.T) {
	for _, noWait := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := &delayed{Store: memory.New().Client()}
			h, err := store.Hold(t.Context(), s, grant(t, s), "job", store.HoldOptions{NoWait: noWait})
			if err == nil {
				err = h.Release(t.Context())
			}
			if (err != nil) != noWait {
				t.Fatalf("NoWait %v: %v", noWait, err)
			}
			if _, err := s.Commit(t.Context(), *s.kept); !errors.Is(err, store.ErrLeaseLost) {
				t.Errorf("NoWait %v: the late request returned %v, want it refused", noWait, err)
			}
		})
	}
}
