// Package hookwatch is the part of a director that keeps the data path attached while the host
// changes, and notices when that fails. Nothing else would: the services are still there, and the
// health checks still pass.
package hookwatch

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath"
)

// Options holds the part's dependencies.
type Options struct {
	// Reconcile is datapath.Reconcile. It is nil if the director must leave the data path alone.
	Reconcile func(also ...string) (*datapath.Health, error)
	// SetUnable receives the names of the VRRP instances whose packets this director can't forward, when they change.
	SetUnable func(instances map[string]bool)
	// GatePassed is called once, after the Gate's check and before VRRP and BGP begin. It may be nil.
	GatePassed func()
}

// A Part repairs the data path's hooks and sysctls, and reports what it can't repair.
type Part struct {
	options Options
	needs   atomic.Pointer[needs]
	faults  atomic.Pointer[status.Hooks]
	wake    chan struct{} // signals a new configuration

	interfaceTo func(netip.Addr) string

	mu      sync.Mutex       // protects what follows; held during a check
	health  *datapath.Health // from the last check; nil if no data path is loaded
	suspect bool             // the last check found a fault
	unable  map[string]bool
	routes  routeWatch
}

// New returns the part that restores the data path's hooks and sysctls when the host changes.
func New(o Options) *Part {
	p := &Part{
		options:     o,
		wake:        make(chan struct{}, 1),
		routes:      routeWatch{hasDefault: hasDefaultRoute},
		interfaceTo: InterfaceTo,
	}

	p.needs.Store(&needs{})
	return p
}

// Set records what a configuration's services and virtual routers need from the data path, and triggers a check.
func (p *Part) Set(c *config.Config) {
	p.needs.Store(needsOf(c))
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// SetServers implements daemon.ServerSetter.
func (p *Part) SetServers(c *config.Config) { p.Set(c) }

// check repairs the data path's hooks and sysctls once, and records the faults that remain. It
// reports a fault only if the previous check found one too, because a repair may fail once while an
// interface is being set up. After an error, the last result stands.
func (p *Part) check() error {
	p.mu.Lock()
	defer p.mu.Unlock()

	n := p.needs.Load()
	health, err := p.options.Reconcile(n.entrances(p.interfaceTo)...)
	_, otherVersion := errors.AsType[*datapath.OtherVersionError](err)
	switch {
	case err == nil:
	case errors.Is(err, datapath.ErrNotLoaded), !n.services: // without services, we may have no access to BPF at all
		health = nil
	case otherVersion: // the pools report it
		return nil
	default:
		return err
	}

	faults := faultsOf(health, n)
	if health != nil {
		faults.NoDefaultRoute = p.routes.update(time.Now(), health.NoRouteDrops, n.natFamilies)
	}

	faulty := len(faults.Lost)+faults.Deleted > 0 || faults.Error != ""
	confirmed := p.suspect
	p.health = health
	p.suspect = faulty

	if faulty && !confirmed {
		return nil
	}

	p.faults.Store(faults)
	if unable := n.unable(health); !maps.Equal(unable, p.unable) {
		p.unable = unable
		p.options.SetUnable(unable)
	}

	return nil
}

func faultsOf(h *datapath.Health, n *needs) *status.Hooks {
	switch {
	case h == nil && n.services:
		return &status.Hooks{Error: datapath.ErrNotLoaded.Error()}
	case h == nil:
		return &status.Hooks{}
	}

	faults := &status.Hooks{
		Lost:    slices.Sorted(maps.Keys(h.Unhooked)),
		Deleted: len(h.Missing),
		Missing: h.Missing,
		LRO:     h.LRO,

		KeepTags:     h.KeepTags,
		VLANXDPIsOff: n.vlanXDP && !h.VLANXDP && !h.Hookless,
	}

	if h.Sysctls != nil {
		faults.Error = h.Sysctls.Error()
	}

	return faults
}

// Status returns a status.Section that adds the data path's faults in hooks and sysctls to the snapshot.
func (p *Part) Status() any {
	faults := p.faults.Load()
	return status.Section(func(s *status.Snapshot) {
		if faults != nil {
			s.Hooks = *faults
		}
	})
}

// A Gate is a vital part that checks the data path's hooks and sysctls once, before the virtual
// routers start. So a director that can't forward never takes the VIPs from one that can. The Gate
// must come after the pools, whose Set returns once the data path is loaded, so that a slow load
// does not count as a fault.
type Gate struct {
	part *Part
	once sync.Once
}

// Gate returns a second, vital part that runs p's first check of the data path before the virtual routers start.
func (p *Part) Gate() *Gate { return &Gate{part: p} }

// Set checks and repairs the data path's hooks and sysctls, if the configuration has services. Only
// the first call acts.
func (g *Gate) Set(c *config.Config) {
	g.once.Do(func() {
		g.part.Set(c)
		if g.part.options.Reconcile != nil && g.part.needs.Load().services {
			g.part.suspect = true // no time for a second check
			_ = g.part.check()    // Run reports an error that lasts
		}

		if g.part.options.GatePassed != nil {
			g.part.options.GatePassed()
		}
	})
}

// Run only waits until ctx ends: a Gate does its work in Set.
func (*Gate) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// Status returns nil: a Gate adds nothing to the status snapshot.
func (*Gate) Status() any { return nil }
