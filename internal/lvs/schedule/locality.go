package schedule

import (
	"net/netip"
	"slices"
	"time"
)

// LocalityExpiration is how long lblc and lblcr cache an unused destination address. It is also how
// long lblcr's set of servers for a destination must stay unchanged before it loses a server. These
// are ip_vs's defaults for lblc_expiration and lblcr_expiration, though ip_vs expires entries only
// every half hour.
const LocalityExpiration = 24 * time.Hour

// lightest picks a server as wlc does. lblc and lblcr use it for a new destination, or when the cached servers are too
// busy.
func lightest(servers []Server) (index int, ok bool) { return cheapest(servers, overhead, byWeight) }

// overburdened reports whether s has more active connections than its weight, while another usable server has fewer
// than half of its own weight.
func overburdened(s Server, servers []Server) bool {
	return int64(s.Active) > int64(s.Weight) && slices.ContainsFunc(servers, func(other Server) bool {
		return other.usable() && 2*int64(other.Active) < int64(other.Weight)
	})
}

// indexOf returns the index of the server with this address and port in servers, or -1.
func indexOf(servers []Server, addr netip.AddrPort) int {
	return slices.IndexFunc(servers, func(s Server) bool { return s.Addr == addr })
}

// localityBased implements lblc: connections to a destination address keep going to the same
// server, until that server has weight 0, reaches its upper threshold, or is much busier than
// another (see overburdened). It was designed for caches, where a firewall mark sends many
// addresses to one service. A service with one VIP has only one destination.
type localityBased struct{ cache map[netip.Addr]cached }

type cached struct {
	server netip.AddrPort
	used   time.Duration
}

func newLocalityBased() *localityBased {
	return &localityBased{cache: map[netip.Addr]cached{}}
}

// Pick returns the server that lblc has cached for the destination address. If there is none, or it
// is too busy or has weight 0, Pick chooses as wlc does and caches the choice. A server at its
// upper connection threshold counts as too busy; in Linux before 6.1.194 it does not.
func (l *localityBased) Pick(servers []Server, p Packet) (int, bool) {
	destination := p.Virtual.Addr()
	if c, known := l.cache[destination]; known && p.At-c.used <= LocalityExpiration {
		l.cache[destination] = cached{c.server, p.At}
		i := indexOf(servers, c.server)
		if i >= 0 && servers[i].usable() && !overburdened(servers[i], servers) {
			return i, true
		}
	}

	i, ok := lightest(servers)
	if ok {
		l.cache[destination] = cached{servers[i].Addr, p.At}
	}

	return i, ok
}

// Changed does nothing: lblc remembers the server of each destination address when the server list
// changes. So a server that is deleted and added again gets its destination addresses back.
func (l *localityBased) Changed(_, _ []Server) {}

// localityReplicated is lblcr: lblc with a set of servers for each destination. When the least loaded
// server of the set is too busy, another joins; after a day without a change the most loaded one leaves.
type localityReplicated struct{ sets map[netip.Addr]*serverSet }

type serverSet struct {
	servers       []netip.AddrPort // the newest first
	used, changed time.Duration
}

func newLocalityReplicated() *localityReplicated {
	return &localityReplicated{sets: map[netip.Addr]*serverSet{}}
}

// Pick implements lblcr, which keeps a set of servers for each destination address. It returns the
// set's least loaded server, or if that is too busy, adds the service's least loaded server and
// returns it. A set that is unchanged for LocalityExpiration loses its most loaded server. That
// happens after the choice, so Pick may return the removed server.
func (l *localityReplicated) Pick(servers []Server, p Packet) (int, bool) {
	destination := p.Virtual.Addr()
	set, known := l.sets[destination]
	if !known || p.At-set.used > LocalityExpiration {
		i, ok := lightest(servers)
		if ok {
			l.sets[destination] = &serverSet{[]netip.AddrPort{servers[i].Addr}, p.At, p.At}
		}
		return i, ok
	}

	set.used = p.At
	least := set.least(servers)

	if len(set.servers) > 1 && p.At-set.changed > LocalityExpiration {
		set.removeMost(slices.Concat(servers, p.Deleted), p.At)
	}
	if least >= 0 && !overburdened(servers[least], servers) {
		return least, true
	}

	i, ok := lightest(servers)
	if ok && !slices.Contains(set.servers, servers[i].Addr) {
		set.servers = slices.Insert(set.servers, 0, servers[i].Addr)
		set.changed = p.At
	}

	return i, ok
}

// Changed does nothing: each destination keeps its set of servers when the service's server list changes.
func (l *localityReplicated) Changed(_, _ []Server) {}

// members returns the servers that are in lblcr's set for one destination address, in the set's order.
func (s *serverSet) members(servers []Server) []Server {
	var all []Server
	for _, addr := range s.servers {
		if i := indexOf(servers, addr); i >= 0 {
			all = append(all, servers[i])
		}
	}

	return all
}

// least returns the least loaded server of lblcr's set for one destination address, as an index into servers, or -1. It
// skips servers that have weight 0 or are overloaded. Ties go to the first.
func (s *serverSet) least(servers []Server) int {
	members := s.members(servers)
	if i, ok := lightest(members); ok {
		return indexOf(servers, members[i].Addr)
	}
	return -1
}

// removeMost removes the most loaded server with a non-zero weight from lblcr's set of servers for
// one destination address. Servers that are overloaded, or were deleted from the service, count
// too. Ties go to the first.
func (s *serverSet) removeMost(servers []Server, now time.Duration) {
	var most Server
	for _, m := range s.members(servers) {
		if m.Weight > 0 && (most.Weight == 0 || overhead(m)*uint64(most.Weight) > overhead(most)*uint64(m.Weight)) {
			most = m
		}
	}

	if most.Weight > 0 {
		at := slices.Index(s.servers, most.Addr)
		s.servers = slices.Delete(s.servers, at, at+1)
		s.changed = now
	}
}
