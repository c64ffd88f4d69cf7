package datapath

import (
	"maps"
	"net/netip"
	"slices"
)

// kernelNetwork implements hostNetwork for the calling thread's network namespace. It caches route lookups for one
// transaction.
type kernelNetwork struct{ routes *routes }

func newKernelNetwork() *kernelNetwork { return &kernelNetwork{routes: &routes{}} }

// lookUp prefetches the routes to many servers, which is faster than one lookup at a time.
func (k *kernelNetwork) lookUp(servers []netip.Addr) {
	_ = k.routes.fetch(servers) // a later lookup reports a missing route
}

func (k *kernelNetwork) isLocal(server netip.Addr) bool { return k.routes.isLocal(server) }

// source returns the kernel's preferred source address for reaching a server, which tunnels use as their
// outer source. It returns the zero Addr if there is no route or no address.
func (k *kernelNetwork) source(server netip.Addr) netip.Addr { return k.routes.sourceTo(server) }

// serversChanged makes the kernel keep the next hops of added servers resolved, so that the first packet need not wait.
// It releases the next hops that no server needs any more. The BPF programs resolve servers that have no route yet.
func (k *kernelNetwork) serversChanged(added, gone map[netip.Addr]bool, remaining func() map[netip.Addr]bool) {
	defer k.close() // what was looked up holds for one transaction
	for server := range added {
		_ = k.routes.keepNeighbor(server)
	}
	if len(gone) == 0 {
		return
	}
	needed := k.routes.nextHops(slices.Collect(maps.Keys(remaining()))...)
	for server := range gone {
		_ = k.routes.forgetNeighbor(server, needed)
	}
}

func (k *kernelNetwork) close() { k.routes.close() }

// addresses returns the addresses of the real servers of all services.
func (t *Table) addresses() map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	rows := t.servers()
	for i := range rows {
		if d := &rows[i]; d.Flags&destAvailable != 0 {
			all[d.address()] = true
		}
	}
	return all
}

// address returns the server's IP address in its own family, which may differ from the service's.
func (d *directorDest) address() netip.Addr { return netip.AddrFrom16(d.Addr.Byte).Unmap() }
