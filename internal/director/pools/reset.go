package pools

import "github.com/drover-lvs/drover/internal/config/pool"

// resetClients terminates the connections to a database server that is no longer the writer, or to
// a reader that does not answer. Their clients would otherwise hang. A reader that merely lags may
// finish its queries.
func (d *Director) resetClients(p *poolState, change pool.Change) {
	if change.Kind != pool.ServerDown || d.options.Reset == nil {
		return
	}

	rs := &p.vs.RealServers[change.Server]
	for i, key := range p.checks[change.Server] {
		role := rs.Checks[i].Role()
		state := d.checkStates[key]
		if role == nil || state.Up {
			continue
		}

		readerAnswers := !role.Writer && state.Last.Final
		if readerAnswers {
			continue
		}

		for _, service := range p.vs.Services {
			d.options.Reset(service, p.address(rs, service))
		}
	}
}
