// Package schedule picks the real server for a new connection, as the schedulers of Linux 6.1's ip_vs do.
//
// It holds slow, simple models of the schedulers, which the data path is tested against. It also holds what the data
// path needs when servers change: the hash tables, wrr's parameters, and how rr's pointer moves. The models are checked
// against recordings of a running kernel; see testdata. The exception is twos, which no kernel that we can record has,
// so its model follows the published algorithm.
package schedule

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A Server is one real server of a service as its scheduler sees it.
type Server struct {
	Addr       netip.AddrPort // names the server; no two of a list are the same
	Weight     int32          // 0 and less take no new connections
	LastWeight int32          // see Reweigh; only mh uses it
	Active     uint32         // connections, ActiveConn of a listing
	Inactive   uint32         // connections, InActConn of a listing
	Overloaded bool           // at its upper threshold: takes no new connections
}

// Reweigh returns s with a new weight. LastWeight keeps the last non-zero weight, and is 0 for a server that never had
// one.
func (s Server) Reweigh(weight int32) Server {
	s.Weight = weight
	if weight != 0 {
		s.LastWeight = weight
	}
	return s
}

// usable reports whether the server takes new connections at all.
func (s Server) usable() bool { return s.Weight > 0 && !s.Overloaded }

// A Packet is what a scheduler looks at in the first packet of a connection.
type Packet struct {
	Client  netip.AddrPort // source
	Virtual netip.AddrPort // destination
	At      time.Duration  // its arrival time, on any clock; lblc and lblcr expire entries by it

	// Deleted has the servers that were deleted from the service, but that ip_vs still remembers in its "trash" list.
	// Only lblcr reads it, because its server sets may still contain such a server.
	Deleted []Server
}

// A Scheduler picks servers for one service. The lists that it is given are in the order in which ip_vs
// walks them, the newest server first. A Scheduler is used by one goroutine at a time.
type Scheduler interface {
	// Pick returns the index of the server for a new connection. ok is false if none can take it. The list must have
	// the addresses and weights of the last call of Changed; its counts and Overloaded may differ.
	Pick(servers []Server, p Packet) (index int, ok bool)

	// Changed notifies the scheduler that the server list has changed. As in ip_vs, call it once for each change: a
	// server added at the head, deleted, or edited (even to the same values). To start with an existing list, call
	// Changed(nil, servers).
	Changed(before, after []Server)
}

// makers lists the constructor of every ip_vs scheduler, in the order of Names.
var makers = []struct {
	name string
	make func(lvs.ServiceFlags) Scheduler
}{
	{"rr", func(lvs.ServiceFlags) Scheduler { return newRoundRobin() }},
	{"wrr", func(lvs.ServiceFlags) Scheduler { return newWeightedRoundRobin() }},
	{"lc", func(lvs.ServiceFlags) Scheduler { return leastConnection{} }},
	{"wlc", func(lvs.ServiceFlags) Scheduler { return weightedLeastConnection{} }},
	{"sed", func(lvs.ServiceFlags) Scheduler { return shortestExpectedDelay{} }},
	{"nq", func(lvs.ServiceFlags) Scheduler { return neverQueue{} }},
	{"sh", func(f lvs.ServiceFlags) Scheduler { return newSourceHash(f) }},
	{"dh", func(lvs.ServiceFlags) Scheduler { return newDestinationHash() }},
	{"mh", func(f lvs.ServiceFlags) Scheduler { return newMaglevHash(f) }},
	{"fo", func(lvs.ServiceFlags) Scheduler { return failover{} }},
	{"ovf", func(lvs.ServiceFlags) Scheduler { return overflow{} }},
	{"lblc", func(lvs.ServiceFlags) Scheduler { return newLocalityBased() }},
	{"lblcr", func(lvs.ServiceFlags) Scheduler { return newLocalityReplicated() }},
	{"twos", func(lvs.ServiceFlags) Scheduler { return newTwoChoices() }},
}

// New returns the named scheduler for a service without servers. Only sh and mh use the flags; the others ignore them,
// as in ip_vs. ok is false if ip_vs has no such scheduler.
func New(name string, flags lvs.ServiceFlags) (s Scheduler, ok bool) {
	for _, m := range makers {
		if m.name == name {
			return m.make(flags), true
		}
	}
	return nil, false
}

// Names lists the schedulers. The caller may change the list.
func Names() []string {
	names := make([]string, 0, len(makers))
	for _, m := range makers {
		names = append(names, m.name)
	}
	return names
}

// Known reports whether ip_vs has a scheduler of that name.
func Known(name string) bool { return slices.Contains(Names(), name) }
