package store

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// errDisplaced means that another contender has the name, or may have had it.
var errDisplaced = errors.New("the name was lost")

// Held is a name that this process has: a lock, or an election that it has won.
type Held struct {
	// Token is a fencing token. It is greater than the token of every earlier holder with which this one conflicts.
	Token int64
	// Key and Version are a condition for Txn.If that is true until the name is released, or its first lease ends.
	Key     string
	Version Version

	store   Store
	name    string
	options HoldOptions
	unsure  bool // a request to join the queue got no answer, and may still arrive
	claimed bool

	alive  context.Context
	end    context.CancelFunc
	watch  sync.Once
	keeper sync.WaitGroup

	mu        sync.Mutex // protects what follows while keep runs
	lease     *Lease
	confirmed time.Time // the entry was in the store at this time, or later
}

// begin turns a contender into a holder.
func (h *Held) begin(entry Holder) {
	h.Token = entry.Token
	h.Version = entry.Version
	h.claimed = entry.Claimed

	if !h.claimed {
		h.alive, h.end = context.WithCancel(h.lease.alive)
		return
	}

	h.alive, h.end = context.WithCancel(context.Background())
	h.keeper.Go(h.keep)
}

// keep confirms the entry again and again, until the name is released or lost.
func (h *Held) keep() {
	defer h.end()

	interval := renewalInterval(h.options.Delay)
	next := h.confirmed.Add(interval)
	for h.alive.Err() == nil && time.Until(h.Until()) > 0 {
		ctx, cancel := context.WithDeadline(h.alive, h.Until())
		err := sleep.For(ctx, time.Until(next))
		if err == nil {
			err = h.confirm(ctx)
		}
		cancel()

		switch {
		case errors.Is(err, errDisplaced):
			return
		case err != nil:
			next = time.Now().Add(retryPause)
		default:
			next = h.confirmed.Add(interval)
		}
	}
}

// confirm proves that no successor's delay has begun. A renewed lease is no proof: etcd's leader may renew a lease whose
// end it has committed, but not yet applied.
func (h *Held) confirm(ctx context.Context) error {
	asked := time.Now()
	entry, err := h.store.Get(ctx, h.Key)
	if err != nil {
		return err
	}

	lease := h.lease
	if entry.Lease != lease.id || lease.ended() {
		lease.Detach()
		if lease, err = h.rejoin(ctx); err != nil {
			return err
		}
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	h.lease = lease
	h.confirmed = asked
	return nil
}

// rejoin writes the entry again under a new lease, after the store has ended the old lease early. The claim has kept the
// holder's place. It gets a new version too, so a successor that is waiting to delete it fails.
func (h *Held) rejoin(ctx context.Context) (*Lease, error) {
	claim, err := h.store.Get(ctx, h.Key+ClaimSuffix)
	if err != nil {
		return nil, err
	}
	if claim.Version == 0 {
		return nil, errDisplaced
	}

	lease, err := h.store.Grant(ctx, h.lease.ttl)
	if err != nil {
		return nil, err
	}
	lease.Strict()

	t := h.putKeys(lease)
	t.If = map[string]Version{claim.Key: claim.Version}
	state, err := h.store.Commit(ctx, t)

	// Drover 0.4.0 ignores claims, so such a contender has taken the name by now.
	ignoresClaims := func(c Holder) bool { return !c.Claimed }
	if errors.Is(err, ErrForbidden) || slices.ContainsFunc(queueOf(state, h.name), ignoresClaims) {
		err = errDisplaced
	}
	if err != nil {
		lease.Detach()
		return nil, err
	}

	return lease, nil
}

// Until returns the time before which no other contender gets the name. Without a delay, that depends on the store.
func (h *Held) Until() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()

	// The lease's time counts beside a claim too, because a successor of Drover 0.4.0 does not wait.
	until := h.lease.Until()
	if delayed := h.confirmed.Add(h.options.Delay); h.claimed && delayed.Before(until) {
		return delayed
	}

	return until
}

// Lease returns the holder's lease. That is the lease that Hold got, unless the store has ended it early.
func (h *Held) Lease() *Lease {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lease
}

// Lost returns a channel that is closed when the name is released, Until has passed, or the holder's keys are gone.
func (h *Held) Lost() <-chan struct{} {
	if !h.claimed {
		h.watch.Do(func() { go h.awaitDeletion() })
	}
	return h.alive.Done()
}

func (h *Held) awaitDeletion() {
	_ = h.store.Await(h.alive, h.Key, h.Version) // It fails only when h.alive has ended.
	h.end()
}

// Release frees the name at once, also if it was lost. After an error, the name is left as by Abandon.
func (h *Held) Release(ctx context.Context) error {
	h.end()
	h.keeper.Wait()
	return h.withdraw(ctx)
}

// Abandon lets the lease expire. The name stays taken at least for the time that Until has promised.
func (h *Held) Abandon() {
	h.end()
	h.keeper.Wait()
	h.lease.Detach()
}
