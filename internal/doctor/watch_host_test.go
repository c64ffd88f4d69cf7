package doctor

import (
	"net/netip"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestHostCache(t *testing.T) {
	links.Enter(t)
	links.AddVeth(t, "a", "b")
	c := &hostCache{}
	far := netip.MustParseAddr("198.51.100.7")
	defer func() { c.watcher.Close() }()

	await := func(what string, done func(*Host) bool) {
		t.Helper()

		must.Eventually(t, what, func() bool {
			c.readAt = time.Now() // only a notice may end the wait
			h, err := c.read()
			h.readRoutes([]netip.Addr{far})
			return err == nil && done(&h)
		})
	}

	own := netip.MustParseAddr("192.0.2.1")
	await("the links", func(h *Host) bool { return h.links["a"].arp })
	links.AddAddress(t, "a", "192.0.2.1/24")
	await("a new address", func(h *Host) bool { return h.Holds(own) })
	links.AddRoute(t, "198.51.100.0/24", "192.0.2.2")
	await("a new route", func(h *Host) bool { return h.routes[far].device == "a" })

	await("the same host twice", func(*Host) bool {
		before := c.host.Load()
		h, _ := c.read()
		return c.host.Load() == before && h.found[far].device == "a"
	})

	a := links.Device(t, "a")
	for change, want := range map[rtnl.Change]bool{
		{Kind: rtnl.Address, Link: a.Attrs().Index, Addr: own}:                true,
		{Kind: rtnl.Address, Link: a.Attrs().Index, Addr: own, Deleted: true}: false,
		{Kind: rtnl.Address, Link: 1, Addr: own}:                              false,
	} {
		if c.isRenewal(change) != want {
			t.Errorf("%+v: isRenewal returns %t", change, !want)
		}
	}

	must.NoError(t, netlink.AddrDel(a, must.Get(netlink.ParseAddr("192.0.2.1/24"))))
	await("a deleted address", func(h *Host) bool { return !h.Holds(own) && h.routes[far].device == "" })
}

// TestKeptSession: an answer that came after one round of probes does not count in the next.
func TestKeptSession(t *testing.T) {
	links.Enter(t)
	far := links.Other(t)
	links.AddVethTo(t, "a", "b", far)
	far(func() { links.AddAddress(t, "b", "192.0.2.100/24") })

	a := links.Device(t, "a").Attrs()
	q := probe.Query{Link: probe.Link{Index: a.Index, MAC: probe.MAC(a.HardwareAddr)}, Sender: netip.MustParseAddr("192.0.2.1"), Target: netip.MustParseAddr("192.0.2.100")}
	var kept, late sessionCache
	defer kept.close()
	defer late.close()

	owners := func(c *sessionCache) int {
		n := must.Get(c.open(true))
		defer n.Close()
		return len(n.Resolve(t.Context(), []probe.Query{q})[q])
	}

	must.Eventually(t, "two answers", func() bool { return owners(&kept) == 1 && owners(&late) == 1 }) // both sockets get the second
	session := kept.arp
	far(func() { must.NoError(t, netlink.LinkSetARPOff(links.Device(t, "b"))) })
	q.Ours = true
	if n := owners(&kept); n != 0 || kept.arp != session {
		t.Errorf("a silent address has %d owners; the session is the same: %t", n, kept.arp == session)
	}

	kept.close()
	if kept.arp.Close() == nil {
		t.Error("the session is still open")
	}
}
