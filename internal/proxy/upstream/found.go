package upstream

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// Refresh puts what Options.Found returns into effect. The servers that stay keep their state and their checks.
func (s *Set) Refresh() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rebuild()
}

// foundBlocks returns a real_server block for each server that a pool's discover block has found.
// The caller holds s.mu.
func (s *Set) foundBlocks(p *Pool) []model.Server {
	d := p.Config().Discover
	if d == nil {
		return nil
	}

	if found, ok := s.options.Found()[p.name]; ok { // else a reload is about to replace the pool's settings
		p.found = found
	}

	checks := slices.Clone(d.Server.Checks)
	for i := range checks {
		checks[i].Warmup = min(checks[i].Warmup, d.Settings.Warmup())
	}

	blocks := make([]model.Server, len(p.found))
	for i, f := range p.found {
		blocks[i] = d.Server
		b := &blocks[i]
		b.Host = f.Addr.Addr().String()
		b.Port = f.Addr.Port()
		b.Checks = checks
		b.Found = true
		b.Leaving = f.Leaving

		if f.HasWeight {
			b.Weight = int(f.Weight)
		}
	}

	return blocks
}

// Health returns what the checks say, at this moment, of the servers of a pool.
func (s *Set) Health(name string) func(netip.AddrPort) pool.Health {
	s.mu.Lock()
	defer s.mu.Unlock()

	health := map[netip.AddrPort]pool.Health{}
	if p := s.current(name); p != nil && s.runner != nil {
		states := s.runner.States() // it has the results that changed nothing too
		for _, server := range p.servers {
			health[server.Addr] = pool.HealthOf(server.keys, states)
		}
	}

	return func(at netip.AddrPort) pool.Health { return health[at] }
}

// InUse returns the leaving servers of a pool that have a request or a WebSocket in progress.
func (s *Set) InUse(name string) map[netip.AddrPort]bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	used := map[netip.AddrPort]bool{}
	if p := s.current(name); p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()

		for _, server := range p.servers {
			if server.settings.Leaving && server.active > 0 {
				used[server.Addr] = true
			}
		}
	}

	return used
}
