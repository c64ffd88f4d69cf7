package store

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// retryPause is the pause before a request is repeated after ErrUnavailable.
const retryPause = 100 * time.Millisecond

// A LeaseID names a lease in the store.
type LeaseID int64

// A Lessor is the part of a Store's implementation that keeps leases.
type Lessor interface {
	// Renew starts the lease's time again, and returns its length. It may return ErrLeaseLost.
	// With strict, a quorum must confirm it.
	Renew(ctx context.Context, id LeaseID, strict bool) (ttl time.Duration, err error)
	// Revoke ends the lease, and deletes its keys. A lease that has already ended is no error.
	Revoke(ctx context.Context, id LeaseID) error
}

// A Lease keeps keys in the store while this process lives and reaches a quorum. It renews itself until Revoke or
// Detach is called, or until it is lost.
type Lease struct {
	id     LeaseID
	ttl    time.Duration
	lessor Lessor
	alive  context.Context
	end    context.CancelFunc
	strict atomic.Bool

	mu    sync.Mutex
	until time.Time
}

// NewLease starts renewing a lease. It is for implementations of Store. asked is a time before the request that granted
// or last renewed the lease.
func NewLease(lessor Lessor, id LeaseID, ttl time.Duration, asked time.Time) *Lease {
	l := &Lease{id: id, ttl: ttl, lessor: lessor, until: asked.Add(ttl)}
	l.alive, l.end = context.WithCancel(context.Background())
	go l.renew()
	return l
}

// renewalInterval returns how often to renew what lasts for ttl. Renewals write nothing to disk. Frequent ones leave most
// of the time for an election in the store.
func renewalInterval(ttl time.Duration) time.Duration { return min(ttl/5, 2*time.Second) }

func (l *Lease) renew() {
	defer l.end()

	// The timer does not depend on a request that hangs.
	expiry := time.AfterFunc(time.Until(l.Until()), l.end)
	defer expiry.Stop()

	interval := renewalInterval(l.ttl)
	for pause := interval; sleep.For(l.alive, pause) == nil; {
		asked := time.Now()
		granted, err := l.lessor.Renew(l.alive, l.id, l.strict.Load())
		switch {
		case errors.Is(err, ErrLeaseLost):
			return
		case err != nil:
			pause = retryPause
		case !expiry.Stop():
			return
		default:
			l.mu.Lock()
			l.until = asked.Add(min(granted, l.ttl))
			l.mu.Unlock()
			expiry.Reset(time.Until(l.Until()))
			pause = interval
		}
	}
}

// ID returns the lease's name in the store.
func (l *Lease) ID() LeaseID { return l.id }

// Strict makes a quorum confirm each renewal, which costs a read. Call it right after Grant.
func (l *Lease) Strict() { l.strict.Store(true) }

// Until returns the earliest time at which the store should let the lease expire. Without Strict, a deposed leader of the
// store can move it too far. A leader that wakes from a freeze may end any lease sooner.
func (l *Lease) Until() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.until
}

// Lost returns a channel that is closed when Until has passed, the store has ended the lease, or Revoke or Detach was
// called. Leases don't expire while the store has no quorum, so Store.Resume may still find a lost one.
func (l *Lease) Lost() <-chan struct{} { return l.alive.Done() }

func (l *Lease) ended() bool { return l.alive.Err() != nil }

// Revoke ends the lease and deletes its keys. After an error, they go when the lease expires.
func (l *Lease) Revoke(ctx context.Context) error {
	l.end()
	return l.lessor.Revoke(ctx, l.id)
}

// Detach stops renewing the lease, and leaves it in the store for Store.Resume.
func (l *Lease) Detach() { l.end() }

// bound returns a context that also ends when the lease is lost.
func (l *Lease) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(l.alive, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}
