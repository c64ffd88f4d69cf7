package census

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/test/must"
)

// A listCounter counts the calls of List.
type listCounter struct {
	store.Store
	lists int
}

func (c *listCounter) List(ctx context.Context, prefix string) (store.State, error) {
	c.lists++
	return c.Store.List(ctx, prefix)
}

func TestReaderFollowsWatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Director()
		rs1 := c.Add("rs1", cluster.Server)

		c.Change(func(r *cluster.Roster) { r.Endpoints = []string{"192.0.2.9:2379"} })
		counter := &listCounter{Store: c.Server.Client()}
		s, err := cluster.OpenOn(d1.Folder(), counter)
		must.NoError(t, err)
		defer s.Close()

		r := NewReader(s)
		expect := func(when string, present, lists int, want error) {
			t.Helper()

			synctest.Wait()
			counter.lists = 0
			got, err := r.Read(t.Context())
			if len(got.Seen.Present) != present || counter.lists != lists || !errors.Is(err, want) {
				t.Errorf("%s: %d present after %d lists, error %v", when, len(got.Seen.Present), counter.lists, err)
			}
		}

		r.Presences()
		expect("at first", 0, 1, nil)
		lease, err := rs1.Store().Grant(t.Context(), time.Minute)
		must.NoError(t, err)

		key := Prefix + rs1.Self().ID
		data, _ := json.Marshal(Presence{Lease: lease.ID()})
		_, err = rs1.Store().Commit(t.Context(), store.Txn{Put: map[string][]byte{key: rs1.Sign(key, data)}, Lease: lease.ID()})
		must.NoError(t, err)
		expect("after an arrival", 1, 0, nil)
		must.NoError(t, lease.Revoke(t.Context()))
		expect("after a departure", 0, 0, nil)
		_, err = rs1.Store().Commit(t.Context(), store.Txn{Put: map[string][]byte{"doc/roster": []byte("forged")}})
		must.NoError(t, err)
		expect("with a forged roster", 0, 0, cluster.ErrForged)
		must.NoError(t, d1.Repair(t.Context()))
		c.Server.Down(true)
		expect("without a quorum", 0, 0, store.ErrUnavailable)
	})
}
