package mariadb

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

func TestHungPrimaryKeepsItsLeaseOnlyWithoutReplicas(t *testing.T) {
	for replicas, want := range []bool{true, false} {
		v := ready(2, 0)
		if v.still, v.self.ackers = hungLimit, replicas; v.deservesLease() != want {
			t.Errorf("with %d replicas: got %t", replicas, !want)
		}
	}
}

func TestLeaseEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, shared := t.Context(), memory.New()
		agent := func(name string) *lease { return &lease{store: shared.Client(), key: leaseKey, name: name} }
		keys := func() store.State {
			s, err := shared.Client().List(ctx, "")
			must.NoError(t, err)
			return s
		}
		first, resumed, old := agent("db1"), agent("db1"), keys()
		must.NoError(t, first.take(ctx))
		first.detach()
		if agent("db2").giveBack(ctx, keys()); len(keys().Values) == 0 {
			t.Error("db2 has freed the lease of db1")
		}
		if must.NoError(t, resumed.take(ctx)); !resumed.holds(old) {
			t.Error("keys from before the lease end it")
		}
		if agent("db1").giveBack(ctx, keys()); resumed.holds(keys()) {
			t.Error("it lasts after a restarted agent has freed it")
		}
		shared.Expire(resumed.held.ID())
		if time.Sleep(leaseTime); resumed.holds(old) {
			t.Error("it lasts after it has expired")
		}
		must.NoError(t, resumed.take(ctx))
		resumed.detach()
		if first.giveBack(ctx, keys()); len(keys().Values) > 0 {
			t.Error("an agent frees only a lease that it has detached, not the one in its name")
		}
	})
}
