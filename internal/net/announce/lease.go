package announce

import (
	"context"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Lease is an address that expires unless it is renewed. If this process dies or hangs, another
// host takes over, and the kernel removes the address with no help from a process or the data path.
type Lease struct {
	Address
	Lifetime time.Duration // in whole seconds
	Age      time.Duration
}

// minLifetime is the shortest lifetime of an address. The kernel counts in seconds, and a busy machine may stall this
// process for one or two.
const minLifetime = 3 * time.Second

// Leases are checked every renewInterval, and renewed once 1/renewDivisor of their lifetime has passed.
const (
	renewInterval = sleep.Quick
	renewDivisor  = 6
)

// lifetime returns the lifetime of the addresses, rounded up to seconds, or 0 if they are permanent.
func (h *Resources) lifetime() time.Duration {
	if h.Lasts == 0 {
		return 0
	}
	return max(minLifetime, (h.Lasts + time.Second - 1).Truncate(time.Second))
}

// A leaseTable holds the addresses that need renewing.
type leaseTable struct {
	added chan struct{} // signals a new lease

	mu        sync.Mutex // also held across kernel calls, or a renewal could bring back a deleted address
	all       map[Address]*leaseState
	lastError string // the last error logged
}

type leaseState struct {
	owner           string
	lasts, lifetime time.Duration // from the owner's Resources
	added, renewed  time.Time
}

// AdvertSent records that a virtual router has sent a VRRP advert. If a router sends none for
// longer than its addresses' lifetime (Resources.Lasts), another host may have taken over. The
// addresses are then neither renewed nor restored until its next advert.
func (k *Manager) AdvertSent(name string) {
	k.mu.Lock()
	defer k.mu.Unlock()

	now := time.Now()
	if w := k.byName[name]; w != nil && w.owned && now.Sub(k.lastAdvert[name]) > w.Lasts {
		w.resumed = true
		k.touch()
	}

	k.lastAdvert[name] = now
}

func (k *Manager) isAlive(h *router, now time.Time) bool {
	return h.Lasts == 0 || k.sinceAdvert(h.Name, now) <= h.Lasts
}

func (k *Manager) sinceAdvert(name string, now time.Time) time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	return now.Sub(k.lastAdvert[name])
}

// addAddresses adds the missing addresses, and registers the addresses with a lifetime for renewal.
func (k *Manager) addAddresses(items []*item[Lease]) []Result {
	l := &k.leases
	now := time.Now()

	l.mu.Lock()
	defer l.mu.Unlock()

	results := k.options.Kernel.Add(valuesOf(items))
	for i, it := range items {
		a := it.value
		owner := it.owners[0]

		if a.Lifetime == 0 || results[i].Err != nil {
			continue
		}

		switch {
		case results[i].Changed:
			l.all[a.Address] = &leaseState{added: now, renewed: now}
		case l.all[a.Address] == nil: // an earlier process has added it, so it may be about to expire
			l.all[a.Address] = &leaseState{added: now}
		}

		x := l.all[a.Address]
		x.owner = owner.Name
		x.lasts = owner.Lasts
		x.lifetime = a.Lifetime
		signal(l.added)
	}

	return results
}

func (k *Manager) deleteAddresses(items []*item[Lease]) []Result {
	k.leases.mu.Lock()
	defer k.leases.mu.Unlock()

	all := make([]Address, len(items))
	for i, it := range items {
		all[i] = it.value.Address
		delete(k.leases.all, all[i])
	}

	return k.options.Kernel.Delete(all)
}

// renew renews leases until ctx ends. It has its own goroutine, so that slow work on routes, rules
// or the data path can't delay it.
func (k *Manager) renew(ctx context.Context) {
	for k.leases.await(ctx) && sleep.ToTick(ctx, renewInterval) == nil {
		k.renewDue(time.Now())
	}
}

// await returns true as soon as there may be a lease, or false when ctx ends.
func (l *leaseTable) await(ctx context.Context) bool {
	l.mu.Lock()
	empty := len(l.all) == 0
	l.mu.Unlock()

	if empty {
		select {
		case <-l.added:
		case <-ctx.Done():
		}
	}

	return ctx.Err() == nil
}

func (k *Manager) renewDue(now time.Time) {
	l := &k.leases

	l.mu.Lock()
	defer l.mu.Unlock()

	var due []Lease
	for a, x := range l.all {
		if now.Sub(x.renewed) >= x.lifetime/renewDivisor && k.sinceAdvert(x.owner, now) <= x.lasts {
			due = append(due, Lease{a, x.lifetime, now.Sub(x.added)})
			x.renewed = now
		}
	}

	if len(due) == 0 {
		return
	}

	text := ""
	if err := k.options.Kernel.Renew(due); err != nil {
		text = err.Error()
	}

	if text != "" && text != l.lastError {
		k.options.Log(text)
	}

	l.lastError = text
}
