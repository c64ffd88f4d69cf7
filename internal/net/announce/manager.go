// Package announce installs what a virtual router has on this host while it is MASTER: addresses, routes and rules. It
// announces the addresses with gratuitous ARP (RFC 5227, Section 3) and unsolicited neighbour advertisements (RFC 4861,
// Section 7.2.6). Callers set the desired state; a Manager reconciles the kernel with it, and repairs outside changes.
package announce

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Options holds a Manager's dependencies and callbacks.
type Options struct {
	Kernel Kernel
	// OnOwnership, if set, is called with all resources on each change, and at least every two seconds. changed means that
	// resources have just been removed or are about to be added, or that their VMACs have changed. After an error, which
	// the callback reports itself, the next call comes within a second.
	OnOwnership func(all []Ownership, changed bool) error
	Log         func(text string)
}

// An Ownership says whether this host should hold a virtual router's addresses, VMACs, routes and rules.
type Ownership struct {
	*Resources
	Owned bool
}

// A Manager keeps the kernel in line with the desired Resources. Run does the work; the other
// methods don't wait for the kernel.
type Manager struct {
	options Options
	changed chan struct{}

	batch       sync.Mutex // held during Batch, and while a pass takes the desired state
	mu          sync.Mutex // protects the fields up to problems
	desired     []*desiredState
	byName      map[string]*desiredState // nil before the first Set
	dirty       bool                     // desired has changed since the last pass
	forceNotify bool                     // call OnOwnership even if nothing has changed
	limits      []RateLimit
	once        []Address            // see AnnounceOnce
	lastAdvert  map[string]time.Time // when each virtual router last sent an advert
	waiters     []chan struct{}      // see Applied
	problems    []Problem

	routers       []*router // only Run's goroutine uses this and the following fields
	addresses     ledger[Lease]
	vmacs         ledger[VMAC]
	routes        ledger[Route]
	routesDue     bool      // the kernel may lack routes or rules
	routesTried   time.Time // when they were last applied
	swept         bool      // what an earlier process left behind is gone
	sweepFailure  failure
	filter        *Filter // for the addresses that this host holds; nil before the first Set is applied
	filterRules   string  // the installed nft script; empty before the first
	filterFailure failure
	activeLimits  []RateLimit
	lastSent      map[string]time.Time // the last announcement, by interface or RateLimit group, and family
	lastNotified  time.Time            // when OnOwnership was last called
	notifyFailed  bool                 // that call has returned an error

	leases leaseTable
}

// A desiredState is a virtual router's addresses, VMACs, routes and rules, and whether this host should hold them.
type desiredState struct {
	*Resources
	owned bool

	// What has happened since the last pass:
	reannounce bool
	resumed    bool // adverts have resumed after a stall, in which the addresses may have expired
}

// NewManager returns a Manager without resources.
func NewManager(o Options) *Manager {
	return &Manager{
		options:    o,
		changed:    make(chan struct{}, 1),
		lastSent:   map[string]time.Time{},
		lastAdvert: map[string]time.Time{},
		leases:     leaseTable{added: make(chan struct{}, 1), all: map[Address]*leaseState{}},
	}
}

// Set replaces the addresses, VMACs, routes and rules of all virtual routers. Resources that are no longer listed are
// removed from the kernel. The resources of a new router, unless Static, are installed only once SetOwned gives the
// router to this host. Until then, any copies that an earlier process left behind are removed.
func (k *Manager) Set(all []Resources) {
	k.mu.Lock()
	defer k.mu.Unlock()

	before := k.byName
	k.desired = nil
	k.byName = map[string]*desiredState{}
	for _, h := range all {
		w := &desiredState{Resources: &h, owned: h.Static || before[h.Name] != nil && before[h.Name].owned}
		k.desired = append(k.desired, w)
		k.byName[h.Name] = w
	}

	k.touch()
}

// Batch calls change, and applies its calls of Set and SetOwned together: the kernel never gets a state in between. The
// Manager waits meanwhile, so change must be quick.
func (k *Manager) Batch(change func()) {
	k.batch.Lock()
	defer k.batch.Unlock()
	change()
}

