package announce

import (
	"errors"
	"net/netip"
	"time"
)

// A Kernel applies changes to the host's network. Its methods take batches, and return one Result for each element, so
// that a bad one doesn't take the others with it. Adding what exists, or deleting what doesn't, is not an error.
type Kernel interface {
	// Watch returns a channel that signals when something may have been removed from the host. It works until Close.
	Watch() (<-chan struct{}, error)
	// TakeChanges reports whether something may have been removed from the host since the last call.
	TakeChanges() bool
	// IsDown reports whether an interface is known to be administratively down.
	IsDown(device string) bool
	Close()

	// Sweep removes all routes and rules that carry Drover's mark, and the marked addresses and
	// VMACs that are not listed. It returns the addresses that have no mark but expire, with their
	// remaining lifetimes.
	Sweep(addresses []Lease, vmacs []VMAC) (expiring map[netip.Addr]time.Duration, err error)

	// Add adds addresses. Each expires unless it is renewed within its Lifetime; 0 makes it permanent.
	Add([]Lease) []Result
	// Renew restarts the lifetimes of addresses that have one. Unlike the others, it is called from a second goroutine.
	Renew([]Lease) error
	Delete([]Address) []Result
	// SetVMACs deletes some VMACs, and then creates the others or corrects their settings.
	SetVMACs(remove, add []VMAC) (removed, added []Result)
	// SetRoutes deletes some routes and rules, and then adds the others.
	SetRoutes(remove, add []Route) (removed, added []Result)
	// SetFilter replaces the no_accept filter.
	SetFilter(*Filter) error
	// LacksFilter reports whether the no_accept filter is known to be missing, as after "nft flush ruleset".
	LacksFilter() bool
	// Announce sends one gratuitous ARP or neighbour advertisement for an address. It does not block.
	Announce(Address) error
}

// A Result is the outcome of adding or deleting one address, VMAC, route or rule in a call of a Kernel method.
type Result struct {
	Changed bool // the kernel was not in the desired state before
	NewMAC  bool // an address's interface has another MAC than at the last Add, so neighbours have a wrong one
	Err     error
	Note    string // a warning for the operator
}

// errQueueFull is Announce's error if earlier frames have yet to leave.
var errQueueFull = errors.New("the interface's queue is full")
