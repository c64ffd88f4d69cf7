package datapath

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
)

// Table is the state of a loaded data path: services, servers and connections, in maps that the
// programs use at the same time. It keeps ip_vs's rules, and its methods return the errors of package
// lvs. One opened for a change holds the lock of the network namespace until Close.
type Table struct {
	*view
	unlock func() // nil when opened to read
	closed bool
	host   hostState

	tx      *transaction // between Begin and Commit
	growErr error        // why the maps could not grow; once set, commits fail

	// Allocators and indexes, which loadState builds from the maps at the first change. They stay valid while the lock
	// is held.
	chunks, slots, ids *allocator
	trash              trash
	created            uint32                                 // the last service's order of creation
	stored             map[directorServiceKey]directorService // the active services; keys have epoch 0
	vips               map[directorAddr]uint32                // the number of services on each VIP

	stop func(step string) // for tests: called between the steps of a commit

	// network manages the kernel's neighbour entries for real servers. Tests without a network use noNetwork.
	network hostNetwork
}

// hostNetwork is what a Table needs from the host's routes and neighbours.
type hostNetwork interface {
	// Prefetch prefetches what the other methods need for these servers.
	Prefetch(servers []netip.Addr)
	IsLocal(server netip.Addr) bool
	// Source returns the source address for packets to a server, or the zero Addr if it is unknown.
	Source(server netip.Addr) netip.Addr
	// ServersChanged is called with the servers that were added and deleted. remaining returns all current servers.
	ServersChanged(added, gone map[netip.Addr]bool, remaining func() map[netip.Addr]bool)
	Close()
}

// newTable returns a Table on the given maps, and memory-maps their arrays. Closing the Table closes the
// maps.
func newTable(maps *directorMaps) (*Table, error) {
	v, err := newView(maps)
	if err != nil {
		return nil, err
	}

	t := newTableOf(v, nil)
	t.network = noNetwork{}
	return t, nil
}

func newTableOf(v *view, unlock func()) *Table {
	return &Table{view: v, unlock: unlock, network: new(nexthop.Resolver)}
}

// Close closes the table and releases its lock. The data path keeps running. Uncommitted changes are discarded.
func (t *Table) Close() error {
	if t.unlock != nil {
		t.attachNeeded()
		t.unlock() // first: others wait
	}

	t.network.Close()
	if t.closed {
		return nil // a second close would take a shared view from its other readers
	}

	t.closed = true
	return t.view.close()
}

// Size is the number of buckets of the connection table.
func (t *Table) Size() (int, error) { return int(t.maps.Buckets.MaxEntries()), nil }

// noNetwork is a hostNetwork that ignores the host's routes and neighbours. It treats no real
// server's address as local.
type noNetwork struct{}

func (noNetwork) Prefetch([]netip.Addr) {}

func (noNetwork) Source(netip.Addr) netip.Addr { return netip.Addr{} }

func (noNetwork) IsLocal(netip.Addr) bool                                               { return false }
func (noNetwork) ServersChanged(_, _ map[netip.Addr]bool, _ func() map[netip.Addr]bool) {}
func (noNetwork) Close()                                                                {}
