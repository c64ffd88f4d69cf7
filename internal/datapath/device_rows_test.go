package datapath

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

func TestEveryInterfaceGetsARow(t *testing.T) {
	for name, indexOf := range map[string]func(n uint32) uint32{
		"consecutive":          func(n uint32) uint32 { return 2 + n },
		"a table's size apart": func(n uint32) uint32 { return 2 + n*(maxDevices-firstHashedRow) },
		"two runs":             func(n uint32) uint32 { return 2 + n/2 + n%2*(maxDevices-firstHashedRow) },
	} {
		rows := deviceRows{}
		for n := range uint32(attach.MaxInterfaces) {
			rows.reserve(indexOf(n))
		}

		if len(rows) != attach.MaxInterfaces {
			t.Errorf("%s: %d interfaces have a row", name, len(rows))
		}
	}
}

// TestFreeRowBeforeOwn: a deleted interface leaves a free row. Another interface keeps its own, which Go has described.
func TestFreeRowBeforeOwn(t *testing.T) {
	r := newScene(t)
	described := must.Get(readDevices(r.objects.Devices))[2]
	must.NoError(t, r.objects.Devices.Put(uint32(2), directorDevice{}))
	must.NoError(t, r.objects.Devices.Put(uint32(3), described))

	r.wantSent(t, "from a later row", r.front, xdpRedirect)
	if d, taken := must.Get(readDevices(r.objects.Devices))[2]; taken {
		t.Errorf("interface %d has taken a second row", d.Ifindex)
	}
}

// TestHighRow: the programs find the row that Go would choose, and TC gets all its bits.
func TestHighRow(t *testing.T) {
	r := newScene(t)
	f := families[0]
	ends := r.wire(t, handedToTC)

	want := deviceRows{1: must.Get(readDevices(r.objects.Devices))[1]}
	for row := range candidateRows(uint32(r.back)) {
		if row != 1 && len(want) < lowRows+3 {
			want[row] = directorDevice{Ifindex: 1_000_000 + row}
			must.NoError(t, r.objects.Devices.Put(row, want[row]))
		}
	}
	want.reserve(uint32(r.back))

	in := f.request(lvs.UDP, routePort)
	must.NoError(t, unix.Send(ends[frontName], in.frame(t), 0))
	wantFrames(t, ends[backName], f.toServer(in, lvs.DirectRoute).frame(t))

	sameInterface := cmp.Comparer(func(a, b directorDevice) bool { return a.Ifindex == b.Ifindex })
	if diff := cmp.Diff(want, must.Get(readDevices(r.objects.Devices)), sameInterface); diff != "" {
		t.Errorf("rows (-want +got):\n%s", diff)
	}
}

func TestStoreDevice(t *testing.T) {
	mine := directorDevice{Ifindex: 7, Flags: deviceTakes, Mac: 1, Mtu: 1500}
	paused := mine
	paused.Flags |= devicePaused

	for _, row := range []struct {
		name               string
		was, stored, after directorDevice
	}{
		{"a free row", directorDevice{}, mine, mine},
		{"a pause stays", directorDevice{Ifindex: 7, Flags: deviceTX | devicePaused}, mine, paused},
		{"a packet took the row", directorDevice{Ifindex: 8}, mine, directorDevice{Ifindex: 8}},
		{"freeing", paused, directorDevice{}, directorDevice{}},
	} {
		storeDevice(&row.was, row.stored)
		if row.was != row.after {
			t.Errorf("%s: %+v, want %+v", row.name, row.was, row.after)
		}
	}
}

func TestManyInterfaces(t *testing.T) { loadMany(t, 70) }

func TestSoakMostInterfaces(t *testing.T) {
	tier.Slow(t)
	loadMany(t, attach.MaxInterfaces)

	const refusal = "extra gets no hook: the data path takes at most 4,096 interfaces"
	rigLink(t, "extra", backMAC)
	if _, err := Load(Options{Interfaces: []string{"extra"}}); err == nil || err.Error() != refusal {
		t.Errorf("one more: %v, want %q", err, refusal)
	}

	links.AddAddress(t, "extra", "203.0.113.1/24")
	health := must.Get(Reconcile())
	status := must.Get(ReadStatus())
	want := []string{strings.Replace(refusal, "gets", "has", 1)}
	if diff := cmp.Diff([][]string{want, want}, [][]string{health.Problems(), status.Problems()}); diff != "" {
		t.Errorf("problems of a repair and of status (-want +got):\n%s", diff)
	}
}

