package failover

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// A DataPath holds the operations that virtual routers need from the data path.
type DataPath struct {
	// Balance sets which VIPs this host balances, and rescans the VMACs, in one update. If changed
	// is false, it writes only if the data path disagrees with vips, and returns the VIPs that were
	// mismatched. Balance is nil if there is no data path.
	Balance func(vips []VIP, changed bool) (mismatched []netip.Addr, err error)
	// Renew extends the leases of VIPs. It is nil if leases are not used.
	Renew func(vips []netip.Addr, lasts time.Duration) error
	// Await makes the data path briefly drop packets of unknown connections instead of resetting them, since a peer may
	// be about to sync the connections. It is called before this host announces addresses, and must not block.
	Await func()
}

// Sync is what virtual routers need from connection sync.
type Sync interface {
	HasPeers() bool
	Behind(listening time.Duration) bool // see vrrp.Options.Behind
	Changed(vrrp.Change)
}

// Neighbours is what virtual routers need from the bfd part, for track_bfd: a callback whenever a
// BFD session reaches or loses its neighbour.
type Neighbours interface {
	Follow(func(session string, reached bool, why string))
}

// Pools is what virtual routers need from the pools part: a callback after it has restored a data
// path that had disappeared. The new data path knows no VIPs, so their states must be written
// again.
type Pools interface{ AfterRepair(func()) }
