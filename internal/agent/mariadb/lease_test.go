package mariadb

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

func TestLeaseEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		shared := memory.New()
		agent := func(name string) *lease { return &lease{store: shared.Client(), key: leaseKey, name: name} }

		keys := func() store.State {
			s, err := shared.Client().List(ctx, "")
			must.NoError(t, err)
			return s
		}

		first := agent("db1")
		resumed := agent("db1")
		old := keys()

		must.NoError(t, first.acquire(ctx))
		first.detach()
		agent("db2").release(ctx, keys())
		if len(keys().Values) == 0 {
			t.Error("db2 has freed the lease of db1")
		}

		must.NoError(t, resumed.acquire(ctx))
		if !resumed.valid(old) {
			t.Error("keys from before the lease end it")
		}

		agent("db1").release(ctx, keys())
		if resumed.valid(keys()) {
			t.Error("it lasts after a restarted agent has freed it")
		}

		shared.Expire(resumed.granted.ID())
		time.Sleep(leaseTime)
		if resumed.valid(old) {
			t.Error("it lasts after it has expired")
		}

		must.NoError(t, resumed.acquire(ctx))
		resumed.detach()
		first.release(ctx, keys())
		if len(keys().Values) > 0 {
			t.Error("an agent frees only a lease that it has detached, not the one in its name")
		}
	})
}

func TestLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		shared := memory.New()
		agent := func(name string) *lease {
			l := &lease{store: shared.Client(), key: leaseKey, name: name}
			t.Cleanup(l.detach)
			return l
		}

		take := func(l *lease, want error) store.State {
			t.Helper()

			if err := l.acquire(ctx); !errors.Is(err, want) {
				t.Fatalf("%s: got %v, want %v", l.name, err, want)
			}

			s, _ := shared.Client().List(ctx, "")
			if l.valid(s) != (want == nil) {
				t.Fatalf("%s: holds is %t", l.name, l.valid(s))
			}

			return s
		}

		db1 := agent("db1")
		restarted := agent("db1")
		db2 := agent("db2")
		first := take(db1, nil).Find(leaseKey).Version

		db1.detach()
		take(restarted, nil)
		shared.Down(true)
		time.Sleep(time.Minute)
		shared.Down(false)
		take(restarted, nil)
		time.Sleep(time.Minute)

		s := take(db2, store.ErrChanged)
		if got := s.Find(leaseKey).Version; got != first {
			t.Errorf("the lease was free in between: version %d, want %d", got, first)
		}

		restarted.release(ctx, s)
		take(db2, nil)
		db2.detach()
		time.Sleep(leaseTime + time.Second)
		take(db1, nil)
	})
}