// loadMany loads the data path on that many interfaces, as on a director with many VLANs. It then
// sends a datagram from the first to a NAT server behind each of the others, and the reply back.
func loadMany(t *testing.T, count int) {
	mountedFolder(t)
	f := families[1]
	rigLink(t, frontName, frontMAC, "2001:db8:2::1/64")
	permanent(t, links.Device(t, frontName).Attrs().Index, "2001:db8:2::fe", routerMAC)
	links.AddRoute(t, "2001:db8:1::/64", "2001:db8:2::fe")

	// Link-local addresses on thousands of interfaces would take the kernel minutes.
	must.NoError(t, sysctl.Set("net/ipv6/conf/default/addr_gen_mode", "1"))
	servers := make([]netip.Addr, count-1)
	for n := range servers {
		servers[n] = addSegment(t, n)
	}
	loaded, err := Load(Options{Connections: 2 * attach.MaxInterfaces})
	must.NoError(t, err)
	// The kernel would remove the hooks with the namespace, and block all changes to any network meanwhile.
	t.Cleanup(func() { must.NoError(t, Unload()) })
	if len(loaded.Interfaces) != count || len(loaded.Warnings) > 0 {
		t.Fatalf("%d interfaces, with the warnings %q", len(loaded.Interfaces), loaded.Warnings)
	}

	must.NoError(t, With(true, func(table *Table) error {
		for n, server := range servers {
			d := lvs.Destination{Addr: netip.AddrPortFrom(server, serverPort), Forwarding: lvs.Masquerade, Weight: 1}
			must.NoError(t, addBoth(table, f.service(lvs.UDP, uint16(1+n)), d))
		}
		return nil
	}))

	// One socket serves all far ends, because closing one takes the kernel milliseconds.
	ends := listenOn(t, 0)
	must.NoError(t, unix.SetsockoptInt(ends, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 64<<20))
	client := links.Device(t, frontName+"_peer").Attrs().Index

	for n, server := range servers {
		f.server = server
		request := f.request(lvs.UDP, uint16(1+n))
		reply := f.reply(lvs.UDP)
		end := links.Device(t, fmt.Sprint("p", n)).Attrs().Index

		crosses(t, ends, client, request.frame(t), end, f.toServer(request, lvs.Masquerade).frame(t))
		crosses(t, ends, end, reply.frame(t), client, reply.sent(frontMAC, routerMAC).snat(request.to).frame(t))
	}
}

// crosses sends a frame by one interface, and waits for another frame to arrive at another.
func crosses(t *testing.T, fd, from int, in []byte, to int, out []byte) {
	t.Helper()
	must.NoError(t, unix.Sendto(fd, in, 0, &unix.SockaddrLinklayer{Ifindex: from}))

	buffer := make([]byte, 2048)
	must.Eventually(t, fmt.Sprintf("a frame from interface %d arrives at %d", from, to), func() bool {
		for {
			n, at, err := unix.Recvfrom(fd, buffer, 0)
			if err != nil {
				return false
			}
			if at.(*unix.SockaddrLinklayer).Ifindex == to && bytes.Equal(buffer[:n], out) {
				return true
			}
		}
	})
}

// addSegment adds the interface vN, whose far end is pN, and returns the address of a server there.
func addSegment(t *testing.T, n int) netip.Addr {
	t.Helper()
	name := fmt.Sprint("v", n)
	veth := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: name, HardwareAddr: backMAC, Flags: net.FlagUp}, PeerName: fmt.Sprint("p", n)}
	must.NoError(t, netlink.LinkAdd(veth))
	must.NoError(t, netlink.LinkSetUp(links.Device(t, veth.PeerName)))

	server := netip.MustParseAddr(fmt.Sprintf("2001:db8:3:%x::2", n))
	links.AddAddress(t, name, server.Prev().String()+"/64")
	permanent(t, veth.Index, server.String(), serverMAC(2))
	return server
}
