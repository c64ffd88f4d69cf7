package pools

import (
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// isStandby reports whether a healthy database server is out of a pool only because of its
// replication role: it is a replica where the primary is required, or the primary while a replica
// takes the reads.
func (d *Director) isStandby(p *poolState, server int, states map[checker.Key]checker.State) bool {
	return d.failsOnlyBy(checker.Result.StandsBy, p, server, states)
}

// failsOnlyBy reports whether a server is out of its pool, and the last result of each failing check is harmless.
func (d *Director) failsOnlyBy(
	harmless func(checker.Result) bool, p *poolState, server int, states map[checker.Key]checker.State,
) bool {
	for _, key := range p.checks[server] {
		if state := d.checkState(key, states); !state.Up && !harmless(state.Last) {
			return false
		}
	}

	return !p.state.Servers[server].Alive && p.probeReason(server) == ""
}

// awaitsPrimary reports whether all servers of a writers' pool answer, but none has the role, as during a switchover.
func (d *Director) awaitsPrimary(p *poolState) bool {
	for server := range p.vs.RealServers {
		if !d.failsOnlyBy(checker.Result.ChangesRole, p, server, nil) {
			return false
		}
	}

	return roleOf(p.vs) == "writer"
}

// dateFailures corrects the Since of each server that has failed while it stood by: it left its
// pool earlier, but is down only since it was last seen healthy. A check that is already down
// reports no new failure, so this runs with each snapshot.
func (d *Director) dateFailures(virtuals []status.VirtualStatus) {
	seen := map[status.ServerID]time.Time{}
	for i := range virtuals {
		for k := range virtuals[i].Servers {
			rs := &virtuals[i].Servers[k]
			id := status.ServerID{VirtualServer: virtuals[i].Name, RealServer: rs.Name}
			if rs.Standby {
				seen[id] = d.options.Now()
			} else if at, stoodBy := d.lastStandby[id]; stoodBy && !rs.Alive {
				seen[id] = at
				rs.Since = later(rs.Since, at)
			}
		}
	}

	d.lastStandby = seen
}

// roleOf returns "writer" or "reader" for a virtual server that follows a database's replication, and otherwise "".
func roleOf(v *config.VirtualServer) string {
	for i := range v.RealServers {
		for j := range v.RealServers[i].Checks {
			if role := v.RealServers[i].Checks[j].Role(); role != nil {
				return either(role.Writer, "writer", "reader")
			}
		}
	}

	return ""
}
