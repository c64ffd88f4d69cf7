// Package reach is the part of a director that finds the VIPs whose real servers it lacks, so that it can give way to a
// director that has them. It judges VRRP instances with FULLNAT, and the VIPs that BGP announces.
package reach

import (
	"context"
	"maps"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Options holds the part's dependencies.
type Options struct {
	Pools, Routers func() any // the Status methods of those parts, which return a status.Section
	// SetCutOff receives the names of the VRRP instances that must give way, when they change.
	SetCutOff func(instances map[string]bool)
}

// A Part follows the health checks and the links. It polls only during an outage.
type Part struct {
	options     Options
	readNetwork func() (network, error)
	units       atomic.Pointer[[]unit]
	reloaded    atomic.Bool
	outages     atomic.Pointer[[]status.Outage]
	wake        chan struct{}

	// Only Run uses the rest.
	paths  paths
	holds  map[string]*hold // by unit; only the units with an outage
	cutOff map[string]bool
}

// New returns the part.
func New(o Options) *Part {
	p := &Part{options: o, readNetwork: readNetwork, wake: make(chan struct{}, 1)}
	p.units.Store(new([]unit))
	p.outages.Store(new([]status.Outage))
	return p
}

// Set applies a configuration.
func (p *Part) Set(c *config.Config) {
	p.reloaded.Store(true)
	p.SetServers(c)
}

// SetServers implements daemon.ServerSetter.
func (p *Part) SetServers(c *config.Config) {
	p.units.Store(new(unitsOf(c)))
	p.notify()
}

// Emit implements daemon.Listener.
func (p *Part) Emit(e status.Event) { //nolint:gocritic // the interface takes a value
	switch e.Kind {
	case status.KindCheck, status.KindServer, status.KindVirtual, status.KindGuard, status.KindReload, status.KindVRRP:
		if e.State != "FAILED" && len(*p.units.Load()) > 0 { // a failed probe changes nothing yet
			p.notify()
		}
	default:
	}
}

func (p *Part) notify() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// restFactor is how many times as long as a round has taken the part rests, so that a storm of
// events can't keep it busy.
const restFactor = 10

// Run judges the units after each change, until ctx ends. If it fails, no instance gives way.
func (p *Part) Run(ctx context.Context) (err error) {
	var links *rtnl.Watcher
	defer func() {
		links.Close()
		if ctx.Err() == nil {
			p.publish(nil)
		}
	}()

	for ctx.Err() == nil {
		began := time.Now()
		units := *p.units.Load()
		if len(units) == 0 {
			links.Close()
			links = nil
		} else if links == nil {
			if links, err = rtnl.Watch(rtnl.Link, nil); err != nil {
				return err
			}
		}

		if err := p.round(began, units); err != nil {
			return err
		}

		_ = sleep.For(ctx, min(restFactor*time.Since(began), time.Second)) // the loop checks ctx

		var poll <-chan time.Time
		if len(p.holds) > 0 {
			poll = sleep.Tick(time.Second)
		}

		select {
		case <-ctx.Done():
		case <-p.wake:
		case <-links.Changed():
		case <-poll:
		}
	}

	return nil
}

// round judges all units once, and publishes the result.
func (p *Part) round(now time.Time, units []unit) error {
	if len(units) == 0 {
		p.holds = nil
		p.publish(nil)
		return nil
	}

	n, err := p.readNetwork()
	if err != nil {
		return err
	}

	if p.reloaded.Swap(false) {
		p.paths.forgetGone()
	}

	p.paths.begin(n)

	pools, masters := p.readSources()
	holds := map[string]*hold{}
	for i := range units {
		u := &units[i]
		h := p.holds[units[i].name]
		if h == nil {
			h = &hold{}
		}

		h.update(now, u, u.judge(pools, &p.paths), masters[u.name])
		if h.outage != nil {
			holds[u.name] = h
		}
	}

	p.holds = holds
	p.publish(units)
	return nil
}

// readSources returns the virtual servers and the instances that are MASTER, by name.
func (p *Part) readSources() (pools map[string]*status.VirtualStatus, masters map[string]bool) {
	var s status.Snapshot
	for _, read := range []func() any{p.options.Pools, p.options.Routers} {
		if fill, ok := read().(status.Section); ok { // not while the director stops
			fill(&s)
		}
	}

	pools = map[string]*status.VirtualStatus{}
	masters = map[string]bool{}

	for i := range s.VirtualServers {
		pools[s.VirtualServers[i].Name] = &s.VirtualServers[i]
	}

	for i := range s.VRRP {
		masters[s.VRRP[i].Name] = s.VRRP[i].State == status.StateMaster
	}

	return pools, masters
}

// publish passes the holds of the given units on to the status and to VRRP.
func (p *Part) publish(units []unit) {
	var outages []status.Outage
	cutOff := map[string]bool{}
	for i := range units {
		h := p.holds[units[i].name]
		if h != nil && !h.ended {
			outages = append(outages, *h.outage)
		}

		if h != nil && h.outage.GivesWay {
			for _, name := range units[i].instances {
				cutOff[name] = true
			}
		}
	}

	p.outages.Store(&outages)
	if !maps.Equal(cutOff, p.cutOff) {
		p.cutOff = cutOff
		p.options.SetCutOff(cutOff)
	}
}

// Status returns a status.Section that adds the outages to the snapshot.
func (p *Part) Status() any {
	outages := *p.outages.Load()
	return status.Section(func(s *status.Snapshot) { s.Outages = outages })
}
