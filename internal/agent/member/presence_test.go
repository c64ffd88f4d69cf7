package member

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/test/must"
)

// A getCounter counts the calls of Get.
type getCounter struct {
	store.Store
	gets int
}

func (c *getCounter) Get(ctx context.Context, key string) (store.Value, error) {
	c.gets++
	return c.Store.Get(ctx, key)
}

func TestAnnounceAsksOnlyAfterAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		counter := &getCounter{Store: c.Server.Client()}
		s, err := cluster.OpenOn(c.Director().Folder(), counter)
		must.NoError(t, err)
		defer s.Close()

		m := newMember(&part{folder: s.Folder()}, s)
		key := census.Prefix + s.Self().ID
		for i, wantGets := range []int{1, 0, 1, 0} {
			if i == 2 {
				_, err = counter.Commit(t.Context(), store.Txn{Delete: []string{key}})
				must.NoError(t, err)
			}

			synctest.Wait()
			counter.gets = 0
			must.NoError(t, m.announce(t.Context()))
			if counter.gets != wantGets {
				t.Errorf("round %d: %d reads, want %d", i, counter.gets, wantGets)
			}
		}

		m.lease.Detach()
	})
}
