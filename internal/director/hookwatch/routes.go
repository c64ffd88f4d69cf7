package hookwatch

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// dropMemory is how long a missing default route is reported after the last packet was dropped.
const dropMemory = 30 * time.Second

// A routeWatch notices that NAT replies are dropped because the host has lost its default route.
// The health checks still pass then. It reports only if the route is missing and packets are
// dropped too. Either alone is harmless: a site with only local clients has no default route, and a
// stray packet may have no route.
type routeWatch struct {
	hasDefault func(lvs.Family) (bool, error)

	counted  bool // drops has been read
	drops    uint64
	lastDrop time.Time
	missing  []string
}

// update returns the names, such as "IPv4", of the given address families that have no default
// route. It reports them only if the data path has recently dropped packets for lack of a route;
// drops is the running count of those packets. After an error, the last result stands.
func (w *routeWatch) update(now time.Time, drops uint64, families map[lvs.Family]bool) []string {
	dropping := w.counted && drops > w.drops
	w.counted = true
	w.drops = drops

	if dropping {
		w.lastDrop = now
	} else if len(w.missing) == 0 || now.Sub(w.lastDrop) > dropMemory {
		w.missing = nil
		return nil
	}

	var missing []string
	for _, family := range slices.Sorted(maps.Keys(families)) {
		found, err := w.hasDefault(family)
		if err != nil {
			return w.missing
		}
		if !found {
			missing = append(missing, fmt.Sprintf("IPv%d", family))
		}
	}

	w.missing = missing
	return missing
}

// hasDefaultRoute reports whether any routing table has a default route that forwards.
func hasDefaultRoute(family lvs.Family) (bool, error) {
	af := map[lvs.Family]int{lvs.IPv4: unix.AF_INET, lvs.IPv6: unix.AF_INET6}[family]
	filter := &netlink.Route{Table: unix.RT_TABLE_UNSPEC, Type: unix.RTN_UNICAST} // a nil Dst selects default routes
	routes, err := rtnl.Routes(af, filter, netlink.RT_FILTER_TABLE|netlink.RT_FILTER_TYPE|netlink.RT_FILTER_DST)
	return len(routes) > 0, err
}

// InterfaceTo returns the name of the interface that leads to another host, or "".
func InterfaceTo(a netip.Addr) string {
	routes, err := netlink.RouteGet(a.AsSlice())
	if err != nil || len(routes) == 0 || routes[0].Type != unix.RTN_UNICAST {
		return ""
	}

	link, err := netlink.LinkByIndex(routes[0].LinkIndex)
	if err != nil {
		return ""
	}

	return link.Attrs().Name
}
