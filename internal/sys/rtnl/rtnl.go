// Package rtnl lists the links, addresses and routes of the calling thread's network namespace, and
// watches for changes.
//
// The kernel marks a list as interrupted if something changed while it was read (NLM_F_DUMP_INTR,
// netlink(7)), and this package then reads it again. An error means that the list is unknown, not
// that it is empty: keep the last state, and try again.
package rtnl

import (
	"errors"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// attempts is how many times, at most, Retry tries a netlink dump. The pauses between the attempts
// add up to about 0.2 s.
const attempts = 20

// Links returns all links.
func Links() ([]netlink.Link, error) { return Retry(netlink.LinkList) }

// Addresses returns the addresses of a link, or of all links if that is nil.
func Addresses(link netlink.Link, family int) ([]netlink.Addr, error) {
	return Retry(func() ([]netlink.Addr, error) { return netlink.AddrList(link, family) })
}

// Routes returns the routes that match a filter. The RT_FILTER_* bits in mask select which of the filter's fields are
// compared. Without RT_FILTER_TABLE, only the main routing table is listed.
func Routes(family int, filter *netlink.Route, mask uint64) ([]netlink.Route, error) {
	return Retry(func() ([]netlink.Route, error) { return netlink.RouteListFiltered(family, filter, mask) })
}

// IsLocal reports whether the host accepts packets for an address: an interface has it, or a local route covers it.
func IsLocal(addr netip.Addr) bool {
	routes, err := netlink.RouteGet(addr.AsSlice())
	return err == nil && len(routes) > 0 && routes[0].Type == unix.RTN_LOCAL
}

// Retry runs the netlink dump in list, and repeats it a limited number of times while the kernel
// reports that a concurrent change has interrupted it.
func Retry[T any](list func() ([]T, error)) ([]T, error) {
	for attempt := 1; ; attempt++ {
		all, err := list()
		if !errors.Is(err, netlink.ErrDumpInterrupted) || attempt == attempts {
			return all, err
		}
		time.Sleep(time.Duration(attempt) * time.Millisecond)
	}
}
