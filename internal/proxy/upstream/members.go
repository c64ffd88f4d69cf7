package upstream

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// rebuild makes the pools' servers match the settings and the addresses of names. The caller holds s.mu.
func (s *Set) rebuild() {
	states := map[checker.Key]checker.State{}
	s.users = map[checker.Key][]*Pool{}

	members := make([][]*Server, len(s.pools))
	for i, p := range s.pools {
		members[i] = s.members(p, states)
	}

	s.states = states
	s.ramping = false

	for i, p := range s.pools {
		s.evaluatePool(p, members[i], s.sorry(p))
	}

	s.runChecks()
}

// members returns the servers that a pool should have, and adds the states of their checks to states.
func (s *Set) members(p *Pool, states map[checker.Key]checker.State) []*Server {
	settings := p.Config()
	p.virtual = config.VirtualServer{Quorum: settings.Quorum, Hysteresis: settings.Hysteresis}

	known := make(map[string]*Server, len(p.servers))
	for _, server := range p.servers {
		known[server.address] = server
	}

	var servers []*Server
	seen := map[string]bool{}
	all := slices.Concat(settings.Servers, s.foundBlocks(p))
	for i := range all {
		block := &all[i]
		for _, addr := range s.endpoints(block) {
			address := addressOf(block, addr)
			if seen[address] {
				continue // two names of one machine, or a found server that the file has
			}

			seen[address] = true

			server := known[address]
			if server == nil || server.Host != block.Host {
				server = s.newServer(p, block, addr)
				server.cookie = cookieOf(p.name, address)
			}

			server.settings = block
			s.setChecks(server, states)
			servers = append(servers, server)
			p.virtual.RealServers = append(p.virtual.RealServers, config.RealServer{Destination: lvs.Destination{Weight: int32(block.Weight)}})
		}
	}

	return servers
}

// endpoints returns the addresses that a block stands for. A Unix socket has one, which is not valid.
func (s *Set) endpoints(block *model.Server) (all []netip.AddrPort) {
	if block.Socket != "" {
		return []netip.AddrPort{{}}
	}

	for _, ip := range s.addresses(block.Host) {
		all = append(all, netip.AddrPortFrom(ip, block.Port))
	}

	return all
}

// setChecks points a server's checks at its address. A new check of a known server starts with that server's health, so
// that a reload neither revives a dead server nor drops a live one.
func (s *Set) setChecks(server *Server, states map[checker.Key]checker.State) {
	server.checks = slices.Clone(server.settings.Checks)
	server.keys = nil
	for i := range server.checks {
		c := &server.checks[i]
		if !c.Addr.Addr().IsValid() {
			port := c.Addr.Port()
			if port == 0 {
				port = server.Addr.Port()
			}
			c.Addr = netip.AddrPortFrom(server.Addr.Addr(), port)
		}

		key := c.Key()
		state, ok := s.states[key]
		if !ok {
			// A found server must pass its checks first, unless the proxy starts with it.
			startsDown := c.StartDown || server.settings.Found && s.started
			state.Up = server.state.Alive || !server.state.Known && !startsDown
		}

		states[key] = state
		server.keys = append(server.keys, key)
		s.users[key] = append(s.users[key], server.pool)
	}
}

// sorry returns a pool's sorry server, or nil. Of a name's addresses it takes the first.
func (s *Set) sorry(p *Pool) *Server {
	block := p.Config().Sorry
	if block == nil || len(s.endpoints(block)) == 0 {
		return nil
	}

	addr := s.endpoints(block)[0]
	server := p.sorry
	if server == nil || server.address != addressOf(block, addr) || server.Host != block.Host {
		server = s.newServer(p, block, addr)
	}

	server.settings = block
	return server
}

// blocks returns the real_server and sorry_server blocks of a pool.
func blocks(p *model.Pool) []model.Server {
	if p.Sorry == nil {
		return p.Servers
	}
	return append(slices.Clip(p.Servers), *p.Sorry)
}
