package rtnl_test

import (
	"fmt"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func watch(t *testing.T, kinds rtnl.Kind, ignore func(rtnl.Change) bool) *rtnl.Watcher {
	t.Helper()
	w, err := rtnl.Watch(kinds, ignore)
	must.NoError(t, err)
	t.Cleanup(w.Close)
	return w
}

// await returns all kinds that changed until want did.
func await(t *testing.T, w *rtnl.Watcher, want rtnl.Kind) (got rtnl.Kind) {
	t.Helper()

	for got&want != want {
		select {
		case <-w.Changed():
			got |= w.Take()
		case <-time.After(30 * time.Second):
			t.Fatalf("got changes %07b, want %07b", got, want)
		}
	}

	return got
}

func TestWatch(t *testing.T) {
	links.Enter(t)
	links.AddVeth(t, "a", "b")
	a := links.Device(t, "a")
	rule := netlink.NewRule()
	rule.Table = 7

	neighbour := &netlink.Neigh{
		LinkIndex: a.Attrs().Index, IP: net.ParseIP("192.0.2.9"), HardwareAddr: net.HardwareAddr{2, 0, 0, 0, 0, 9}, State: netlink.NUD_PERMANENT,
	}
	clsact := &netlink.Clsact{QdiscAttrs: netlink.QdiscAttrs{LinkIndex: a.Attrs().Index, Parent: netlink.HANDLE_CLSACT, Handle: 0xffff0000}}

	on := func(kind rtnl.Kind, addr string) rtnl.Change {
		ip, _ := netip.ParseAddr(addr)
		return rtnl.Change{Kind: kind, Link: a.Attrs().Index, Addr: ip}
	}

	for _, step := range []struct {
		want rtnl.Change
		do   func()
	}{
		{on(rtnl.Link, ""), func() { must.NoError(t, netlink.LinkSetMTU(a, 1400)) }},
		{on(rtnl.Address, "192.0.2.1"), func() { links.AddAddress(t, "a", "192.0.2.1/24") }},
		{on(rtnl.Address, "2001:db8::1"), func() { links.AddAddress(t, "a", "2001:db8::1/64") }},
		{rtnl.Change{Kind: rtnl.Route}, func() { links.AddRoute(t, "198.51.100.0/24", "192.0.2.2") }},
		{rtnl.Change{Kind: rtnl.Rule}, func() { must.NoError(t, netlink.RuleAdd(rule)) }},
		{rtnl.Change{Kind: rtnl.Rule, Deleted: true}, func() { must.NoError(t, netlink.RuleDel(rule)) }},
		{on(rtnl.Neighbour, "192.0.2.9"), func() { must.NoError(t, netlink.NeighAdd(neighbour)) }},
		{rtnl.Change{Kind: rtnl.Setting}, func() { must.NoError(t, sysctl.Set("net/ipv6/conf/a/forwarding", "1")) }},
		{on(rtnl.Filter, ""), func() { must.NoError(t, netlink.QdiscAdd(clsact)) }},
	} {
		w := watch(t, step.want.Kind, func(c rtnl.Change) bool { return c != step.want })
		step.do()
		await(t, w, step.want.Kind)
	}
}

func TestWatchIgnores(t *testing.T) {
	links.Enter(t)
	w := watch(t, rtnl.Address|rtnl.Route, func(c rtnl.Change) bool { return c.Kind == rtnl.Address })
	links.AddAddress(t, "lo", "192.0.2.1/24") // its notice comes before that of its routes
	if got := await(t, w, rtnl.Route); got != rtnl.Route {
		t.Errorf("got changes %07b, want only Route", got)
	}
}

// TestWatchOverflow: the only rule is added while the socket's queue is full, so the kernel drops its notice.
func TestWatchOverflow(t *testing.T) {
	links.Enter(t)
	stalled := make(chan struct{})
	resume := sync.OnceFunc(func() { close(stalled) })
	defer resume()

	w := watch(t, rtnl.Link|rtnl.Rule, func(rtnl.Change) bool {
		<-stalled
		return true
	})

	var size int
	text, err := sysctl.Get("net/core/rmem_default")
	if _, errScan := fmt.Sscan(text, &size); err != nil || errScan != nil {
		size = 1 << 22 // older kernels show it only in the first namespace
	}

	for n := range size / 1000 {
		must.NoError(t, netlink.LinkSetAlias(links.Device(t, "lo"), fmt.Sprint(n)))
	}

	rule := netlink.NewRule()
	rule.Table = 7
	must.NoError(t, netlink.RuleAdd(rule))
	resume()
	await(t, w, rtnl.Rule)
}
