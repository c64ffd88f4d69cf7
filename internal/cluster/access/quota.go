package access

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/voter"
)

// The limits for one member at one voter, in bytes.
const (
	maxStored = 6 << 20   // through five voters, a list still fits into one response
	writeRate = 512 << 10 // a second; etcd keeps old values for up to two minutes
	burst     = 2 << 20   // etcd's largest request
	overhead  = 64        // of each key, lease and request
)

// inFlight is how long an item counts although etcd does not show it.
const inFlight = 2 * time.Second

var (
	errQuota = errors.New("this machine has used up its space in etcd: release some locks")
	errFull  = errors.New("etcd is nearly full, so only directors may write: see drover cluster status")
)

// An item is a key or a lease.
type item struct {
	key   string
	lease int64
}

type usage struct {
	size int
	at   time.Time
}

// A quota bounds what one member writes through this voter, counted from the voter's start.
type quota struct {
	rate *rate.Limiter

	mu     sync.Mutex // protects what follows
	items  map[item]usage
	total  int
	pruned time.Time
}

func (p *Policy) quotaOf(id string) *quota {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.quotas[id] == nil {
		p.quotas[id] = &quota{rate: rate.NewLimiter(writeRate, burst), items: map[item]usage{}}
	}

	return p.quotas[id]
}

// charge waits until the member may send a request of this size, and counts the sizes of the items that it stores.
func (q *quota) charge(ctx context.Context, data voter.Data, request int, stored map[item]int) error {
	if err := q.rate.WaitN(ctx, request+overhead); err != nil {
		return fmt.Errorf("%w: this machine writes too fast", store.ErrUnavailable)
	}

	if len(stored) == 0 {
		return nil
	}
	if data.NearlyFull() {
		return errFull
	}

	q.mu.Lock()
	defer q.mu.Unlock()

	if q.total >= maxStored && time.Since(q.pruned) >= inFlight {
		q.prune(ctx, data)
	}

	for i, size := range stored {
		// A write may fail and leave the larger value.
		u := usage{max(size+overhead, q.items[i].size), time.Now()}
		growth := u.size - q.items[i].size
		if growth > 0 && q.total >= maxStored {
			return errQuota
		}

		q.items[i] = u
		q.total += growth
	}

	return nil
}

// prune forgets the items that etcd no longer has.
func (q *quota) prune(ctx context.Context, data voter.Data) {
	keys, leases, err := data.Contents(ctx)
	q.pruned = time.Now()
	if err != nil {
		return
	}

	for i, u := range q.items {
		if !keys[i.key] && !leases[i.lease] && time.Since(u.at) >= inFlight {
			q.total -= u.size
			delete(q.items, i)
		}
	}
}
