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

// valid reports whether this agent has the lease, and the store's keys don't show that the lease has ended.
func (l *lease) valid(keys store.State) bool {
	if l.granted == nil {
		return false
	}

	select {
	case <-l.granted.Lost():
		return false
	default:
	}

	// Keys from before the lease say nothing about it.
	if keys.Version < l.version {
		return true
	}
	return keys.Find(l.key).Lease == l.granted.ID()
}

// acquire gets the lease if it is free, or resumes it if it has this server's name. It returns
// store.ErrChanged if another agent has it.
func (l *lease) acquire(ctx context.Context) error {
	l.detach()

	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()

	current, err := l.store.Get(ctx, l.key)
	if err != nil {
		return err
	}

	if current.Version != 0 {
		if string(current.Data) != l.name {
			return store.ErrChanged
		}

		// A restarted agent resumes its lease, so that the replicas never see the lease free.
		l.granted, err = l.store.Resume(ctx, current.Lease)
		if !errors.Is(err, store.ErrLeaseLost) {
			l.version = current.Version
			return err
		}
	}

	granted, err := l.store.Grant(ctx, leaseTime)
	if err != nil {
		return err
	}

	// If several agents have seen the lease free, only the first commit succeeds.
	committed, err := l.store.Commit(ctx, store.Txn{
		If:    map[string]store.Version{l.key: current.Version},
		Put:   map[string][]byte{l.key: []byte(l.name)},
		Lease: granted.ID(),
	})
	if err != nil {
		granted.Detach()
		return err
	}

	l.granted = granted
	l.version = committed.Version
	return nil
}

// release frees this server's lease. If the store does not answer, the lease expires by itself.
func (l *lease) release(ctx context.Context, keys store.State) {
	defer l.detach()

	if keys.Err != nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, leaseTime)
	defer cancel()

	if l.granted != nil {
		_ = l.granted.Revoke(ctx)
		return
	}

	// The keys may show a lease from before this agent's restart.
	if current := keys.Find(l.key); string(current.Data) == l.name {
		_ = store.Delete(ctx, l.store, l.key, current.Version)
	}
}

// detach stops renewing the lease, and leaves it for a restarted agent.
func (l *lease) detach() {
	if l.granted != nil {
		l.granted.Detach()
	}
	l.granted = nil
}
