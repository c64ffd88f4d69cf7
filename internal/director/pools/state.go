package pools

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

type destinationAddr = netip.AddrPort

// A checkRef locates a check by the indexes of its pool, its real server, and the check on that server.
type checkRef struct{ pool, server, check int }

// A poolState is a configured virtual server with its runtime state.
type poolState struct {
	vs        *config.VirtualServer
	state     pool.State
	verdicts  []pool.Verdict
	since     []time.Time // when each server's checks last changed state; zero if they never have
	rampStart []time.Time // when each server's slow start began; zero if it is not in slow start
	undecided []bool      // each server that started down, and has neither come up nor failed a check
	ramping   bool        // at least one server is in slow start
	checks    [][]checker.Key
	dirty     bool // the verdicts may have changed, or the data path is out of date
	// suspended means that ha_suspend has paused the pool's checks: see updateSuspended.
	suspended bool
	desired   []lvs.ServiceState // what the data path should hold
	applied   []lvs.ServiceState // what it holds
	refused   []status.LeftOut   // what it rejected
}

func newPoolState(vs *config.VirtualServer) *poolState {
	n := len(vs.RealServers)
	p := &poolState{
		vs: vs, state: pool.NewState(vs), dirty: true, undecided: make([]bool, n),
		verdicts: make([]pool.Verdict, n), since: make([]time.Time, n), rampStart: make([]time.Time, n), checks: make([][]checker.Key, n),
	}
	for i := range vs.RealServers {
		for j := range vs.RealServers[i].Checks {
			p.checks[i] = append(p.checks[i], vs.RealServers[i].Checks[j].Key())
		}
	}
	return p
}

// id returns the ID of the real server with the given index.
func (p *poolState) id(server int) status.ServerID {
	return status.ServerID{VirtualServer: p.vs.Name, RealServer: p.vs.RealServers[server].Name}
}

// updateVerdicts recomputes each real server's pool.Verdict (whether it is alive, and what changes its weight) from its
// checks, its override and slow start.
func (p *poolState) updateVerdicts(now time.Time, states map[checker.Key]checker.State, overrides map[status.ServerID]overrideEntry) {
	p.ramping = false
	for i := range p.verdicts {
		o := overrides[p.id(i)]
		v := pool.Verdict{Alive: true, Override: pool.Override{Disabled: o.Disabled, Weight: o.Weight}}
		var since time.Time
		for j, key := range p.checks[i] {
			state := states[key]
			if !state.Up {
				v.Alive = false
			}
			if state.Since.After(since) {
				since = state.Since
			}
			addWeight(&v, &p.vs.RealServers[i].Checks[j], state)
		}
		p.since[i] = since
		p.undecided[i] = !v.Alive && (p.undecided[i] || !p.state.Servers[i].Known)
		v.Ramp = p.ramp(i, now, v.Alive)
		p.verdicts[i] = v
	}
}

// addWeight applies the weight that a check reports to v, the combined check results of a real server. A MISC_CHECK with
// misc_dynamic replaces the configured weight. Any other check's weight is an offset to it.
func addWeight(v *pool.Verdict, c *checker.Check, state checker.State) {
	if !state.HasRun {
		return
	}
	switch {
	case c.Kind == checker.KindMisc && c.Misc.Dynamic:
		if state.Last.SetsWeight {
			weight := state.Weight
			v.Absolute = &weight
		}
	default:
		v.Delta += state.Weight
	}
}

// ramp advances a server's slow start, and returns the share of its weight that it gets now, in thousandths. 0 means the
// full weight.
func (p *poolState) ramp(server int, now time.Time, alive bool) int {
	over := p.vs.RealServers[server].SlowStart
	if over <= 0 || !alive {
		p.rampStart[server] = time.Time{}
		return 0
	}
	was := p.state.Servers[server]
	if was.Known && !was.Alive {
		p.rampStart[server] = now
	}
	if p.rampStart[server].IsZero() {
		return 0
	}
	part := int(now.Sub(p.rampStart[server]) * 1000 / over)
	if part >= 1000 {
		p.rampStart[server] = time.Time{}
		return 0
	}
	p.ramping = true
	return max(part, 1)
}
