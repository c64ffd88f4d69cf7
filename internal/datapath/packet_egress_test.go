package datapath

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// A way is the path that frames take through a rig that is attached to its interfaces.
type way string

const (
	byTC       way = "TC"
	byXDP      way = "XDP"
	handedToTC way = "XDP then TC" // no device takes frames from XDP
)

// wire attaches the rig's programs, and returns a socket at the far end of each interface.
func (r *rig) wire(t *testing.T, w way) map[string]int {
	t.Helper()

	tc := r.borrowed.programsAtTC(t)
	ends := map[string]int{}
	for i, name := range []string{frontName, backName} {
		silencePeer(t, name)
		index := uint32(links.Device(t, name).Attrs().Index)
		ingress := tc.DroverTc
		if w != byTC {
			ingress = tc.TakeFromXdp
			attachForTest(t, r.objects.DroverXdp, name)
			must.NoError(t, r.objects.XdpPorts.Put(index, index))
		}

		attachAtIngress(t, ingress, name)
		if w == byXDP {
			attachForTest(t, links.PassProgram(t, "pass_all"), name+"_peer") // or a veth takes no frames
		} else {
			r.flagDevice(t, uint32(i+1), 0)
		}

		ends[name] = listen(t, name+"_peer")
	}

	return ends
}

func (r *rig) flagDevice(t *testing.T, row, flags uint32) {
	t.Helper()
	var d directorDevice
	must.NoError(t, r.objects.Devices.Lookup(row, &d))
	d.Flags = flags
	must.NoError(t, r.objects.Devices.Put(row, d))
}

// eachWay runs a test with a scene that is wired in each way.
func eachWay(t *testing.T, test func(t *testing.T, r *rig, ends map[string]int)) {
	t.Helper()

	for _, w := range []way{byTC, byXDP, handedToTC} {
		t.Run(string(w), func(t *testing.T) {
			r := newScene(t)
			test(t, r, r.wire(t, w))
		})
	}
}

// wantFrames waits for frames to arrive in this order.
func wantFrames(t *testing.T, fd int, frames ...[]byte) {
	t.Helper()
	for i, frame := range frames {
		must.Eventually(t, fmt.Sprintf("frame %d arrives", i+1), func() bool { return arrives(t, fd, frame) })
	}
}

// TestEgress sends real frames and looks for them at the far end of the wire, because a test run does not show where a
// redirect goes.
func TestEgress(t *testing.T) { eachWay(t, testEgress) }

func testEgress(t *testing.T, r *rig, ends map[string]int) {
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		route := f.request(p, routePort)
		masq := f.request(p, masqPort)
		exceeded := f.request(p, routePort)
		exceeded.hops = 1

		rows := []struct {
			name    string
			arrives string
			in      []byte
			leaves  string
			out     []byte
		}{
			{"to the server, DR", frontName, route.frame(t), backName, f.toServer(route, lvs.DirectRoute).frame(t)},
			{"to the server, NAT", frontName, masq.frame(t), backName, f.toServer(masq, lvs.Masquerade).frame(t)},
			{"to the client", backName, f.reply(p).frame(t), frontName, f.toClient(f.reply(p)).frame(t)},
			{"answer", frontName, exceeded.frame(t), frontName, f.answer(t, exceeded, f.exceeded).frame(t)},
		}

		for _, row := range rows {
			must.NoError(t, unix.Send(ends[row.arrives], row.in, 0))
			must.Eventually(t, row.name+" leaves by "+row.leaves, func() bool { return arrives(t, ends[row.leaves], row.out) })
		}
	})
}

// attachForTest attaches an XDP program to an interface for the test.
func attachForTest(t *testing.T, program *ebpf.Program, name string) {
	t.Helper()
	attached, err := link.AttachXDP(link.XDPOptions{Program: program, Interface: links.Device(t, name).Attrs().Index})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, attached.Close()) })
}

// listen opens a socket that gets every frame that arrives at an interface.
func listen(t *testing.T, name string) int {
	t.Helper()
	return listenOn(t, links.Device(t, name).Attrs().Index)
}

// listenOn is listen for an interface's index; 0 stands for all.
func listenOn(t *testing.T, index int) int {
	t.Helper()

	all := int(bigEndian(unix.ETH_P_ALL))
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, all)
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, unix.Close(fd)) })

	must.NoError(t, unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: bigEndian(unix.ETH_P_ALL), Ifindex: index}))
	return fd
}

// arrives reads what has arrived, and reports whether the frame was among it.
func arrives(t *testing.T, fd int, frame []byte) bool {
	t.Helper()

	buffer := make([]byte, 2048)
	for {
		n, err := unix.Read(fd, buffer)
		if err == unix.EAGAIN {
			return false
		}

		must.NoError(t, err)
		if bytes.Equal(buffer[:n], frame) {
			return true
		}
	}
}
