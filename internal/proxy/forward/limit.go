package forward

import (
	"cmp"
	"hash/maphash"
	"net/netip"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// The limiter's table has 262,144 entries of 16 bytes. Its memory is touched only where clients are counted.
const (
	limiterSets = 1 << 15
	limiterWays = 8
)

// A limiter counts each client's requests, by the generic cell rate algorithm, in a table of fixed size. When a set is
// full, it forgets the client that has used the least of its allowance, so a flood of addresses frees no heavy user.
type limiter struct {
	seed  maphash.Seed
	epoch time.Time
	sets  func() *[limiterSets][limiterWays]allowance
	locks [64]sync.Mutex // set n is guarded by locks[n%len(locks)]
}

// An allowance is the state of one client under one limit.
type allowance struct {
	key  uint64
	full time.Duration // when the client has its whole burst again, since the epoch
}

func newLimiter() *limiter {
	return &limiter{
		seed:  maphash.MakeSeed(),
		epoch: time.Now(),
		sets: sync.OnceValue(func() *[limiterSets][limiterWays]allowance {
			return new([limiterSets][limiterWays]allowance)
		}),
	}
}

// take counts a request against a limit without a queue. If the request is above the limit, take does not count it,
// and returns how long the client has to wait.
func (l *limiter) take(name string, limit model.Limit, client netip.Addr) time.Duration {
	wait, _ := l.enqueue(name, limit, client)
	return wait
}

// enqueue is take, but also counts a request that fits into the limit's queue. That request must wait too.
func (l *limiter) enqueue(name string, limit model.Limit, client netip.Addr) (wait time.Duration, counted bool) {
	type identity struct {
		name    string
		network [16]byte
	}

	id := identity{name, client.As16()}
	if client.Is6() {
		clear(id.network[8:]) // one subscriber has a whole /64
	}

	key := maphash.Comparable(l.seed, id)
	number := key % limiterSets
	set := &l.sets()[number]
	lock := &l.locks[number%uint64(len(l.locks))]

	interval := limit.Per / time.Duration(max(limit.Requests, 1))
	burst := float64(cmp.Or(limit.Burst, limit.Requests))

	lock.Lock()
	defer lock.Unlock()

	now := time.Since(l.epoch)
	entry := findAllowance(set, key)

	// Each request uses one interval of the burst, and time gives it back.
	used := max(entry.full-now, 0)
	early := max(float64(used)-(burst-1)*float64(interval), 0)
	if beyondQueue := early - float64(limit.Queue)*float64(interval); beyondQueue > 0 {
		return time.Duration(beyondQueue), false
	}

	entry.full = now + used + interval
	return time.Duration(early), true
}

// awaitTurn counts the request against a limit, and waits in its queue. It reports false, with the time to wait, if the
// request is above the limit or its client has left.
func (x *exchange) awaitTurn(limit *route.Limit) (retry time.Duration, ok bool) {
	wait, counted := x.handler.limiter.enqueue(limit.Key, limit.Limit, x.Client.Addr())
	if counted && wait > 0 {
		counted = sleep.For(x.Request.Context, wait) == nil
	}

	return wait, counted
}

// findAllowance returns the entry for key. A new key replaces the entry that has used the least.
// The caller holds the set's lock.
func findAllowance(set *[limiterWays]allowance, key uint64) *allowance {
	leastUsed := &set[0]
	for i := range set {
		if set[i].key == key {
			return &set[i]
		}
		if set[i].full < leastUsed.full {
			leastUsed = &set[i]
		}
	}

	*leastUsed = allowance{key: key}
	return leastUsed
}
