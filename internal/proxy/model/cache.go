package model

import (
	"cmp"
	"slices"
	"time"
)

// Cache keeps responses in memory.
type Cache struct {
	Off bool          // overrides the site's cache
	TTL time.Duration // for responses that state no lifetime; 0 means that such responses are not stored
	// Lifetimes replace TTL for their statuses.
	Lifetimes []Lifetime
	Key       Template   // what requests must share besides the usual; empty for nothing
	Bypass    []Template // the cache is not read if one of them is neither empty nor 0
	NoStore   []Template // the response is not stored if one of them is neither empty nor 0
	// StaleOnError is how long after its expiry a response may stand in for a server that fails.
	StaleOnError  time.Duration
	StaleStatuses []int // of a server's responses that count as failures too
	StaleUpdating bool  // it also stands in while another request fetches its successor
}

// A Lifetime is how long responses with these statuses are kept, if they state no lifetime.
type Lifetime struct {
	Statuses []int // none means all that neither another Lifetime nor the Cache's TTL covers
	TTL      time.Duration
}

// LifetimeOf returns how long a response that states no lifetime is kept. 0 means not at all.
func (c *Cache) LifetimeOf(status int) time.Duration {
	var other time.Duration
	for _, l := range c.Lifetimes {
		if slices.Contains(l.Statuses, status) {
			return l.TTL
		} else if len(l.Statuses) == 0 {
			other = cmp.Or(other, l.TTL)
		}
	}

	if status == 200 || status == 301 {
		return cmp.Or(c.TTL, other)
	}

	return other
}
