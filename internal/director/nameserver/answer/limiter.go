package answer

import (
	"hash/maphash"
	"net/netip"
	"sync/atomic"
	"time"
)

// limiterSlots is the number of budgets. Each takes 8 bytes.
const limiterSlots = 1 << 16

// A Limiter limits the responses to each client network, so that forged queries can't aim much
// traffic at a victim. Networks share a fixed table by a secret hash, so no flood can evict a
// budget or choose whose it shares. Any goroutine may use it.
type Limiter struct {
	interval time.Duration // what one response costs
	seed     maphash.Seed
	spent    [limiterSlots]atomic.Int64 // until when each budget is used up
}

// NewLimiter returns a Limiter for so many responses a second, which may also come at once. For 0 it returns nil, which
// allows everything.
func NewLimiter(perSecond int) *Limiter {
	if perSecond == 0 {
		return nil
	}
	return &Limiter{interval: time.Second / time.Duration(perSecond), seed: maphash.MakeSeed()}
}

// Network returns the network that counts as one client: a /24 or a /56.
func Network(a netip.Addr) netip.Prefix {
	return netip.PrefixFrom(a, [2]int{24, 56}[familyOf(a)]).Masked()
}

// Allow reports whether a client may get a response, and charges it if so. Names that exist have a
// budget of their own, so that a flood of random names through a resolver does not cost it the real
// ones.
func (l *Limiter) Allow(client netip.Addr, exists bool, now time.Duration) bool {
	if l == nil {
		return true
	}

	key := Network(client).Addr().As16()
	slot := maphash.Bytes(l.seed, key[:]) % limiterSlots &^ 1
	if exists {
		slot++
	}

	for {
		was := l.spent[slot].Load()
		until := max(time.Duration(was), now) + l.interval
		if until > now+time.Second {
			return false
		}
		if l.spent[slot].CompareAndSwap(was, int64(until)) {
			return true
		}
	}
}
