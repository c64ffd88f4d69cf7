package upstream

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A PoolStatus is the status of a pool. Its JSON is a stable interface.
type PoolStatus struct {
	Name       string              `json:"name"`
	Scheduler  string              `json:"scheduler"`
	Cookie     string              `json:"persistence_cookie,omitempty"`
	Quorum     bool                `json:"quorum"` // by checks and overrides
	Since      time.Time           `json:"since"`  // when Quorum last changed
	Sum        int                 `json:"weight_sum"`
	Needed     int                 `json:"quorum_needed"`
	Hysteresis int                 `json:"quorum_hysteresis,omitempty"`
	Queued     int                 `json:"queued"`             // requests that wait for a server
	LastFull   time.Time           `json:"last_full,omitzero"` // when a request last found no room
	Sorry      *status.SorryStatus `json:"sorry_server,omitempty"`
	Servers    []ServerStatus      `json:"real_servers"`
	// SorryRefuses is true if connections to the sorry server fail.
	SorryRefuses bool `json:"sorry_refuses,omitempty"`
}

// A ServerStatus is the status of one server of a pool. Alive is false if a check fails, the server
// refuses connections, or it is left out.
type ServerStatus struct {
	status.ServerStatus
	Host       string `json:"host"` // HOST:PORT as the configuration has it, or unix:PATH
	Backup     bool   `json:"backup,omitempty"`
	Discovered bool   `json:"-"` // the pool's discover block has added it
	Refusing   bool   `json:"refusing,omitempty"`
	SlowStart  bool   `json:"slow_start,omitempty"`
	Share      int64  `json:"share"`  // its weight in thousandths
	Active     int    `json:"active"` // requests in progress
	Requests   uint64 `json:"requests"`
	Failures   uint64 `json:"failures"`             // requests that it has not answered
	Unanswered int    `json:"unanswered,omitempty"` // requests in a row that it has accepted and not answered

	LeftOut   *LeftOut `json:"left_out,omitempty"`  // absent unless its failed requests keep it out
	Ejections uint64   `json:"ejections,omitempty"` // how often they have taken it out
}

// A LeftOut describes a server that gets only trial requests, because its requests fail.
type LeftOut struct {
	Failures  int       `json:"failures"`   // in a row
	NextTrial time.Time `json:"next_trial"` // the first request after this tries it again
}

// Serves reports whether the server takes new clients.
func (s *ServerStatus) Serves() bool { return s.Alive && s.Share > 0 }

// A NameStatus is a DNS name whose last lookup has failed.
type NameStatus struct {
	Name      string    `json:"name"`
	Error     string    `json:"error"`
	Since     time.Time `json:"since"`
	Addresses int       `json:"addresses"` // how many of an earlier lookup are still in use
}

// Status returns the status of all pools, and the names that can't be resolved.
func (s *Set) Status() ([]PoolStatus, []NameStatus) {
	s.mu.Lock()
	defer s.mu.Unlock()

	states := maps.Clone(s.states)
	if s.runner != nil { // it has the results that changed nothing too
		maps.Copy(states, s.runner.States())
	}

	shared := map[checker.Key]int{}
	for _, p := range s.pools {
		for _, server := range p.servers {
			for _, key := range server.keys {
				shared[key]++
			}
		}
	}

	pools := make([]PoolStatus, len(s.pools))
	for i, p := range s.pools {
		pools[i] = s.poolStatus(p, states, shared)
	}

	var names []NameStatus
	for _, host := range slices.Sorted(maps.Keys(s.names)) {
		if n := s.names[host]; n.err != nil {
			names = append(names, NameStatus{Name: host, Error: n.err.Error(), Since: n.since, Addresses: len(n.addrs)})
		}
	}

	return pools, names
}

// PoolStatus returns the status of one pool without the details of its checks, and whether the pool exists.
func (s *Set) PoolStatus(name string) (PoolStatus, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if p := s.current(name); p != nil {
		return s.poolStatus(p, s.states, nil), true
	}

	return PoolStatus{}, false
}

func (s *Set) poolStatus(p *Pool, states map[checker.Key]checker.State, shared map[checker.Key]int) PoolStatus {
	p.mu.Lock()
	defer p.mu.Unlock()

	ps := PoolStatus{
		Name:       p.name,
		Scheduler:  string(p.Config().Scheduler),
		Quorum:     p.quorum,
		Since:      p.since,
		Sum:        p.sum,
		Needed:     max(p.Config().Quorum, 1),
		Hysteresis: p.Config().Hysteresis,
		Cookie:     p.Config().Cookie,
		Queued:     p.queue.Len(),
		LastFull:   p.lastFull,
		Servers:    make([]ServerStatus, len(p.servers)),
	}

	serving := false
	for i, server := range p.servers {
		ps.Servers[i] = s.serverStatus(server, states, shared)
		serving = serving || ps.Servers[i].Serves()
	}

	if p.sorry != nil {
		ps.Sorry = &status.SorryStatus{Name: p.sorry.address, Serves: p.sorryServes || !serving}
		ps.SorryRefuses = !p.sorry.refusing.IsZero()
	}

	return ps
}

func (s *Set) serverStatus(server *Server, states map[checker.Key]checker.State, shared map[checker.Key]int) ServerStatus {
	ss := ServerStatus{
		Host:       server.settings.Address(),
		Backup:     server.backup,
		Discovered: server.settings.Found,
		Refusing:   !server.refusing.IsZero(),
		SlowStart:  !server.rampStart.IsZero() || server.rising,
		Ejections:  server.ejections,
		Share:      server.share,
		Active:     server.active,
		Requests:   server.requests,
		Failures:   server.failures,
		Unanswered: server.unanswered,
	}

	ss.ServerStatus = status.ServerStatus{
		Name:       server.address,
		Address:    server.Addr,
		Forwarding: "Proxy",
		Alive:      server.state.Alive,
		Configured: int32(server.settings.Weight),
		Weight:     int32((server.share + fullShare - 1) / fullShare),
		Checks:     make([]status.CheckStatus, len(server.keys)),
	}

	for i, key := range server.keys {
		ss.Checks[i] = status.NewCheckStatus(&server.checks[i], states[key], shared[key])
		if states[key].Since.After(ss.Since) {
			ss.Since = states[key].Since
		}
	}

	switch {
	case !ss.Alive:
		ss.Reason = cmp.Or(downReason(server, states), downReason(server, s.states))

	case ss.Refusing:
		ss.Alive = false
		ss.Weight = 0
		ss.Reason = refusingReason
		ss.Since = server.refusing

		if server.refusal != "" {
			ss.Reason += ": " + server.refusal
		}

	case server.isOut():
		ss.Alive = false
		ss.Weight = 0
		ss.Reason = server.failingReason()
		ss.Since = server.out
		ss.SlowStart = false
		ss.LeftOut = &LeftOut{Failures: server.streak, NextTrial: server.nextTrial()}
		if now := time.Now(); ss.LeftOut.NextTrial.Before(now) {
			ss.LeftOut.NextTrial = now
		}

	case server.back.After(ss.Since):
		ss.Since = server.back
	}

	if o := s.override(server); !o.Empty() {
		ss.Override = &o
	}

	return ss
}

// Untried reports whether the server has had neither a check nor a request, so that Alive is only assumed.
func (s *ServerStatus) Untried() bool {
	return s.Requests == 0 && !slices.ContainsFunc(s.Checks, func(c status.CheckStatus) bool { return c.HasRun })
}
