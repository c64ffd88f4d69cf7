// Package upstream holds the pools of the layer-7 proxy, and picks a server for each request. Health checks, weights,
// quorum and slow start are the director's (packages checker and pool).
package upstream

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// tick is how often slow starts advance and overrides expire.
const tick = 250 * time.Millisecond

// Options configure a Set. The zero value is usable.
type Options struct {
	Emit   func(status.Event) // must not block, or call the Set
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	// Found returns the servers of the discover blocks, by pool. It must not call the Set.
	Found  func() map[string][]config.Found
	Memory Memory // what an earlier process knew
}

// Memory is what a Set has learned, for the process that replaces this one.
type Memory struct {
	Checks    map[checker.Key]checker.State `json:"checks,omitempty"`
	Addresses map[string][]netip.Addr       `json:"addresses,omitempty"`
	Refusing  map[string]time.Time          `json:"refusing,omitempty"` // since when, by pool and address
}

// A Set is the pools of a proxy. Any goroutine may call its methods.
type Set struct {
	options  Options
	byName   atomic.Pointer[map[string]*Pool]
	previous atomic.Pointer[map[string]*Pool]
	returned atomic.Bool // a server has passed its trial, so its share must begin to rise

	mu        sync.Mutex // protects what follows; taken before a Pool's
	pools     []*Pool
	names     map[string]*name
	states    map[checker.Key]checker.State
	users     map[checker.Key][]*Pool // of each check
	overrides map[status.ServerID]status.Override
	runner    *checker.Runner // nil unless Run runs
	ramping   bool            // a server may be in slow start
	started   bool            // Set has been called

	pendingMu      sync.Mutex // protects pendingReports; taken after mu
	pendingReports []checker.Report
	wakeApplier    chan struct{} // signals applyReports that reports are pending
}

// New returns a Set without pools.
func New(o Options) *Set {
	if o.Emit == nil {
		o.Emit = func(status.Event) {}
	}

	if o.Lookup == nil {
		o.Lookup = func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
	}

	s := &Set{
		options:   o,
		names:     map[string]*name{},
		states:    map[checker.Key]checker.State{},
		overrides: map[status.ServerID]status.Override{},
	}

	s.wakeApplier = make(chan struct{}, 1)
	maps.Copy(s.states, o.Memory.Checks)

	for host, addrs := range o.Memory.Addresses {
		s.names[host] = &name{addrs: addrs}
	}

	s.byName.Store(&map[string]*Pool{})
	s.previous.Store(s.byName.Load())
	return s
}

// Pool returns the pool with the given name, or nil. A pool that the last call of Set has removed
// is still found, for the requests that the old rules have routed.
func (s *Set) Pool(name string) *Pool {
	if p := s.current(name); p != nil {
		return p
	}
	return (*s.previous.Load())[name]
}

func (s *Set) current(name string) *Pool { return (*s.byName.Load())[name] }

// Set replaces the pools. Pools and servers that stay keep their state. It waits up to two seconds
// for the addresses of new names.
func (s *Set) Set(pools []model.Pool) {
	hosts := hostNames(pools)
	found := s.lookUp(context.Background(), s.unknown(hosts))

	s.mu.Lock()
	defer s.mu.Unlock()

	old := s.pools
	byName := make(map[string]*Pool, len(pools))
	s.pools = make([]*Pool, len(pools))
	for i := range pools {
		p := s.current(pools[i].Name)
		if p == nil {
			p = &Pool{name: pools[i].Name, emit: s.options.Emit, returned: &s.returned}
		}

		p.settings.Store(&pools[i])
		s.pools[i] = p
		byName[p.name] = p
	}

	s.keepNames(hosts, found)
	s.rebuild()
	s.started = true
	s.options.Memory = Memory{} // it describes only the first servers
	s.previous.Store(s.byName.Load())
	s.byName.Store(&byName)

	for _, p := range old {
		if byName[p.name] == nil {
			for _, server := range p.all {
				close(server.gone)
			}
		}
	}
}

// Run checks the servers and resolves their names until ctx ends.
func (s *Set) Run(ctx context.Context) {
	runner := checker.New(s.queueReport)
	s.mu.Lock()
	s.runner = runner
	s.runChecks()
	s.mu.Unlock()

	var loops sync.WaitGroup
	loops.Go(func() { s.applyReports(ctx) })
	loops.Go(func() { s.resolve(ctx) })
	loops.Go(func() { s.probeRefusing(ctx) })
	for sleep.For(ctx, tick) == nil {
		s.mu.Lock()
		if expired := s.expireOverrides(time.Now()); s.returned.Swap(false) || expired || s.ramping {
			s.evaluate()
		}
		s.mu.Unlock()
	}
	loops.Wait()

	s.mu.Lock()
	s.runner = nil
	s.mu.Unlock()
	runner.Close()
}

// Memory returns what the Set has learned.
func (s *Set) Memory() Memory {
	s.mu.Lock()
	defer s.mu.Unlock()

	m := Memory{Checks: maps.Clone(s.states), Addresses: map[string][]netip.Addr{}, Refusing: map[string]time.Time{}}
	for _, p := range s.pools {
		p.mu.Lock()
		for _, server := range p.all {
			if !server.refusing.IsZero() {
				m.Refusing[p.name+" "+server.address] = server.refusing
			}
		}
		p.mu.Unlock()
	}

	for host, n := range s.names {
		if n.err == nil || len(n.addrs) > 0 {
			m.Addresses[host] = n.addrs
		}
	}

	return m
}
