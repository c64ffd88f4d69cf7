// Package weights is the part of a director that implements weight_by_load: it lowers the weight of
// a real server that its agent reports as much busier than the others of its pool, and raises it
// again when the server has room.
package weights

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	roundEvery = time.Second
	// staleAfter is how long a report counts. The agent of an overloaded server answers late, and
	// the largest sites are polled only every 10 s.
	staleAfter = 15 * time.Second
)

// Pools is what this part needs from the director's pools.
type Pools interface {
	// LoadTargets returns the real servers of each virtual server that has weight_by_load.
	LoadTargets(context.Context) ([][]status.LoadTarget, error)
	// SetLoadWeights sets how much of its weight each server keeps. A server that is not in the map
	// has its full weight.
	SetLoadWeights(context.Context, map[status.ServerID]status.LoadWeight) error
}

// A Part adjusts weights to the agents' load reports. Without weight_by_load in the configuration, it does nothing.
type Part struct {
	host     daemon.DirectorHost
	pools    Pools
	machines func() []status.Machine
	wanted   atomic.Bool
}

// New returns the part. The given function returns the latest report of each machine.
func New(host daemon.DirectorHost, pools Pools, machines func() []status.Machine) *Part {
	return &Part{host: host, pools: pools, machines: machines}
}

// Set notes whether any virtual server has weight_by_load.
func (p *Part) Set(c *config.Config) {
	p.wanted.Store(slices.ContainsFunc(c.VirtualServers, func(v config.VirtualServer) bool { return v.WeightByLoad }))
}

// Status returns nil. The pools show each server's status.LoadWeight.
func (p *Part) Status() any { return nil }

// Run adjusts the weights until ctx ends. Each run starts from the full weights.
func (p *Part) Run(ctx context.Context) (err error) {
	var servers map[status.ServerID]*server
	inUse := func() bool { return p.wanted.Load() || len(servers) > 0 }

	for err == nil && sleep.ToTick(ctx, sleep.SlowUnless(inUse(), roundEvery)) == nil {
		if inUse() {
			servers, err = p.round(ctx, time.Now(), servers)
		}
	}
	if ctx.Err() != nil || errors.Is(err, status.ErrEnded) {
		<-ctx.Done()
		return nil
	}

	return err
}

// round runs the controller on the latest reports, and sets the weights. It returns the servers
// that are still configured.
func (p *Part) round(ctx context.Context, now time.Time, was map[status.ServerID]*server) (map[status.ServerID]*server, error) {
	pools, err := p.pools.LoadTargets(ctx)
	if err != nil {
		return nil, err
	}

	reports := p.reports(now)
	is := map[status.ServerID]*server{}
	weights := map[status.ServerID]status.LoadWeight{}
	var events []status.Event
	for _, targets := range pools {
		controls := make([]control, len(targets))
		readings := make([]reading, len(targets))
		for i, t := range targets {
			s := was[t.ID]
			if s == nil {
				s = &server{control: newControl()}
			}

			is[t.ID] = s
			controls[i] = s.control
			readings[i] = s.read(t, reports[t.Address])
		}

		controls, others := step(controls, readings)
		for i, t := range targets {
			s := is[t.ID]
			if controls[i].level != s.level {
				p.host.Log.Debug("change a weight by load",
					"service", t.ID.VirtualServer, "rs", t.ID.RealServer, "percent", percent(controls[i].level))
			}

			s.update(now, controls[i], others[i])
			weights[t.ID] = s.weight()
			events = append(events, s.events(now, t)...)
		}
	}

	if err := p.pools.SetLoadWeights(ctx, weights); err != nil {
		return nil, err
	}

	for _, e := range events {
		p.host.Emit(e)
	}

	return is, nil
}

// reports returns the reports that are recent enough, by the addresses of their machines.
func (p *Part) reports(now time.Time) map[netip.Addr]report {
	reports := map[netip.Addr]report{}
	for _, m := range p.machines() {
		if m.Usage != nil && now.Sub(m.LastSeen) < staleAfter {
			for _, a := range m.Addresses {
				reports[a] = report{m.LastSeen, m.Usage}
			}
		}
	}

	return reports
}
