package links

import (
	"net"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// Enter moves the test, on a thread of its own, into a new network namespace with lo up, until
// it ends.
func Enter(t *testing.T) {
	t.Helper()

	need.Root(t)
	runtime.LockOSThread()
	before, err := netns.Get()
	must.NoError(t, err)

	created, err := netns.New() // and enters it
	must.NoError(t, err)
	t.Cleanup(func() {
		created.Close()
		if err := netns.Set(before); err != nil {
			t.Errorf("leave the namespace: %v", err) // the thread stays locked and is thrown away
			return
		}

		before.Close()
		runtime.UnlockOSThread()
	})

	setUp(t)
}

// setUp readies a new namespace. Link-local addresses are usable at once, not after a second or two of
// duplicate address detection, and the kernel asks for no routers by itself.
func setUp(t *testing.T) {
	t.Helper()
	for _, name := range []string{"dad_transmits", "router_solicitations"} {
		must.NoError(t, os.WriteFile("/proc/sys/net/ipv6/conf/default/"+name, []byte("0"), 0))
	}
	must.NoError(t, netlink.LinkSetUp(Device(t, "lo")))
}

// Other makes a second namespace, which f runs in now and then.
func Other(t *testing.T) (in func(f func())) {
	t.Helper()

	here, err := netns.Get()
	must.NoError(t, err)
	other, err := netns.New()
	must.NoError(t, err)
	must.NoError(t, netns.Set(here))
	t.Cleanup(func() {
		other.Close()
		here.Close()
	})

	in = func(f func()) {
		t.Helper()
		must.NoError(t, netns.Set(other))
		defer func() { must.NoError(t, netns.Set(here)) }()
		f()
	}

	in(func() { setUp(t) })
	return in
}

// AddVeth makes a veth pair, both ends up and in this namespace.
func AddVeth(t *testing.T, name, peer string) {
	t.Helper()
	must.NoError(t, netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: name}, PeerName: peer}))
	must.NoError(t, netlink.LinkSetUp(Device(t, name)))
	must.NoError(t, netlink.LinkSetUp(Device(t, peer)))
}

// AddVethTo makes a veth pair with its second end in another namespace, both up.
func AddVethTo(t *testing.T, name, peer string, in func(func())) {
	t.Helper()

	AddVeth(t, name, peer)
	end := Device(t, peer)
	var fd netns.NsHandle
	in(func() { fd, _ = netns.Get() })
	defer fd.Close()

	must.NoError(t, netlink.LinkSetNsFd(end, int(fd)))
	in(func() { must.NoError(t, netlink.LinkSetUp(Device(t, peer))) })
}

// Device looks an interface up by name.
func Device(t *testing.T, name string) netlink.Link {
	t.Helper()
	found, err := netlink.LinkByName(name)
	if err != nil {
		t.Fatalf("interface %s: %v", name, err)
	}
	return found
}

// AddAddress adds an address such as 192.0.2.1/24, without duplicate address detection.
func AddAddress(t *testing.T, name, cidr string) {
	t.Helper()

	address, err := netlink.ParseAddr(cidr)
	must.NoError(t, err)

	if address.IP.To4() == nil {
		address.Flags = unix.IFA_F_NODAD
	}

	must.NoError(t, netlink.AddrAdd(Device(t, name), address))
}

// AddRoute adds a route through a gateway.
func AddRoute(t *testing.T, destination, gateway string) {
	t.Helper()
	_, network, err := net.ParseCIDR(destination)
	must.NoError(t, err)
	must.NoError(t, netlink.RouteAdd(&netlink.Route{Dst: network, Gw: net.ParseIP(gateway)}))
}

// PrivateRun gives the test a run folder of its own, with nothing mounted.
func PrivateRun(t *testing.T) {
	t.Helper()

	need.Root(t)
	run := t.TempDir()
	t.Setenv("DROVER_RUN", run)
	t.Cleanup(func() {
		// A mount would stay, and hold all that is pinned. If one does, the removal of the folder fails the test.
		for unix.Unmount(filepath.Join(run, "bpf"), unix.MNT_DETACH) == nil {
		}
	})
}
