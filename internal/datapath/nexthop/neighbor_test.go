package nexthop

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

var (
	serverV4  = netip.MustParseAddr("192.0.2.2")
	serverV6  = netip.MustParseAddr("2001:db8::2")
	remoteV4  = netip.MustParseAddr("198.51.100.9") // by way of serverV4
	remoteV4b = netip.MustParseAddr("198.51.100.10")
	remoteV6  = netip.MustParseAddr("2001:db8:9::9") // by way of serverV6
)

// nudValid are the states in which an entry has an address (NUD_VALID of net/neighbour.h).
const nudValid = unix.NUD_PERMANENT | unix.NUD_NOARP | unix.NUD_REACHABLE | unix.NUD_PROBE | unix.NUD_STALE | unix.NUD_DELAY

// segment makes a director's namespace and a server's, with one link between them, and routes over
// the server.
func segment(t *testing.T) (in func(func())) {
	t.Helper()

	links.Enter(t)
	in = links.Other(t)
	links.AddVethTo(t, "v0", "v1", in)
	links.AddAddress(t, "v0", "192.0.2.1/24")
	links.AddAddress(t, "v0", "2001:db8::1/64")

	in(func() {
		links.AddAddress(t, "v1", "192.0.2.2/24")
		links.AddAddress(t, "v1", "2001:db8::2/64")
	})

	links.AddRoute(t, "198.51.100.0/24", "192.0.2.2")
	links.AddRoute(t, "2001:db8:9::/64", "2001:db8::2")
	return in
}

func hopTo(t *testing.T, addr netip.Addr) nextHop {
	t.Helper()
	hop, err := freshRoutes(t).nextHopTo(addr)
	if err != nil || hop == nil {
		t.Fatalf("next hop to %s: %v, %v", addr, hop, err)
	}
	return *hop
}

func entryOf(t *testing.T, addr netip.Addr) *neighbor {
	t.Helper()
	entry, err := freshRoutes(t).readNeighbor(hopTo(t, addr))
	must.NoError(t, err)
	return entry
}

func TestNextHop(t *testing.T) {
	segment(t)
	index := links.Device(t, "v0").Attrs().Index
	for addr, want := range map[netip.Addr]netip.Addr{
		serverV4: serverV4, serverV6: serverV6, remoteV4: serverV4, remoteV6: serverV6,
	} {
		if got := hopTo(t, addr); got != (nextHop{want, index}) {
			t.Errorf("next hop to %s: %v, want %s on %d", addr, got, want, index)
		}
	}

	if hop, err := freshRoutes(t).nextHopTo(netip.MustParseAddr("192.0.2.1")); hop != nil || err != nil {
		t.Errorf("next hop to this host: %v, %v", hop, err)
	}
	if hop, err := freshRoutes(t).nextHopTo(netip.MustParseAddr("203.0.113.1")); err == nil {
		t.Errorf("next hop without a route: %v", hop)
	}
}

// With no traffic and no process the kernel resolves the next hop.
func TestKeepNeighborResolves(t *testing.T) {
	segment(t)

	// Before that the kernel sends no neighbour solicitations.
	must.Eventually(t, "a link-local address", func() bool { return links.HasLinkLocal(t, "v0") })

	for _, server := range []netip.Addr{serverV4, serverV6} {
		must.NoError(t, freshRoutes(t).keepNeighbor(server))
		must.Within(t, 4*time.Second, server.String()+" is reachable", func() bool {
			entry := entryOf(t, server)
			return entry != nil && entry.state&unix.NUD_REACHABLE != 0
		})

		must.NoError(t, freshRoutes(t).keepNeighbor(server)) // again
		entry := entryOf(t, server)
		if !entry.managed() || !entry.exemptFromGC() || entry.state&unix.NUD_REACHABLE == 0 {
			t.Errorf("%s after the second time: %+v", server, entry)
		}

		must.NoError(t, freshRoutes(t).forgetNeighbor(server, nil))
		if entry := entryOf(t, server); entry == nil || entry.managed() || entry.exemptFromGC() || entry.state&nudValid == 0 {
			t.Errorf("%s forgotten: %+v, want it known, and no longer managed", server, entry)
		}

		must.NoError(t, freshRoutes(t).keepNeighbor(server)) // of a known entry
		if entry := entryOf(t, server); !entry.managed() || entry.state&nudValid == 0 {
			t.Errorf("%s kept again: %+v", server, entry)
		}
	}
}

