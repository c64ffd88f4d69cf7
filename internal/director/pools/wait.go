package pools

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// maxWait returns how long new connections to a virtual server wait for a database's primary. It is
// 0 unless the virtual server has writer checks.
func maxWait(v *config.VirtualServer) (longest time.Duration) {
	for i := range v.RealServers {
		for j := range v.RealServers[i].Checks {
			if role := v.RealServers[i].Checks[j].Role(); role != nil {
				longest = max(longest, role.Wait())
			}
		}
	}

	return longest
}

// updateWait decides whether new connections to a pool wait. They do while it has no primary that takes them, for up to
// max_wait.
func (p *poolState) updateWait(now time.Time) {
	limit := maxWait(p.vs)
	takesConnections := func(v pool.Verdict) bool { return v.Alive && !v.Holds }
	if limit == 0 || slices.ContainsFunc(p.verdicts, takesConnections) {
		p.waits = false
		p.waitingSince = time.Time{}
		return
	}

	if p.waitingSince.IsZero() {
		p.waitingSince = now
	}

	p.waits = now.Sub(p.waitingSince) < limit
}

// services returns the services that the data path should hold for a pool, without the services of its checks.
func (p *poolState) services() []lvs.ServiceState {
	services := pool.Services(p.vs, p.weighted(), p.verdicts)
	p.dropMarkPorts(services)
	if p.waits {
		pool.Wait(p.vs, p.state, services)
	}

	return services
}

// appliedHolds returns the checks whose primary has requested a hold, once the data path has applied the hold.
func (d *Director) appliedHolds(p *poolState) []checker.Key {
	if !p.waits || d.dataPathErr != nil || len(p.refused) > 0 {
		return nil
	}

	return slices.DeleteFunc(slices.Concat(p.checks...), func(key checker.Key) bool {
		return !d.checkStates[key].Last.Holds
	})
}
