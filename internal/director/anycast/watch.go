package anycast

import (
	"context"
	"fmt"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Watch is a second part, which finds the routes that were sent and that routers don't use. Without it the
// routes stay, so it is not vital.
type Watch struct {
	offers      func() []offer
	localOffers func() []offer
	setUnrouted func(map[netip.Addr]netip.Addr)
	services    func() ([]lvs.ServiceState, error)
	peers       func() (n int, known bool)
	trace       func(ctx context.Context, offers []offer, control bool) (map[offer]traced, error)

	config atomic.Pointer[config.Config]
	unused atomic.Pointer[[]status.UnusedRoute]
	wake   chan struct{}
}

// Watch returns the Watch of p's routes. services returns the data path's services with their
// counters, and peers the number of other directors, which is known only with connection sync.
func (p *Part) Watch(services func() ([]lvs.ServiceState, error), peers func() (n int, known bool)) *Watch {
	return &Watch{
		offers:      p.offers,
		localOffers: p.localOffers,
		setUnrouted: p.setUnrouted,
		services:    services,
		peers:       peers,
		trace:       traceOffers,
		wake:        make(chan struct{}, 1),
	}
}

// offers returns the routes that routers were sent, apart from last resorts.
func (p *Part) offers() (all []offer) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for vip, r := range p.routes {
		for _, n := range p.neighbors {
			if r.Announced && !r.LastResort && n.takes(vip) {
				all = append(all, offer{n.Address, vip})
			}
		}
	}

	return all
}

// Set applies a configuration.
func (w *Watch) Set(c *config.Config) {
	w.config.Store(c)
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// watchInterval is how often a Watch reads the counters, if the configuration has a bgp block.
const watchInterval = 2 * time.Second

// Run collects the evidence until ctx ends.
func (w *Watch) Run(ctx context.Context) error {
	defer w.unused.Store(nil)
	defer w.setUnrouted(nil)

	var u usage
	var local localUsage
	for {
		var poll <-chan time.Time
		if c := w.config.Load(); c == nil || bgpconf.Of(c) == nil {
			u = usage{}
			local = localUsage{}
			w.setUnrouted(nil)
			w.unused.Store(nil)
		} else if err := w.poll(ctx, &u, &local, c); err != nil {
			return err
		} else {
			poll = sleep.Tick(watchInterval)
		}

		select {
		case <-ctx.Done():
			return nil
		case <-w.wake:
		case <-poll:
		}
	}
}

func (w *Watch) poll(ctx context.Context, u *usage, local *localUsage, c *config.Config) error {
	services, err := w.services()
	if err != nil {
		return nil //nolint:nilerr // the doctor reports a data path that can't be read; the last result stands
	}

	now := time.Now()
	bgp := bgpconf.Of(c)
	peers, known := w.peers()
	s := site{peers: peers, alone: peers == 0 && (known || bgp.GracefulRestart > 0), standby: bgp.MED != nil}

	u.count(now, w.offers(), services)
	if c.Drover.NoProbes {
		u.trails = nil
	}

	if due := u.due(now); len(due) > 0 {
		results, err := w.trace(ctx, due, s.alone)
		if err != nil {
			return fmt.Errorf("probe the routers: %w", err)
		}

		for _, o := range due {
			u.note(now, o, results[o], s)
		}
	}

	w.unused.Store(new(u.unused(now, s)))

	var offers []offer
	if !c.Drover.NoProbes {
		offers = w.localOffers()
	}

	local.count(now, offers, services)
	return w.traceLocal(ctx, now, local, services)
}

// traceLocal traces the routes to local addresses that are due, and passes the result on to the Part.
func (w *Watch) traceLocal(ctx context.Context, now time.Time, u *localUsage, services []lvs.ServiceState) error {
	if due := u.due(now); len(due) > 0 {
		results, err := w.trace(ctx, due, true)
		if err != nil {
			return fmt.Errorf("probe the routes to local addresses: %w", err)
		}

		for _, o := range due {
			u.trails[o].note(now, results[o], site{alone: true}) // no other director has this address
		}
	}

	w.setUnrouted(u.unrouted(now, services))
	return nil
}

// Status returns a status.Section that adds the unused routes to the section on BGP.
func (w *Watch) Status() any {
	unused := w.unused.Load()
	return status.Section(func(s *status.Snapshot) {
		if s.BGP != nil && unused != nil {
			with := *s.BGP // other snapshots share it
			with.Unused = *unused
			s.BGP = &with
		}
	})
}
