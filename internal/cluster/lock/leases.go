package lock

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

const (
	maxIdleLeases = 32
	minLeaseLeft  = TTL * 2 / 3 // a lease with less time left is not reused
	leaseIdleTime = time.Minute
)

// A leasePool keeps the leases of released locks for later locks, which saves one of a lock's three writes.
type leasePool struct {
	store store.Store

	mu     sync.Mutex // protects idle and closed
	idle   []idleLease
	closed bool
}

type idleLease struct {
	lease *store.Lease
	timer *time.Timer // detaches the lease after leaseIdleTime
}

func isLost(l *store.Lease) bool {
	select {
	case <-l.Lost():
		return true
	default:
		return false
	}
}

// take returns a lease that no lock uses, with most of its time left.
func (p *leasePool) take(ctx context.Context) (*store.Lease, error) {
	if l := p.takeIdle(); l != nil {
		return l, nil
	}

	l, err := p.store.Grant(ctx, TTL)
	if err != nil {
		return nil, err
	}

	// Beside Drover 0.4.0, a lock's holder relies on the lease's time, so a quorum must confirm each renewal.
	l.Strict()
	return l, nil
}

// takeIdle returns the newest usable lease in the pool, or nil. It discards the unusable leases that it finds first.
func (p *leasePool) takeIdle() *store.Lease {
	p.mu.Lock()
	defer p.mu.Unlock()

	for len(p.idle) > 0 {
		last := p.idle[len(p.idle)-1]
		p.idle = p.idle[:len(p.idle)-1]

		stoppedInTime := last.timer.Stop()
		if stoppedInTime && !isLost(last.lease) && time.Until(last.lease.Until()) > minLeaseLeft {
			return last.lease
		}

		last.lease.Detach()
	}

	return nil
}

// put takes back a lease that has no keys.
func (p *leasePool) put(l *store.Lease) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.idle = slices.DeleteFunc(p.idle, func(i idleLease) bool { return isLost(i.lease) })
	if p.closed || len(p.idle) >= maxIdleLeases || isLost(l) {
		l.Detach()
		return
	}

	timer := time.AfterFunc(leaseIdleTime, l.Detach)
	p.idle = append(p.idle, idleLease{lease: l, timer: timer})
}

func (p *leasePool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, i := range p.idle {
		i.timer.Stop()
		i.lease.Detach()
	}

	p.idle = nil
	p.closed = true
}
