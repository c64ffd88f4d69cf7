package pools

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A removal records that quick_probe keeps a server out of its pool.
type removal struct {
	since  time.Time
	reason string
}

// markProbedDirty marks each pool that has a failed probe or a removed server.
func (d *Director) markProbedDirty() {
	for _, p := range d.pools {
		if len(p.removals) > 0 || slices.ContainsFunc(p.probes, hasFailed) {
			p.dirty = true
		}
	}
}

func hasFailed(probe *checker.QuickProbe) bool {
	if probe == nil {
		return false
	}

	failure, _ := probe.Failure()
	return failure != ""
}

// applyQuickProbes takes the servers whose probes fail out of the verdicts, as far as pool.TakeOut allows. A server
// that it has removed stays out until its probe and all its checks have passed.
func (d *Director) applyQuickProbes(p *poolState, now time.Time) {
	suspects, removals := d.findSuspects(p, now)
	p.recovering = slices.ContainsFunc(suspects, func(s pool.Suspect) bool { return s.Doubt == pool.Recovering })

	since := func(s pool.Suspect) time.Time { return removals[p.vs.RealServers[s.Server].Name].since }
	slices.SortStableFunc(suspects, func(a, b pool.Suspect) int { return since(a).Compare(since(b)) })

	if len(suspects) > 0 {
		pool.TakeOut(p.vs, p.verdicts, suspects)
	}

	// A suspect that TakeOut has left in the pool does not count as removed.
	for _, s := range suspects {
		if p.verdicts[s.Server].Alive {
			delete(removals, p.vs.RealServers[s.Server].Name)
		} else {
			p.since[s.Server] = since(s)
		}
	}

	p.noteReturns(removals, now)
	p.removals = removals
}

// findSuspects returns the servers that quick_probe would keep out of a pool, and a removal for each, by its name.
func (d *Director) findSuspects(p *poolState, now time.Time) ([]pool.Suspect, map[string]removal) {
	var suspects []pool.Suspect
	removals := map[string]removal{}

	for i, probe := range p.probes {
		if probe == nil {
			continue
		}

		r, removed := p.removals[p.vs.RealServers[i].Name]
		if !removed {
			r.since = now
		}

		failure, reason := probe.Failure()
		doubt := pool.Recovering
		switch {
		case !p.verdicts[i].Alive && !removed:
			// The health checks have already taken the server out.
			continue
		case failure == checker.Refused:
			doubt = pool.Refuses
			r.reason = reason
		case failure == checker.Silent && !d.guardState.Active():
			// Silence counts only while the guard does not suspect this director's own network.
			doubt = pool.Silent
			r.reason = reason
		case failure != "" || !removed || d.passedSince(p, i, r.since):
			continue
		}

		suspects = append(suspects, pool.Suspect{Server: i, Doubt: doubt})
		removals[p.vs.RealServers[i].Name] = r
	}

	return suspects, removals
}

// sorryDrainTime is how long a sorry server keeps its connections: as long as an idle connection lasts by default.
const sorryDrainTime = 15 * time.Minute

// drainSorry lets a sorry server finish its connections if it was serving only because of quick_probe.
func (p *poolState) drainSorry(previous pool.State, now time.Time) {
	if previous.Probed && previous.Sorry && !p.state.Sorry {
		p.sorryUntil = now.Add(sorryDrainTime)
	}
	p.state.SorryDrains = now.Before(p.sorryUntil)
}

// noteReturns dates each server's state from the end of its last removal, unless a check has
// changed later. The checks may never have seen the outage. The argument has the removals that continue.
func (p *poolState) noteReturns(removals map[string]removal, now time.Time) {
	if len(p.removals)+len(p.returns) == 0 {
		return
	}

	returns := map[string]time.Time{}
	for i := range p.vs.RealServers {
		name := p.vs.RealServers[i].Name
		at := p.returns[name]
		if _, wasRemoved := p.removals[name]; wasRemoved {
			at = now
		}

		_, stillRemoved := removals[name]
		if !stillRemoved && !at.IsZero() && p.verdicts[i].Alive {
			returns[name] = at
			p.since[i] = later(p.since[i], at)
		}
	}

	p.returns = returns
}

// passedSince reports whether each check of a server has begun and passed a probe after t. BFD has no probes.
func (d *Director) passedSince(p *poolState, server int, t time.Time) bool {
	return !slices.ContainsFunc(p.checks[server], func(key checker.Key) bool {
		state, runs := d.checks.State(key)
		began := state.Last.At.Add(-state.Last.Took)
		return runs && (!state.Last.OK || began.Before(t))
	})
}

// probeReason returns why quick_probe keeps a server out, or "".
func (p *poolState) probeReason(server int) string {
	if r, removed := p.removals[p.vs.RealServers[server].Name]; removed {
		return "quick probe: " + r.reason
	}
	return ""
}
