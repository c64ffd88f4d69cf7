package site

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/load"
)

// serviceFor returns the service that takes connections to the address: the service for its port, or else the service
// for all ports. It returns "" if there is neither.
func serviceFor(services []rules.Service, address netip.AddrPort) string {
	for _, port := range []uint16{address.Port(), 0} {
		name := "tcp/" + netip.AddrPortFrom(address.Addr(), port).String()
		if slices.ContainsFunc(services, func(s rules.Service) bool { return s.Service == name }) {
			return name
		}
	}

	return ""
}

// pinnedBy returns what sends all connections of one client to the same one of a service's servers,
// or "" if nothing does.
func pinnedBy(service rules.Service) string {
	var serving int
	for _, s := range service.Servers {
		if s.Weight > 0 {
			serving++
		}
	}

	switch {
	case serving < 2:
		return ""
	case service.Persistence > 0:
		return "persistence"
	case (service.Scheduler == "sh" || service.Scheduler == "mh") && !service.HashPort:
		return "the scheduler " + service.Scheduler
	}

	return ""
}

// A counter adds up the connections that a service's servers get. It takes a reading each second, because a server that
// fails leaves the service with its counters.
type counter struct {
	last   map[string]uint64 // by server; nil before the first reading
	gained map[string]uint64
}

func (c *counter) read(service rules.Service) {
	first := c.last == nil
	if first {
		c.last = map[string]uint64{}
		c.gained = map[string]uint64{}
	}

	for _, s := range service.Servers {
		now := s.Total.Connections
		before := c.last[s.Server]
		switch {
		case first:
			before = now
		case now < before: // the counters were zeroed, or the server is back with new ones
			before = 0
		}

		c.gained[s.Server] += now - before
		c.last[s.Server] = now
	}
}

// shares returns each server's share, with a note if the director's count differs from the test's count.
func (c *counter) shares(opened uint64, names map[netip.Addr]string) (shares []load.Share, note string) {
	shares = []load.Share{}
	for _, server := range slices.Sorted(maps.Keys(c.gained)) {
		share := load.Share{Server: server, Count: c.gained[server]}
		if address, err := netip.ParseAddrPort(server); err == nil {
			share.Machine = names[address.Addr()]
		}
		shares = append(shares, share)
	}

	switch total := load.Apportion(shares); {
	case total == 0 && opened > 0:
		return []load.Share{}, "The director counted no connections, so the load did not go through it. Is it the MASTER?"
	case total > opened+opened/100:
		note = fmt.Sprintf("The director counted %d connections, and the test made %d: the shares include other clients, or failed attempts.", total, opened)
	case total < opened-opened/100:
		note = fmt.Sprintf("The director counted only %d of the test's %d connections, so the shares are inexact.", total, opened)
	}

	return shares, note
}
