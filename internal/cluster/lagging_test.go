package cluster_test

import (
	"context"
	"iter"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/test/must"
)

// A lagging store has a watch that never yields, so its session learns only what it asks for.
type lagging struct {
	store.Store
	beforeCommit func() // runs once
	unavailable  string // a key for which Get fails
}

func (*lagging) Watch(context.Context, string) iter.Seq[store.State] {
	return func(func(store.State) bool) {}
}

func (l *lagging) Get(ctx context.Context, key string) (store.Value, error) {
	if key == l.unavailable {
		return store.Value{}, store.ErrUnavailable
	}
	return l.Store.Get(ctx, key)
}

func (l *lagging) Commit(ctx context.Context, txn store.Txn) (store.State, error) {
	if l.beforeCommit != nil {
		l.beforeCommit()
		l.beforeCommit = nil
	}
	return l.Store.Commit(ctx, txn)
}

// lag returns a copy of a member whose watch lags.
func lag(t *testing.T, s *cluster.Session) (*cluster.Session, *lagging) {
	t.Helper()

	synctest.Wait()
	l := &lagging{Store: s.Store()}
	slow, err := cluster.OpenOn(copyFolder(t, s), l)
	must.NoError(t, err)
	t.Cleanup(slow.Close)

	return slow, l
}

func TestReadFromDirectorThatHasJustJoined(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1, l := lag(t, c.Director())
		write(t, c.Add("d2", cluster.Director), "config", "one")
		l.unavailable = "doc/roster"
		wantDocument(t, d1, "config", "", store.ErrUnavailable)
		l.unavailable = ""
		wantDocument(t, d1, "config", "one", nil)
	})
}

func TestWriteLeavesOutReaderThatWasJustRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		rs1 := c.Add("rs1", cluster.Server)
		d1, l := lag(t, c.Director())
		l.beforeCommit = func() { c.Remove(rs1) }
		write(t, d1, "password", "swordfish", cluster.Server)

		v, err := signed.Parse(raw(t, d1, "password"))
		must.NoError(t, err)
		_, err = rs1.Decrypt(v.Payload)
		wantError(t, "the removed reader", err, cluster.ErrNotReader)
	})
}

func TestLastWriteOfLeavingDirectorStaysValid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d2 := c.Add("d2", cluster.Director)
		write(t, d2, "config", "one")

		d1, l := lag(t, c.Add("d1", cluster.Director))
		l.beforeCommit = func() { write(t, d2, "config", "two") }
		_, err := d1.ChangeRoster(t.Context(), remove(d2.Self().ID))
		must.NoError(t, err)
		wantDocument(t, d1, "config", "two", nil)
	})
}

func TestFollowersYieldEachVersionOnceFromDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d1, _ := lag(t, clustertest.New(t).Director())
		var documents []int64
		var followers sync.WaitGroup
		followers.Go(func() {
			for d := range d1.Follow(t.Context(), "config") {
				documents = append(documents, d.Serial)
			}
		})

		synctest.Wait()
		write(t, d1, "config", "one")
		invite(t, d1, time.Hour)
		write(t, d1, "other", "x")
		d1.Close()
		followers.Wait()
		wantEqual(t, "serials of the document", documents, []int64{1})
	})
}
