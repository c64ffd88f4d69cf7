package datapath

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// wantReconciled reconciles, and compares the attached interfaces and what is still wrong.
func wantReconciled(t *testing.T, when, want string, also ...string) {
	t.Helper()

	h, err := Reconcile(also...)
	must.NoError(t, err)
	status, err := ReadStatus()
	must.NoError(t, err)

	var words []string
	for _, i := range status.Interfaces {
		words = append(words, i.Name+":"+string(i.Hook))
	}

	for _, name := range h.Missing {
		words = append(words, "missing:"+name)
	}

	for name := range h.Unhooked {
		words = append(words, fmt.Sprintf("unhooked:%s nat:%t", name, h.NoNAT))
	}

	if got := strings.Join(words, " "); got != want || status.Deleted != len(h.Missing) {
		t.Fatalf("%s: %q with %d deleted, want %q; problems: %q", when, got, status.Deleted, want, h.Problems())
	}
	if len(h.Unhooked) > 0 {
		return
	}

	again, err := Reconcile(also...)
	must.NoError(t, err)
	if !h.Holds() || len(status.Detached) > 0 || !status.HasPair || len(again.Attached) > 0 {
		t.Fatalf("%s: holds: %t, detached: %q, attached again: %v", when, h.Holds(), status.Detached, again.Attached)
	}
}

func removeHook(t *testing.T, f folder, kind hookKind, name string) {
	t.Helper()
	pin := f.Pin(kind.pin(links.Device(t, name).Attrs().Index))
	must.NoError(t, errors.Join(pins.DetachProgram(pin), pins.RemoveTCFilters(kind.filter(), nil)))
}

// TestReconcile takes one data path with named interfaces through many changes.
func TestReconcile(t *testing.T) {
	stubPrograms(t)
	f := mountedFolder(t)
	_, err := Load(Options{Interfaces: []string{"a"}, Connections: minConnections, Await: true})
	must.NoError(t, err)
	wantReconciled(t, "before the interface is there", "missing:a")
	links.AddVeth(t, "a", "a_peer")
	wantReconciled(t, "late", "a:tc")
	must.NoError(t, netlink.LinkDel(links.Device(t, "a")))
	wantReconciled(t, "deleted", "missing:a")
	links.AddVeth(t, "a", "a_peer")
	if s, err := ReadStatus(); err != nil || len(s.Detached) != 1 {
		t.Errorf("the status of an interface that is back: %+v, %v", s, err)
	}

	wantReconciled(t, "created again", "a:tc")

	for kind, name := range map[*hookKind]string{&entryHook: "a", &egressHook: "a", &localHook: "lo"} {
		h, err := Reconcile()
		must.NoError(t, err)
		removeHook(t, f, *kind, name)
		if len(h.links) > 0 && h.Holds() { // before Linux 6.6 hooks are filters
			t.Errorf("nobody misses the hook %q", kind.name)
		}

		wantReconciled(t, "without the hook "+kind.name, "a:tc")
	}

	must.NoError(t, sysctl.Set("net/ipv6/conf/all/forwarding", "0"))
	wantReconciled(t, "after sysctl -p", "a:tc")

	a := links.Device(t, "a")
	must.NoError(t, errors.Join(netlink.LinkSetDown(a), netlink.LinkSetName(a, "old"), netlink.LinkSetUp(a)))
	wantReconciled(t, "renamed", "old:tc")
	links.AddVeth(t, "a", "a_peer2")
	wantReconciled(t, "another has its name", "a:tc old:tc")
	must.NoError(t, netlink.LinkDel(a))
	_, err = Load(Options{Await: true})
	must.NoError(t, err)
	wantReconciled(t, "gone for good", "a:tc")

	bridge := &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "br0"}}
	must.NoError(t, errors.Join(netlink.LinkAdd(bridge), netlink.LinkSetUp(bridge), netlink.LinkSetMaster(links.Device(t, "a"), bridge)))
	wantReconciled(t, "a port", "br0:tc")
	wantReconciled(t, "a VIP to come on its bridge", "br0:tc", "br0")
	must.NoError(t, netlink.LinkDel(bridge))
	wantReconciled(t, "a port no more", "a:tc")

	for name, address := range map[string]string{"b": "198.51.100.1/24", "c": "203.0.113.1/24", "d": "2001:db8::1/64"} {
		links.AddVeth(t, name, name+"_peer")
		links.AddAddress(t, name, address)
	}

	wantReconciled(t, "not named, and not needed", "a:tc")
	server := at("198.51.100.10:80")
	server.Forwarding = lvs.Masquerade
	must.NoError(t, With(true, func(table *Table) error { return addBoth(table, ruleKey, server) }))
	if attached, err := f.attachedInterfaces(); err != nil || len(attached) != 2 {
		t.Errorf("after adding a NAT server behind b: %v, %v", attached, err)
	}

	links.AddAddress(t, "c", ruleKey.Addr.Addr().String()+"/32")
	wantReconciled(t, "the VIP on c", "a:tc b:tc c:tc")
	wantReconciled(t, "a VIP to come on d", "a:tc b:tc c:tc d:tc", "d")

	pin := f.Pin(programPrefix + tcProgDroverTc)
	must.NoError(t, os.Rename(pin, f.Pin(nextPrefix+"away")))
	must.NoError(t, netlink.LinkDel(links.Device(t, "b")))
	links.AddVeth(t, "b", "b_peer")
	links.AddAddress(t, "b", "198.51.100.1/24")
	wantReconciled(t, "attaching fails", "a:tc c:tc d:tc unhooked:b nat:true")
	must.NoError(t, With(true, func(table *Table) error { return table.DeleteService(ruleKey) }))
	must.NoError(t, os.Rename(f.Pin(nextPrefix+"away"), pin))
	wantReconciled(t, "attaching works again", "a:tc b:tc c:tc d:tc")

	must.NoError(t, os.Remove(f.RosterPath()))
	wantReconciled(t, "as an earlier version leaves it", "a:tc b:tc c:tc d:tc")
	must.NoError(t, netlink.LinkDel(links.Device(t, "d")))
	wantReconciled(t, "deleted after that", "a:tc b:tc c:tc missing:d")

	checkSharing(t, f)
}

