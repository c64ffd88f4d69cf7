package pools

import (
	"context"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// LoadTargets returns the real servers of each virtual server that has weight_by_load.
func (d *Director) LoadTargets(ctx context.Context) ([][]status.LoadTarget, error) {
	var all [][]status.LoadTarget
	err := d.do(ctx, func() {
		for _, p := range d.pools {
			if p.vs.WeightByLoad {
				all = append(all, p.loadTargets())
			}
		}
	})
	if err != nil {
		return nil, err
	}

	return all, nil
}

func (p *poolState) loadTargets() []status.LoadTarget {
	targets := make([]status.LoadTarget, len(p.vs.RealServers))
	for i, s := range p.state.Servers {
		targets[i] = status.LoadTarget{
			ID:      p.id(i),
			Address: p.vs.RealServers[i].Destination.Addr.Addr(),
			Fixed:   p.verdicts[i].Override.Weight != nil,
		}

		if s.Alive && !p.state.Sorry {
			targets[i].Weight = s.Weight
		}
	}

	return targets
}

// SetLoadWeights sets how much of its weight each server keeps. The caller must not change the map afterwards. A server
// that is not in the map has its full weight. Unlike overrides, these weights are neither stored nor sent to
// other directors.
func (d *Director) SetLoadWeights(ctx context.Context, weights map[status.ServerID]status.LoadWeight) error {
	return d.do(ctx, func() {
		for _, p := range d.pools {
			if !p.vs.WeightByLoad {
				continue
			}

			for i := range p.vs.RealServers {
				if id := p.id(i); weights[id].Percent != p.byLoad[id].Percent {
					p.dirty = true
				}
			}

			p.byLoad = weights
		}

		d.reconcile()
	})
}

// loadPercents returns how much of its weight each server keeps. An operator's weight is never lowered.
func (p *poolState) loadPercents() []int {
	percents := make([]int, len(p.vs.RealServers))
	for i := range percents {
		percents[i] = 100
		if w, ok := p.byLoad[p.id(i)]; ok && p.verdicts[i].Override.Weight == nil {
			percents[i] = w.Percent
		}
	}

	return percents
}

// weighted returns the pool's state with the weights for the data path.
func (p *poolState) weighted() pool.State {
	if !p.vs.WeightByLoad {
		return p.state
	}
	return pool.ByLoad(p.vs, p.state, p.loadPercents())
}

// addLoadWeights adds to the status of a pool's servers what weight_by_load does to them.
func (p *poolState) addLoadWeights(servers []status.ServerStatus) {
	if !p.vs.WeightByLoad {
		return
	}

	percents := p.loadPercents()
	scale := pool.LoadScale(p.vs, p.state, percents)
	for i := range servers {
		w := p.byLoad[p.id(i)]
		w.Percent = percents[i]
		w.Base = p.state.Servers[i].Weight
		w.Full = p.state.Servers[i].Weight * scale
		if w.Percent == 100 {
			w.Cause = nil
		}

		servers[i].ByLoad = &w
	}
}
