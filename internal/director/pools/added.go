package pools

import (
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// useKnownResults handles the servers that a reload adds with a check that already runs. Such a
// check reports no first result, but keepalived notifies one. So a live server with alpha counts as
// having been down, and a failed one gets a DOWN event.
func (d *Director) useKnownResults() (events []status.Event) {
	for _, p := range d.pools {
		for i := range p.vs.RealServers {
			rs := &p.vs.RealServers[i]
			state := &p.state.Servers[i]
			if state.Known || rs.HasRole() {
				continue
			}

			var alpha, failed bool
			for j, key := range p.checks[i] {
				check := &rs.Checks[j]
				result := d.checkStates[key]
				if !result.HasRun || check.Kind == checker.KindFile {
					continue
				}

				alpha = alpha || check.StartDown
				failed = failed || !result.Up
			}

			if failed {
				events = append(events, d.notAddedEvent(p, i))
			}

			comesUp := alpha && d.alive(p, i)
			state.Known = failed || comesUp
			state.Weight = rs.Destination.Weight // or the pool would report a change from 0
		}
	}

	return events
}