// TestWaysToNATServers: replies may come by every next hop of a route, and out of a tunnel.
func TestWaysToNATServers(t *testing.T) {
	need.Programs(t, "ip")
	stubPrograms(t)
	mountedFolder(t)
	for _, name := range []string{"a", "b", "c", "idle"} {
		links.AddVeth(t, name, name+"_peer")
	}
	shell(t, "ip link add vx up type vxlan id 7 dstport 4789; ip link add vx_idle up type vxlan id 8 dstport 4789")
	shell(t, "ip route add 198.51.100.0/24 nexthop dev b nexthop dev c; ip route add 203.0.113.0/24 dev vx")

	_, err := Load(Options{Interfaces: []string{"a"}, Connections: minConnections})
	must.NoError(t, err)

	behindBoth := at("198.51.100.10:80")
	behindTunnel := at("203.0.113.10:80")
	behindBoth.Forwarding = lvs.Masquerade
	behindTunnel.Forwarding = lvs.Masquerade
	must.NoError(t, With(true, func(table *Table) error {
		return errors.Join(addBoth(table, ruleKey, behindBoth), table.AddDestination(ruleKey, behindTunnel))
	}))
	wantReconciled(t, "with both servers", "a:tc b:tc c:tc vx:tc")
}

// TestSlowReconcileXDP: an interface comes back at the hook that the user chose, although the programs for XDP went
// with it. Interfaces that nobody named get their hook with their address.
func TestSlowReconcileXDP(t *testing.T) {
	tier.Slow(t)
	f := mountedFolder(t)
	rigLink(t, frontName, frontMAC, "192.0.2.1/24")
	_, err := Load(Options{Connections: minConnections, Hook: pins.XDP})
	must.NoError(t, err)
	must.NoError(t, pins.DetachProgram(f.Pin(pins.LinkName(frontName))))
	wantReconciled(t, "XDP detached", "front:xdp")

	must.NoError(t, pins.DetachProgram(f.Pin(pins.LinkName(frontName))))
	must.NoError(t, netlink.LinkSetXdpFd(links.Device(t, frontName), links.PassProgram(t, "other").FD()))
	wantReconciled(t, "XDP taken", "front:tc")

	must.NoError(t, netlink.LinkDel(links.Device(t, frontName)))
	wantReconciled(t, "deleted", "missing:front")
	_, err = Upgrade(true)
	must.NoError(t, err)
	if f.hasXDP() {
		t.Fatal("the upgrade has kept the programs for XDP")
	}
	rigLink(t, frontName, frontMAC)
	wantReconciled(t, "created again", "front:xdp")

	rigLink(t, backName, backMAC, "198.51.100.1/24")
	wantReconciled(t, "a new interface", "back:tc front:xdp")
	must.NoError(t, netlink.LinkDel(links.Device(t, backName)))
	wantReconciled(t, "nobody needed it", "front:xdp")
}
