// Package cache keeps responses in memory, as a shared cache (RFC 9111).
//
// It is stricter than the RFC where one visitor's page could reach another: see policy.go. It computes no heuristic
// lifetimes, and serves a stale response only where a rule asks for that.
package cache

import (
	"container/list"
	"slices"
	"sync"
)

const (
	largestBody  = 16 << 20 // bytes; an eighth of the cache, if that is less
	mostVariants = 64       // of one URL
)

// A Cache is safe for concurrent use. Its zero value stores nothing until Resize is called.
type Cache struct {
	mu        sync.Mutex // protects what follows, and all that resources lead to
	resources map[address]*resource
	recent    list.List // of *entry, the most recently used first
	limit     int64
	used      int64 // by entries, by bodies that are being filled, and by bodies that a client still reads
}

// An address is a URL without its scheme and port. Its path is clean, so all spellings are invalidated together.
type address struct{ host, path, query string }

// A resource has the stored responses of an address, and the fetches that may add one.
type resource struct {
	entries []*entry // the oldest first
	fetches []*fetch
}

// A body is a response's content. Its capacity counts as used until its last holder has released it.
type body struct {
	data    []byte
	holders int
}

// Resize sets the memory that the cache may use, in bytes.
func (c *Cache) Resize(limit int64) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.limit = limit
	c.reserve(0)
}

// Usage is how full a cache is.
type Usage struct {
	Entries      int
	Bytes, Limit int64
}

// Usage returns how full the cache is.
func (c *Cache) Usage() Usage {
	c.mu.Lock()
	defer c.mu.Unlock()
	return Usage{c.recent.Len(), c.used, c.limit}
}

// reserve counts n more bytes as used, and evicts entries to make room. It reports false if there is none.
func (c *Cache) reserve(n int64) bool {
	for c.used+n > c.limit {
		if c.recent.Len() == 0 || n > c.limit {
			return false
		}
		c.remove(c.recent.Back().Value.(*entry))
	}

	c.used += n
	return true
}

// largest returns the size of the largest body. The caller holds the lock.
func (c *Cache) largest() int64 { return min(largestBody, c.limit/8) }

// grow allocates room in a new body for size bytes, and for up to spare more. It reports false if
// the body is too large, or the memory is in use.
func (c *Cache) grow(b *body, size, spare int64) bool {
	c.mu.Lock()
	largest := c.largest()
	capacity := min(size+spare, largest)
	ok := size <= largest && c.reserve(capacity-int64(cap(b.data)))
	c.mu.Unlock()

	if ok {
		b.data = append(make([]byte, 0, capacity), b.data...)
	}

	return ok
}

// drop ends one hold on a body, which may be nil.
func (c *Cache) drop(b *body) {
	if b == nil {
		return
	}

	b.holders--
	if b.holders == 0 {
		c.used -= int64(cap(b.data))
	}
}

// release is drop for a caller that does not hold the lock.
func (c *Cache) release(b *body) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drop(b)
}

// add stores an entry, if there is room.
func (c *Cache) add(e *entry) {
	if !c.reserve(e.size) {
		return
	}

	r := c.resource(e.address)
	r.entries = append(r.entries, e)
	e.place = c.recent.PushFront(e)

	if e.body != nil {
		e.body.holders++
	}
	if len(r.entries) > mostVariants {
		c.remove(r.entries[0])
	}
}

func (c *Cache) remove(e *entry) {
	r := c.resources[e.address]
	r.entries = slices.DeleteFunc(r.entries, func(other *entry) bool { return other == e })
	c.recent.Remove(e.place)
	c.used -= e.size
	c.drop(e.body)
	c.tidy(e.address)
}

// removeWhere removes the entries of an address that match, and returns how many of them were responses.
func (c *Cache) removeWhere(a address, match func(*entry) bool) (n int) {
	if r := c.resources[a]; r != nil {
		for _, e := range slices.Clone(r.entries) {
			if !match(e) {
				continue
			}

			c.remove(e)
			if e.body != nil {
				n++
			}
		}
	}

	return n
}

// resource returns the resource of an address, which it creates if need be.
func (c *Cache) resource(a address) *resource {
	r := c.resources[a]
	if r == nil {
		if c.resources == nil {
			c.resources = map[address]*resource{}
		}
		r = &resource{}
		c.resources[a] = r
	}

	return r
}

// tidy forgets a resource that is empty.
func (c *Cache) tidy(a address) {
	if r := c.resources[a]; len(r.entries)+len(r.fetches) == 0 {
		delete(c.resources, a)
	}
}
