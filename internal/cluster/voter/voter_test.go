package voter_test

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/cluster/store/storetest"
	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

func put(t *testing.T, s store.Store, key string) (version store.Version) {
	t.Helper()

	must.Retry(t, func() error {
		after, err := s.Commit(t.Context(), store.Txn{Put: map[string][]byte{key: []byte("value")}})
		version = after.Version
		return err
	})

	return version
}

// watcher returns a function that waits until the store's state meets a condition.
func watcher(t *testing.T, s store.Store) func(what string, met func(store.State) bool) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	next, stop := iter.Pull(s.Watch(ctx, ""))
	t.Cleanup(func() {
		cancel()
		stop()
	})

	return func(what string, met func(store.State) bool) {
		t.Helper()
		for state, ok := next(); !ok || !met(state); state, ok = next() {
			if !ok {
				t.Fatalf("the watch never showed %s", what)
			}
		}
	}
}

func has(key string) func(store.State) bool {
	return func(s store.State) bool { return s.Err == nil && s.Find(key).Version != 0 }
}

func TestStoreOverEtcd(t *testing.T) {
	t.Parallel()

	s := newSite(t)

	// The first endpoint accepts connections and says nothing, like a frozen machine.
	frozen, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	defer frozen.Close()

	s.endpoints = []string{frozen.Addr().String()}
	s.start(s.options())
	storetest.Run(t, s.client())
}

func TestRestore(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	v := s.start(s.options())
	c := s.client()
	put(t, c, "saved")

	var snapshot bytes.Buffer
	must.NoError(t, c.Snapshot(t.Context(), &snapshot))
	newest := put(t, c, "later")
	v.Close()

	o := s.options()
	file := filepath.Join(t.TempDir(), "snapshot")
	must.NoError(t, os.WriteFile(file, snapshot.Bytes()[:snapshot.Len()-1], 0o600))
	if err := voter.Restore(file, o); err == nil || voter.HasData(o.Folder) {
		t.Fatalf("a truncated snapshot: got %v, want an error and no data", err)
	}

	must.NoError(t, os.WriteFile(file, snapshot.Bytes(), 0o600))
	must.NoError(t, voter.Restore(file, o))
	s.start(o)
	if version := put(t, c, "new"); version <= newest+1 {
		t.Errorf("version %d after the restore, want it far above %d", version, newest)
	}

	state, err := c.List(t.Context(), "")
	if err != nil || !has("saved")(state) || has("later")(state) {
		t.Errorf("restored %+v, %v", state, err)
	}
}

func TestSlowRevokedClientIsCutOff(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t)
	v := s.start(s.options())
	c := s.client()
	await := watcher(t, c)

	put(t, c, "before")
	await("the first key", has("before"))
	s.revoked.Store(true)
	v.Recheck()
	await("an error with the last known keys", func(s store.State) bool {
		return errors.Is(s.Err, store.ErrUnavailable) && s.Find("before").Version != 0
	})
}

func TestSlowFollowerExpiresNoLease(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newSite(t)
	s.filtered.Store(true)
	s.start(s.options())
	o, follower := s.join(s.client())
	c := etcd.Dial(etcd.Options{TLS: s.tls, Endpoints: func() []string { return []string{o.Address.String()} }})
	defer c.Close()
	lease, err := c.Grant(t.Context(), time.Minute)
	must.NoError(t, err)
	defer lease.Detach()

	refusal := follower.Expire(t.Context(), int64(lease.ID()))
	if _, err := c.Renew(t.Context(), lease.ID(), true); refusal == nil || err != nil {
		t.Fatalf("the expiry returned %v, and the next renewal %v; want only the first to fail", refusal, err)
	}
	must.Retry(t, func() error { return lease.Revoke(t.Context()) })
	if _, err := c.Renew(t.Context(), lease.ID(), true); !errors.Is(err, store.ErrLeaseLost) {
		t.Errorf("after a client's revocation, a renewal returned %v", err)
	}
}

func TestSlowVotersDie(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t)
	first := s.start(s.options())
	c := s.client()
	_, second := s.join(c)
	last, third := s.join(c)
	await := watcher(t, c)
	lease, err := c.Grant(t.Context(), 30*time.Second)
	must.NoError(t, err)
	defer lease.Detach()

	held, err := store.Hold(t.Context(), c, lease, "job", store.HoldOptions{})
	must.NoError(t, err)

	must.Retry(t, func() error {
		if err := first.HandOver(t.Context()); err != nil || !first.Leads() {
			return err
		}
		return errors.New("the first voter still leads")
	})

	first.Close()
	put(t, c, "two left")
	await("a key that two voters took", has("two left"))

	select {
	case <-held.Lost():
		t.Fatal("a lock was lost with one voter of three")
	default:
	}

	second.Close()
	if _, err := c.Get(t.Context(), "two left"); !errors.Is(err, store.ErrUnavailable) {
		t.Fatalf("a read without a quorum returned %v", err)
	}

	await("the lost quorum", func(s store.State) bool { return s.Err != nil })

	third.Close()
	last.Listener = s.options().Listener
	last.Alone = true
	s.start(last)
	await("the old keys on the survivor", has("two left"))
	put(t, c, "alone")
}

func TestSlowRemovedVoterIsAskedForItsStatus(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t)
	first := s.start(s.options())
	c := s.client()
	s.join(c)

	members, err := c.Members(t.Context())
	must.NoError(t, err)

	for _, m := range members {
		if m.Name == "voter1" { // as the leader, it applies its own removal
			go func() {
				for t.Context().Err() == nil && c.Remove(t.Context(), m.ID) != nil {
					time.Sleep(100 * time.Millisecond)
				}
			}()
		}
	}

	must.Retry(t, func() error {
		c.Health(t.Context())

		select {
		case <-first.Done():
			return nil
		default:
			return errors.New("the removed voter still runs")
		}
	})
}