// SetRateLimits sets the minimum gaps between announcements. An interface uses the last limit that
// names it or that names no interface.
func (k *Manager) SetRateLimits(limits []RateLimit) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.limits = limits
}

// SetOwned sets, for each named virtual router, whether this host should hold its addresses, VMACs, routes and rules.
// Changes made in one call are applied together.
func (k *Manager) SetOwned(own map[string]bool) {
	k.mu.Lock()
	defer k.mu.Unlock()

	for name, owned := range own {
		if w := k.byName[name]; w != nil && w.owned != owned {
			w.owned = owned
			k.touch()
		}
	}
}

// Reannounce announces a virtual router's addresses again, after another router has claimed them.
func (k *Manager) Reannounce(name string) {
	k.mu.Lock()
	defer k.mu.Unlock()

	if w := k.byName[name]; w != nil {
		w.reannounce = true
		k.touch()
	}
}

// AnnounceOnce sends one gratuitous ARP or neighbour advertisement for an address that the host has by itself.
func (k *Manager) AnnounceOnce(device string, addr netip.Addr) {
	k.mu.Lock()
	defer k.mu.Unlock()

	if a := (Address{Prefix: netip.PrefixFrom(addr, addr.BitLen()), Device: device}); !slices.Contains(k.once, a) {
		k.once = append(k.once, a)
	}

	k.wake()
}

// Refresh makes the Manager call the callback Options.OnOwnership soon with changed = true, even if
// nothing has changed. Use it when the callback's side has lost track of which virtual routers this
// host holds.
func (k *Manager) Refresh() {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.forceNotify = true
	k.wake()
}

// Applied returns a channel that is closed when the Manager has tried to apply all earlier calls to the kernel.
func (k *Manager) Applied() <-chan struct{} {
	k.mu.Lock()
	defer k.mu.Unlock()

	done := make(chan struct{})
	k.waiters = append(k.waiters, done)
	k.wake()

	return done
}

// pass reconciles the kernel, and then wakes the callers of Applied that were waiting before the pass began.
func (k *Manager) pass(now time.Time) (next time.Time) {
	k.mu.Lock()
	waiters := k.waiters
	k.waiters = nil
	k.mu.Unlock()

	next = k.reconcile(now)
	for _, done := range waiters {
		close(done)
	}

	return next
}

// touch marks the desired state as changed. The caller holds k.mu.
func (k *Manager) touch() {
	k.dirty = true
	k.wake()
}

func (k *Manager) wake() { signal(k.changed) }

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // a wake-up is already pending
	}
}

const (
	// retryInterval is how often the Manager retries failures, and checks the filter of no_accept. Otherwise it checks
	// at sleep.Slow, for the sysctls: the kernel sends no notices for them.
	retryInterval = time.Second
	// repairDelay is the time from a change on the host to its repair. It lets a command such as
	// ifdown finish, and bounds the work on a host whose routes change all the time.
	repairDelay = 100 * time.Millisecond
)

// Run keeps the kernel's addresses, VMACs, routes and rules in the desired state until ctx ends, and then removes them.
func (k *Manager) Run(ctx context.Context) {
	hostChanged, err := k.options.Kernel.Watch()
	if err != nil {
		k.options.Log("addresses, routes and rules are checked only every two seconds: " + err.Error())
	}
	defer k.options.Kernel.Close()

	renewing, end := context.WithCancel(context.WithoutCancel(ctx))
	var renewal sync.WaitGroup
	renewal.Go(func() { k.renew(renewing) })
	defer renewal.Wait()
	defer end()

	timer := time.NewTimer(0)
	defer timer.Stop()

	var due time.Time // of the next pass
	for {
		select {
		case <-ctx.Done():
			k.Set(nil)
			k.reconcile(time.Now())
			return
		case <-k.changed:
			due = time.Time{}
		case <-hostChanged:
			if soon := time.Now().Add(repairDelay); soon.Before(due) {
				due = soon
			}
		case <-timer.C:
		}

		if now := time.Now(); !now.Before(due) {
			due = k.pass(now)
		}

		timer.Reset(time.Until(k.announce(time.Now(), due)))
	}
}
