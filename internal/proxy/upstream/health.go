package upstream

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// fullShare is the share of a server with weight 1 that is not in slow start.
const fullShare = 1000

// runChecks passes the checks of all servers to the runner. The caller holds s.mu.
func (s *Set) runChecks() {
	if s.runner == nil {
		return
	}

	var checks []checker.Check
	for _, p := range s.pools {
		for _, server := range p.servers {
			checks = append(checks, server.checks...)
		}
	}

	s.runner.Set(checks, s.states)
}

// queueReport receives the result of a check.
func (s *Set) queueReport(r checker.Report) {
	s.pendingMu.Lock()
	s.pendingReports = append(s.pendingReports, r)
	s.pendingMu.Unlock()

	select {
	case s.wakeApplier <- struct{}{}:
	default:
	}
}

// applyReports applies the results of checks until ctx ends. Results that arrive while a pool is evaluated are applied
// together, or the first checks of a large pool would take quadratic time.
func (s *Set) applyReports(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.wakeApplier:
			s.applyQueued()
		}
	}
}

func (s *Set) applyQueued() {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.pendingMu.Lock()
	reports := s.pendingReports
	s.pendingReports = nil
	s.pendingMu.Unlock()

	changed := map[*Pool]bool{}
	for _, r := range reports {
		for _, p := range s.users[r.Key] { // none if a reload has removed the check
			s.states[r.Key] = r.State
			changed[p] = true
		}
	}

	for p := range changed {
		s.evaluatePool(p, p.servers, p.sorry)
	}
}

// evaluate recomputes all pools. The caller holds s.mu.
func (s *Set) evaluate() {
	s.ramping = false
	for _, p := range s.pools {
		s.evaluatePool(p, p.servers, p.sorry)
	}
}

// evaluatePool computes the health and weight of the given servers, and makes them the pool's in one step.
// The caller holds s.mu.
func (s *Set) evaluatePool(p *Pool, servers []*Server, sorry *Server) {
	now := time.Now()

	// Gather each server's checks, override and slow start. A ramp is the part of its weight that a server has
	// reached, in thousandths. It is 0 outside a slow start, where the whole weight counts.
	was := pool.State{Quorum: p.quorum, Sorry: p.sorryServes, Servers: make([]pool.ServerState, len(servers))}
	verdicts := make([]pool.Verdict, len(servers))
	ramps := make([]int, len(servers))
	for i, server := range servers {
		o := s.override(server)
		verdicts[i] = pool.Verdict{
			Alive:    true,
			Leaving:  server.settings.Leaving,
			Override: pool.Override{Disabled: o.Disabled, Weight: o.Weight},
		}

		for j, key := range server.keys {
			verdicts[i].AddCheck(&server.checks[j], s.states[key])
		}

		was.Servers[i] = server.state
		ramps[i], server.rampStart = pool.Ramp(now, server.rampStart, server.settings.SlowStart, server.state, verdicts[i].Alive)
		s.ramping = s.ramping || ramps[i] > 0
	}

	// pool.Next only tests whether there is a sorry server, so an empty value stands in for the server.
	p.virtual.Sorry = nil
	if sorry != nil {
		p.virtual.Sorry = &config.RealServer{}
	}

	is, changes := pool.Next(&p.virtual, was, verdicts)
	if is.Quorum != p.quorum || p.since.IsZero() {
		p.since = now
	}
	p.quorum = is.Quorum
	p.sum = is.Sum

	// Publish the result. Requests pick their servers under p.mu, so only this step holds them up.
	p.mu.Lock()
	p.setServers(servers, sorry)
	p.sorryServes = is.Sorry
	for i, server := range servers {
		server.state = is.Servers[i]
		server.backup = server.settings.Backup
		server.takesCookies = server.state.Alive && !server.settings.Leaving && !Out(s.override(server))
		server.share = int64(server.state.Weight) * int64(cmp.Or(ramps[i], fullShare))
		if !server.state.Alive || server.share == 0 {
			server.share = 0
			server.credit = 0
		}

		server.followChecks()
		server.rise(now)
		s.ramping = s.ramping || server.rising
	}

	p.recall()
	p.dispatch(true)
	p.mu.Unlock()

	for _, c := range changes {
		s.emitChange(p, c)
	}
}

// setServers replaces the pool's servers. The caller holds Set.mu and p.mu.
func (p *Pool) setServers(servers []*Server, sorry *Server) {
	all := servers
	if sorry != nil {
		all = append(slices.Clip(servers), sorry)
	}

	for _, s := range all {
		s.maxConn = s.settings.MaxConn
	}

	if !slices.Equal(all, p.all) {
		stays := make(map[*Server]bool, len(all))
		for _, s := range all {
			stays[s] = true
		}

		for _, s := range p.all {
			if !stays[s] {
				close(s.gone)
			}
		}
	}

	p.servers = servers
	p.sorry = sorry
	p.all = all
}

// downReason returns why the first of a server's failing checks fails.
func downReason(server *Server, states map[checker.Key]checker.State) string {
	for i, key := range server.keys {
		if state := states[key]; !state.Up {
			return string(server.checks[i].Kind) + ": " + cmp.Or(state.Last.Reason, "no result yet")
		}
	}
	return ""
}
