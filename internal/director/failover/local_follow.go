package failover

import (
	"context"
	"net/netip"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// A localMover passes resources to the announcer, and moves a local address from lo to the
// interface that gets its network later, as at boot. On lo, an address gets no NDP answers and no
// announcements.
type localMover struct {
	announcer *announce.Manager
	reloaded  chan struct{}

	mu        sync.Mutex // protects what follows, and keeps the calls of announcer in order
	config    *config.Config
	resources []announce.Resources
	needed    []netip.Addr       // see KeepLocal
	removed   []announce.Address // the needed addresses that only an earlier configuration has placed
}

func newLocalMover(announcer *announce.Manager) *localMover {
	return &localMover{announcer: announcer, reloaded: make(chan struct{}, 1), config: &config.Config{}}
}

// set passes the resources of a new configuration to the announcer.
func (m *localMover) set(c *config.Config, resources []announce.Resources) {
	m.mu.Lock()
	defer m.mu.Unlock()

	before := m.staticAddresses()
	m.config = c
	m.resources = resources
	m.removed = m.stillNeeded(before)
	m.announce()

	select {
	case m.reloaded <- struct{}{}:
	default:
	}
}

// run follows the host's addresses while a local address is on lo, until ctx ends.
func (m *localMover) run(ctx context.Context, warn func(msg string, args ...any)) {
	var w *rtnl.Watcher
	defer func() { w.Close() }()

	for {
		select {
		case <-ctx.Done():
			return
		case <-m.reloaded:
			// The Watcher's filter has the addresses of the old configuration.
			w.Close()
			w = nil
		case <-w.Changed():
			w.Take()
		}

		var err error
		w, err = m.follow(w)
		if err != nil {
			warn("FULLNAT's local addresses stay on lo: reload to try again", "error", err)
		}
	}
}

// follow moves the addresses that can leave lo. If any local address was on lo, it returns w, or a new Watcher if w is
// nil. Otherwise it closes w.
func (m *localMover) follow(w *rtnl.Watcher) (*rtnl.Watcher, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	onLoopback := func(r announce.Resources) bool {
		return slices.ContainsFunc(r.Addresses, func(a announce.Address) bool { return m.indexOnLoopback(a) >= 0 })
	}
	if !slices.ContainsFunc(m.resources, onLoopback) {
		w.Close()
		return nil, nil
	}

	// The watch begins before the addresses are listed, so that no change is missed.
	if w == nil {
		var err error
		w, err = m.watch()
		if err != nil {
			return nil, err
		}
	}

	own, err := announce.OwnAddresses()
	if err == nil {
		m.move(networksOf(m.config, own))
	}

	return w, err
}

// watch returns a Watcher for addresses that the host gains. It ignores our own addresses, because the kernel reports
// each renewal of their leases.
func (m *localMover) watch() (*rtnl.Watcher, error) {
	ours := map[netip.Addr]bool{}
	for i := range m.resources {
		for _, a := range m.resources[i].Addresses {
			ours[a.Prefix.Addr()] = true
		}
	}

	return rtnl.Watch(rtnl.Address, func(c rtnl.Change) bool { return c.Deleted || ours[c.Addr] })
}

// indexOnLoopback returns the index in Config.Local of a local address that is on lo, or -1.
func (m *localMover) indexOnLoopback(a announce.Address) int {
	if a.Device != loopback {
		return -1
	}
	return slices.IndexFunc(m.config.Local, func(l config.LocalAddress) bool { return l.Addr == a.Prefix.Addr() })
}

// move chooses an interface again for each local address on lo, and passes any change to the announcer.
func (m *localMover) move(networks []announce.OwnAddress) {
	resources := slices.Clone(m.resources)
	moved := false
	for i := range resources {
		// The announcer still reads the old slice.
		addresses := slices.Clone(resources[i].Addresses)
		for j, a := range addresses {
			if at := m.indexOnLoopback(a); at >= 0 {
				addresses[j].Device = deviceFor(m.config.Local[at], networks)
				moved = moved || addresses[j].Device != loopback
			}
		}

		resources[i].Addresses = addresses
	}

	if moved {
		m.resources = resources
		m.announce()
	}
}
