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
	leaseIdleTime = time.Minute
)

// A leasePool keeps the leases of released locks for the next ones. That saves one of a lock's three writes.
type leasePool struct {
	store store.Store

	mu     sync.Mutex
	idle   []idleLease
	closed bool
}

type idleLease struct {
	lease *store.Lease
	drop  *time.Timer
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
	p.mu.Lock()
	for len(p.idle) > 0 {
		last := p.idle[len(p.idle)-1]
		p.idle = p.idle[:len(p.idle)-1]

		if last.drop.Stop() && !isLost(last.lease) && time.Until(last.lease.Until()) > TTL*2/3 {
			p.mu.Unlock()
			return last.lease, nil
		}

		last.lease.Detach()
	}
	p.mu.Unlock()

	l, err := p.store.Grant(ctx, TTL)
	if err == nil {
		l.Strict()
	}

	return l, err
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

	p.idle = append(p.idle, idleLease{l, time.AfterFunc(leaseIdleTime, l.Detach)})
}

func (p *leasePool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, i := range p.idle {
		i.drop.Stop()
		i.lease.Detach()
	}

	p.idle = nil
	p.closed = true
}
