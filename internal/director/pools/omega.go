package pools

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// notifyOmega emits the server-down and quorum-down events at shutdown for virtual servers that set omega.
func (d *Director) notifyOmega() {
	for _, p := range d.pools {
		if !p.vs.Omega {
			continue
		}

		for i := range p.vs.RealServers {
			if p.state.Servers[i].Alive {
				p.omegaDown++
				d.emitChange(p, pool.Change{Kind: pool.ServerDown, Server: i})
			}
		}

		// As in keepalived, the event is emitted even if the quorum is already lost.
		d.emitChange(p, pool.Change{
			Kind:       pool.QuorumDown,
			Server:     -1,
			Sum:        p.state.Sum,
			Quorum:     p.vs.Quorum,
			Hysteresis: p.vs.Hysteresis,
		})
	}
}

// undoOmega emits the up events for what a start has found up, and left up, in pools with omega.
// Their last stop has notified them as down, and quorum_up may have to bring the VIP back. As in
// keepalived, only servers with alpha get an event. inherited has each pool's state before the
// start's first reconcile.
func (d *Director) undoOmega(stored *storedState, inherited []pool.State) {
	for n, p := range d.pools {
		// The state file of 0.3.0 has no list of pools with omega, so the configuration counts too.
		if !p.vs.Omega && !slices.Contains(stored.Omega, p.vs.Name) {
			continue
		}

		for i := range p.vs.RealServers {
			alpha := slices.ContainsFunc(p.vs.RealServers[i].Checks, func(c checker.Check) bool {
				return c.StartDown && c.Kind != checker.KindFile
			})
			stayedUp := inherited[n].Servers[i].Alive && p.state.Servers[i].Alive

			// With rs_init_notifies, emitStarted has already reported the server.
			if alpha && stayedUp && !d.config.Global.NotifyAtStart {
				d.emitChange(p, pool.Change{Kind: pool.ServerUp, Server: i})
			}
		}

		if inherited[n].Quorum && p.state.Quorum {
			d.emitChange(p, pool.Change{Kind: pool.QuorumUp, Server: -1, Sum: p.state.Sum, Quorum: p.vs.Quorum})
		}
	}
}
