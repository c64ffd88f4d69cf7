package mariadb

import (
	"context"
	"errors"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// leaseTime is how long the replicas leave a silent primary in place. It can be short, because they replace a primary
// only if it also fails their own checks.
const leaseTime = 3 * time.Second

// A lease is one agent's claim to act for the database. The primary's agent holds it while its server works. Another
// agent holds it for the length of a failover.
type lease struct {
	store     store.Store
	key, name string
	granted   *store.Lease
	version   store.Version // of the key, while it is held
}

// valid reports whether the lease runs, and the store's keys (s) don't show that it has ended.
func (l *lease) valid(s store.State) bool {
	if l.granted == nil {
		return false
	}

	select {
	case <-l.granted.Lost():
		return false
	default:
		return s.Version < l.version || s.Find(l.key).Lease == l.granted.ID()
	}
}

// acquire gets the lease if it is free, or resumes it if it has this server's name. It returns
// store.ErrChanged if another agent has it.
func (l *lease) acquire(ctx context.Context) error {
	l.detach()
	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()

	v, err := l.store.Get(ctx, l.key)
	switch {
	case err != nil:
		return err
	case v.Version != 0 && string(v.Data) != l.name:
		return store.ErrChanged
	case v.Version != 0:
		l.granted, err = l.store.Resume(ctx, v.Lease)
		if !errors.Is(err, store.ErrLeaseLost) {
			l.version = v.Version
			return err
		}
	}

	granted, err := l.store.Grant(ctx, leaseTime)
	if err != nil {
		return err
	}

	s, err := l.store.Commit(ctx, store.Txn{
		If:    map[string]store.Version{l.key: v.Version},
		Put:   map[string][]byte{l.key: []byte(l.name)},
		Lease: granted.ID(),
	})
	if err != nil {
		granted.Detach()
		return err
	}

	l.granted = granted
	l.version = s.Version
	return nil
}

// release frees the lease, also one that the store's keys (s) show from before a restart. If the store does not answer,
// the lease expires.
func (l *lease) release(ctx context.Context, s store.State) {
	ctx, cancel := context.WithTimeout(ctx, leaseTime)
	defer cancel()

	if v := s.Find(l.key); l.granted == nil && s.Err == nil && string(v.Data) == l.name {
		_ = store.Delete(ctx, l.store, l.key, v.Version)
	}

	if l.granted != nil && s.Err == nil {
		_ = l.granted.Revoke(ctx)
	}

	l.detach()
}

// detach stops renewing the lease, and leaves it for a restarted agent.
func (l *lease) detach() {
	if l.granted != nil {
		l.granted.Detach()
	}
	l.granted = nil
}
