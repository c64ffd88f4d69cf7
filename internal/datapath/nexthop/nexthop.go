// Package nexthop looks up the kernel's routes to real servers, and has the kernel keep their next hops resolved.
package nexthop

import (
	"maps"
	"net/netip"
	"slices"
)

// A Resolver answers for the calling thread's network namespace. It caches its route lookups until ServersChanged or
// Close. The zero value is ready to use.
type Resolver struct{ routes routes }

// Prefetch prefetches the routes to many servers, which is faster than one lookup at a time.
func (r *Resolver) Prefetch(servers []netip.Addr) {
	_ = r.routes.fetch(servers) // a later lookup reports a missing route
}

// IsLocal reports whether a server runs on this host.
func (r *Resolver) IsLocal(server netip.Addr) bool { return r.routes.isLocal(server) }

// Source returns the kernel's preferred source address for reaching a server, which tunnels use as their
// outer source. It returns the zero Addr if there is no route or no address.
func (r *Resolver) Source(server netip.Addr) netip.Addr { return r.routes.sourceTo(server) }

// ServersChanged makes the kernel keep the next hops of added servers resolved, so that the first packet need not wait.
// It releases the next hops that no server needs any more. The BPF programs resolve servers that have no route yet.
func (r *Resolver) ServersChanged(added, gone map[netip.Addr]bool, remaining func() map[netip.Addr]bool) {
	defer r.Close() // what was looked up holds for one transaction

	for server := range added {
		_ = r.routes.keepNeighbor(server)
	}

	if len(gone) == 0 {
		return
	}

	needed := r.routes.nextHops(slices.Collect(maps.Keys(remaining()))...)
	for server := range gone {
		_ = r.routes.forgetNeighbor(server, needed)
	}
}

// Close closes the socket and empties the cache. The Resolver can be used again.
func (r *Resolver) Close() { r.routes.close() }

// Interfaces returns the sorted indexes of the interfaces that lead to the servers, by any next hop of their routes.
// A server without a route adds the index 0.
func Interfaces(servers []netip.Addr) ([]int, error) {
	var r routes
	defer r.close()

	if err := r.fetch(servers); err != nil {
		return nil, err
	}

	indexes, err := r.multipathDevices(servers)
	if err != nil {
		return nil, err
	}
	for _, server := range servers {
		indexes = append(indexes, r.to(server).device)
	}

	slices.Sort(indexes)
	return slices.Compact(indexes), nil
}
