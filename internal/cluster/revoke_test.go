package cluster_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/test/must"
)

// A dropping store answers each write with err, and stores nothing.
type dropping struct {
	store.Store
	err  error
	last []byte
}

func (d *dropping) Commit(_ context.Context, t store.Txn) (store.State, error) {
	d.last = t.Put["doc/roster"]
	return store.State{}, d.err
}

func TestRevokeNeedsNoStore(t *testing.T) {
	for name, answer := range map[string]error{"lies": nil, "refuses": errors.New("no"), "conflicts": store.ErrChanged, "is late": store.ErrUnavailable} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := clustertest.New(t)
				rs1 := c.Add("rs1", cluster.Server)
				etcd := &dropping{Store: c.Server.Client(), err: answer}
				d, err := cluster.OpenOn(c.Director().Folder(), etcd)
				must.NoError(t, err)
				defer d.Close()

				ctx, cancel := context.WithTimeout(t.Context(), 700*time.Millisecond)
				defer cancel()

				if _, err := rs1.Revoke(ctx, d.Self().ID); !errors.Is(err, cluster.ErrNotDirector) || ctx.Err() != nil {
					t.Errorf("on a server: got %v", err)
				}
				if offline, err := d.Revoke(ctx, rs1.Self().ID); err != nil || !errors.Is(offline, answer) || len(d.Roster().Revoked) != 1 {
					t.Fatalf("got %v, %v, and the revocations %v", offline, err, d.Roster().Revoked)
				}
				if answer == store.ErrUnavailable {
					plant(t, c, "roster", etcd.last)
				}

				must.NoError(t, c.Director().Repair(t.Context())) // it would report a fork
				<-rs1.Done()
			})
		})
	}
}

func TestCheckRepair(t *testing.T) {
	c := clustertest.New(t)
	d := c.Director()
	old := d.SignedRoster()

	c.Change(func(r *cluster.Roster) { r.Paused = true })
	newest := d.SignedRoster()
	for name, row := range map[string]struct {
		stored, put []byte
		ok          bool
	}{
		"lost": {nil, newest, true}, "stale": {old, newest, true}, "same": {newest, newest, false}, "rollback": {newest, old, false},
		"outdated": {nil, old, false}, "forged": {old, append(d.SignedRoster(), ' '), false}, "empty": {old, nil, false},
	} {
		if err := d.CheckRepair("roster", row.stored, row.put); (err == nil) != row.ok {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
