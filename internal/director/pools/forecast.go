package pools

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// Foresee returns the state that each pool would reach on this host. It always reads the files
// of FILE_CHECK, and takes the state of a BFD session from bfd. With run, it also runs the other
// checks until each has a verdict, or ctx ends. It ignores overrides and the servers of registries.
func Foresee(
	ctx context.Context, c *config.Config, run bool, bfd func(session string) *status.NeighbourStatus,
) []status.PoolForecast {
	var states map[*checker.Check]checker.State
	if run {
		states = tryChecks(ctx, c)
	}

	stateOf := func(check *checker.Check) checker.State {
		switch {
		case check.File != nil:
			if n, written := c.InitialNumber(check.File.Path); written {
				return checker.NumberState(check, n)
			}
			return checker.FileState(check, time.Now())

		case check.BFD != nil:
			if s := bfd(check.BFD.Name); s != nil {
				return checker.State{
					HasRun: true,
					Up:     s.Reached,
					Last:   checker.Result{Reason: "its session is " + s.State},
				}
			}
		}

		return states[check]
	}

	all := make([]status.PoolForecast, len(c.VirtualServers))
	for i := range all {
		all[i] = foreseePool(&c.VirtualServers[i], stateOf)
	}

	return all
}

func foreseePool(vs *config.VirtualServer, stateOf func(*checker.Check) checker.State) status.PoolForecast {
	servers := make([]status.ServerForecast, len(vs.RealServers))
	verdicts := make([]pool.Verdict, len(vs.RealServers))
	for i := range servers {
		verdicts[i].Alive = true

		for j := range vs.RealServers[i].Checks {
			check := &vs.RealServers[i].Checks[j]
			state := stateOf(check)

			// A database's role shows only after several probes of all its servers.
			if !state.HasRun || state.Last.Final {
				servers[i].Untried = true
				continue
			}

			verdicts[i].AddCheck(check, state)
			if !state.Up {
				servers[i].Out = check.Keyword() + ": " + state.Last.Reason
			}
		}
	}

	initial := pool.State{Quorum: true, Servers: make([]pool.ServerState, len(servers))}
	next, _ := pool.Next(vs, initial, verdicts)
	for i, s := range next.Servers {
		if s.Alive && s.Weight == 0 && vs.RealServers[i].Destination.Weight > 0 {
			servers[i].Out = "its checks set its weight to 0"
		}
	}

	return status.PoolForecast{Quorum: next.Quorum, Servers: servers}
}

// The first probes are spread, so that a large pool does not get them all at once. Programs get
// much more room: too many at once would time out, and so would the running director's programs.
const (
	probeSpacing   = 500 * time.Microsecond
	programSpacing = 150 * time.Millisecond
	maxSpread      = 40 * time.Second
)

// spread sets the time within which each check first runs. It is never longer than the check's interval.
func spread(checks []checker.Check) {
	programs := map[checker.Key]bool{}
	for i := range checks {
		if checks[i].Misc != nil {
			programs[checks[i].Key()] = true
		}
	}

	for i := range checks {
		c := &checks[i]
		needed := time.Duration(len(checks)) * probeSpacing
		if c.Misc != nil {
			needed = time.Duration(len(programs)-1) * programSpacing
		}
		c.Warmup = min(needed, c.Delay, maxSpread)
	}
}

// tryChecks runs the checks until each has passed, or has failed with all its retries. It returns
// the states of the checks that have done so when ctx ends.
func tryChecks(ctx context.Context, c *config.Config) map[*checker.Check]checker.State {
	originals := runnableChecks(c)
	checks := make([]checker.Check, len(originals))
	for i, original := range originals {
		checks[i] = *original
	}
	spread(checks)

	// Each check starts as up, so that it is down only after all its retries have failed.
	known := map[checker.Key]checker.State{}
	waiting := map[checker.Key][]*checker.Check{}
	for i, original := range originals {
		key := checks[i].Key()
		known[key] = checker.State{Up: true, HasRun: true}
		waiting[key] = append(waiting[key], original)
	}

	runner := checker.New(func(checker.Report) {})
	defer runner.Close()

	runner.SetVIPs(c.CheckVIPs())
	runner.Set(checks, known)

	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()

	states := map[*checker.Check]checker.State{}
	for len(waiting) > 0 && ctx.Err() == nil {
		<-ticker.C

		for key, identical := range waiting {
			state, _ := runner.State(key)
			undecided := state.Up && !state.Last.OK
			if undecided {
				continue
			}

			for _, check := range identical {
				states[check] = state
			}
			delete(waiting, key)
		}
	}

	return states
}

// runnableChecks returns the checks that probe a server. It leaves out the pools that ha_suspend would pause, and the
// checks with check_via, which need the director's marks in the data path.
func runnableChecks(c *config.Config) (all []*checker.Check) {
	// If the addresses can't be listed, this host counts as having no VIP.
	local, _ := hostAddresses()

	for i := range c.VirtualServers {
		vs := &c.VirtualServers[i]
		if vs.HASuspend && !hasLocalVIP(vs, local) {
			continue
		}

		for j := range vs.RealServers {
			rs := &vs.RealServers[j]
			for k := range rs.Checks {
				check := &rs.Checks[k]
				needsMark := rs.ViaMark != 0 && check.Mark == rs.ViaMark
				if !needsMark && check.File == nil && check.BFD == nil {
					all = append(all, check)
				}
			}
		}
	}

	return all
}