// The kernel keeps probing an absent server until it appears.
func TestKeepNeighborWaitsForServer(t *testing.T) {
	in := segment(t)
	in(func() { must.NoError(t, netlink.LinkSetDown(links.Device(t, "v1"))) })
	in(func() { must.NoError(t, netlink.LinkSetUp(links.Device(t, "v1"))) }) // v0 has lost the carrier for a moment

	late := netip.MustParseAddr("192.0.2.77")
	must.NoError(t, freshRoutes(t).keepNeighbor(late))
	in(func() { links.AddAddress(t, "v1", "192.0.2.77/24") })

	must.Eventually(t, "the late server is reachable", func() bool {
		entry := entryOf(t, late)
		return entry != nil && entry.state&unix.NUD_REACHABLE != 0
	})
}

func TestPermanentNeighborIsLeftAlone(t *testing.T) {
	segment(t)
	mac := net.HardwareAddr{2, 0, 0, 0, 0, 1}
	must.NoError(t, netlink.NeighAdd(&netlink.Neigh{
		LinkIndex: links.Device(t, "v0").Attrs().Index, IP: serverV4.AsSlice(), HardwareAddr: mac, State: netlink.NUD_PERMANENT,
	}))
	must.NoError(t, freshRoutes(t).keepNeighbor(serverV4))
	must.NoError(t, freshRoutes(t).forgetNeighbor(serverV4, nil))

	entry := entryOf(t, serverV4)
	if entry == nil || entry.state != unix.NUD_PERMANENT || entry.managed() || entry.protocol != 0 {
		t.Errorf("entry %+v, want a permanent one, untouched", entry)
	}
}

// An entry that another program manages stays managed.
func TestForgetOnlyOurs(t *testing.T) {
	segment(t)
	must.NoError(t, netlink.NeighAdd(&netlink.Neigh{
		LinkIndex: links.Device(t, "v0").Attrs().Index, IP: serverV4.AsSlice(), State: netlink.NUD_NONE,
		Flags: netlink.NTF_USE, FlagsExt: netlink.NTF_EXT_MANAGED,
	}))

	must.NoError(t, freshRoutes(t).keepNeighbor(serverV4))
	must.NoError(t, freshRoutes(t).forgetNeighbor(serverV4, nil))
	if entry := entryOf(t, serverV4); entry == nil || !entry.managed() {
		t.Errorf("entry %+v, want it managed", entry)
	}

	must.NoError(t, freshRoutes(t).forgetNeighbor(serverV6, nil)) // has none
}

func TestSharedGateway(t *testing.T) {
	segment(t)
	must.NoError(t, freshRoutes(t).keepNeighbor(remoteV4))
	must.NoError(t, freshRoutes(t).keepNeighbor(remoteV4b))
	must.NoError(t, freshRoutes(t).forgetNeighbor(remoteV4, freshRoutes(t).nextHops(remoteV6, remoteV4b)))
	if entry := entryOf(t, serverV4); entry == nil || !entry.managed() {
		t.Errorf("the gateway %+v, want it managed for the other server", entry)
	}

	must.NoError(t, freshRoutes(t).forgetNeighbor(remoteV4b, freshRoutes(t).nextHops(remoteV6)))
	if entry := entryOf(t, serverV4); entry == nil || entry.managed() {
		t.Errorf("the gateway %+v, want it no longer managed", entry)
	}
}

func TestParseNeighborRefusesShort(t *testing.T) {
	if entry, err := parseNeighbor(make([]byte, 11)); err == nil {
		t.Errorf("parsed %+v", entry)
	}
}

func TestLocalAddresses(t *testing.T) {
	segment(t)
	links.AddAddress(t, "lo", "203.0.113.80/32")

	for _, want := range []string{"127.0.0.1", "::1", "192.0.2.1", "2001:db8::1", "203.0.113.80"} {
		addr := netip.MustParseAddr(want)
		// An IPv6 address is in the kernel's local routes a moment after it was added.
		must.Eventually(t, want+" is not owned by the host", func() bool { return freshRoutes(t).isLocal(addr) })
	}

	for _, addr := range []netip.Addr{serverV4, serverV6, remoteV4, netip.MustParseAddr("203.0.113.81")} {
		if freshRoutes(t).isLocal(addr) {
			t.Errorf("%s is taken for one of ours", addr)
		}
	}
}

// freshRoutes returns an empty route cache.
func freshRoutes(t *testing.T) *routes {
	t.Helper()
	r := &routes{}
	t.Cleanup(r.close)
	return r
}
