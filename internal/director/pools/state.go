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
	started   []bool      // each server that this process has reconciled before
	ramping   bool        // at least one server is in slow start
	checks    [][]checker.Key
	omegaDown int  // live servers that omega has reported as down
	dirty     bool // the verdicts may have changed, or the data path is out of date
	// suspended means that ha_suspend has paused the pool's checks: see updateSuspended.
	suspended bool
	desired   []lvs.ServiceState // what the data path should hold
	applied   []lvs.ServiceState // what it holds
	refused   []status.LeftOut   // what it rejected
	filePorts bool               // see hasFilePorts

	probes     []*checker.QuickProbe // of each server, or nil; empty without quick_probe
	removals   map[string]removal    // by the server's name
	returns    map[string]time.Time  // when each server's last removal ended
	recovering bool                  // a removed server waits for its checks
	sorryUntil time.Time             // see drainSorry

	withdrawn []destinationAddr // see findWithdrawn

	waits        bool      // new connections wait for a primary: see updateWait
	waitingSince time.Time // since when it has had no primary that takes them

	byLoad map[status.ServerID]status.LoadWeight // see SetLoadWeights
}

func newPoolState(vs *config.VirtualServer) *poolState {
	n := len(vs.RealServers)
	p := &poolState{
		vs:        vs,
		state:     pool.NewState(vs),
		dirty:     true,
		undecided: make([]bool, n),
		started:   make([]bool, n),
		verdicts:  make([]pool.Verdict, n),
		since:     make([]time.Time, n),
		rampStart: make([]time.Time, n),
		checks:    make([][]checker.Key, n),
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

// alive counts the real servers that are up.
func (p *poolState) alive() (n int) {
	for i := range p.state.Servers {
		if p.state.Servers[i].Alive {
			n++
		}
	}
	return n - p.omegaDown
}

// changesWithTime reports whether the pool has a timer of its own running: slow start, max_wait, a
// recovery after quick_probe, or the sorry server's drain.
func (p *poolState) changesWithTime() bool {
	return p.ramping || p.waits || p.recovering || p.state.SorryDrains
}

// updateVerdicts recomputes each real server's pool.Verdict (whether it is alive, and what changes its weight) from its
// checks, its override and slow start.
func (p *poolState) updateVerdicts(
	now time.Time, states map[checker.Key]checker.State, overrides map[status.ServerID]overrideEntry,
) {
	p.ramping = false
	for i := range p.verdicts {
		rs := &p.vs.RealServers[i]
		previous := p.state.Servers[i]
		o := overrides[p.id(i)]
		v := pool.Verdict{Alive: true, Override: pool.Override{Disabled: o.Disabled, Weight: o.Weight}}

		var since time.Time
		for j, key := range p.checks[i] {
			state := states[key]
			since = later(since, state.Since)
			v.AddCheck(&rs.Checks[j], state)
		}

		v.Ramp, p.rampStart[i] = pool.Ramp(now, p.rampStart[i], rs.SlowStart, previous, v.Alive)
		if v.Ramp > 0 {
			p.ramping = true
		}

		p.since[i] = since
		p.undecided[i] = !v.Alive && (p.undecided[i] || !previous.Known)
		p.verdicts[i] = v
	}
}
