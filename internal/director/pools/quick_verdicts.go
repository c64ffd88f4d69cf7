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

// markProbedDirty has the pools with a failed or removed server recomputed.
func (d *Director) markProbedDirty() {
	for _, p := range d.pools {
		p.dirty = p.dirty || len(p.removals) > 0 || slices.ContainsFunc(p.probes, hasFailed)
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
	var suspects []pool.Suspect
	removals := map[string]removal{}
	p.recovering = false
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
			continue
		case failure == checker.Refused:
			doubt = pool.Refuses
			r.reason = reason
		case failure == checker.Silent && !d.holding.Active(): // the guard suspects this director's own network
			doubt = pool.Silent
			r.reason = reason
		case failure != "" || !removed || d.passedSince(p, i, r.since):
			continue
		}

		p.recovering = p.recovering || doubt == pool.Recovering
		suspects = append(suspects, pool.Suspect{Server: i, Doubt: doubt})
		removals[p.vs.RealServers[i].Name] = r
	}

	since := func(s pool.Suspect) time.Time { return removals[p.vs.RealServers[s.Server].Name].since }
	slices.SortStableFunc(suspects, func(a, b pool.Suspect) int { return since(a).Compare(since(b)) })

	if len(suspects) > 0 {
		pool.TakeOut(p.vs, p.verdicts, suspects)
	}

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

// sorryDrainTime is how long a sorry server keeps its connections: as long as an idle one lasts by default.
const sorryDrainTime = 15 * time.Minute

// drainSorry lets a sorry server finish its connections if only quick_probe had called it in. was is the state before.
func (p *poolState) drainSorry(was pool.State, now time.Time) {
	if was.Probed && was.Sorry && !p.state.Sorry {
		p.sorryUntil = now.Add(sorryDrainTime)
	}
	p.state.SorryDrains = now.Before(p.sorryUntil)
}

// noteReturns dates each server's state from the end of its last removal, unless a check has
// changed later. The checks may never have seen the outage. removals are those that go on.
func (p *poolState) noteReturns(removals map[string]removal, now time.Time) {
	if len(p.removals)+len(p.returns) == 0 {
		return
	}

	returns := map[string]time.Time{}
	for i := range p.vs.RealServers {
		name := p.vs.RealServers[i].Name
		at := p.returns[name]
		if _, was := p.removals[name]; was {
			at = now
		}

		if _, is := removals[name]; !is && !at.IsZero() && p.verdicts[i].Alive {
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
		return runs && (!state.Last.OK || state.Last.At.Add(-state.Last.Took).Before(t))
	})
}

// probeReason returns why quick_probe keeps a server out, or "".
func (p *poolState) probeReason(server int) string {
	if r, removed := p.removals[p.vs.RealServers[server].Name]; removed {
		return "quick probe: " + r.reason
	}
	return ""
}
