package datapath

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestOutWithoutEthernet: the server is behind a tun device, which gets bare IP packets. The first one waits for
// the kernel to make a neighbour entry, and the others use it.
func TestOutWithoutEthernet(t *testing.T) {
	eachWay(t, func(t *testing.T, r *rig, ends map[string]int) {
		tun := openTun(t, "tun0")
		for _, f := range families {
			must.NoError(t, netlink.RouteAdd(&netlink.Route{
				LinkIndex: links.Device(t, "tun0").Attrs().Index, Dst: netlink.NewIPNet(f.server.AsSlice()),
			}))
		}

		r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
			for forwarding, port := range forwardings {
				in := f.request(p, port)
				must.NoError(t, unix.Send(ends[frontName], in.frame(t), 0))
				wantFrames(t, tun, f.toServer(in, forwarding).frame(t)[ethernetHeader:])
			}
		})
	})
}

func openTun(t *testing.T, name string) int {
	t.Helper()

	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENODEV) {
		t.Skip("this machine has no tun devices")
	}

	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, unix.Close(fd)) })

	request, err := unix.NewIfreq(name)
	must.NoError(t, err)
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	must.NoError(t, unix.IoctlIfreq(fd, unix.TUNSETIFF, request))
	must.NoError(t, netlink.LinkSetUp(links.Device(t, name)))

	return fd
}

// TestFirstFragmentLast: the server gets the first fragment, and then those that were held.
func TestFirstFragmentLast(t *testing.T) {
	eachWay(t, func(t *testing.T, r *rig, ends map[string]int) {
		r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
			in := f.datagram(p, masqPort)
			frames := in.fragments(t, cuts...)
			for _, later := range frames[1:] {
				r.sendCounted(t, ends[frontName], later, "hold fragment")
			}

			must.NoError(t, unix.Send(ends[frontName], frames[0], 0))
			wantFrames(t, ends[backName], f.toServer(in, lvs.Masquerade).fragments(t, cuts...)...)
		})
	})
}

// sendCounted sends a frame, and waits until the outcome is counted.
func (r *rig) sendCounted(t *testing.T, fd int, frame []byte, outcome string) {
	t.Helper()
	before := r.outcomes()[outcome]
	must.NoError(t, unix.Send(fd, frame, 0))
	must.Eventually(t, "a packet is counted as "+outcome, func() bool { return r.outcomes()[outcome] > before })
}

// TestTagsAtTC: the kernel moves a tag into the metadata before TC. A VLAN's packet is left to the VLAN's device, but
// a tag with a priority alone names no VLAN.
func TestTagsAtTC(t *testing.T) {
	r := newScene(t)
	ends := r.wire(t, byTC)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		in := f.request(p, masqPort)
		tagged := func(id byte) []byte { return slices.Insert(in.frame(t), 12, 0x81, 0, 0x60, id) }
		r.sendCounted(t, ends[frontName], tagged(7), "pass other")
		must.NoError(t, unix.Send(ends[frontName], tagged(0), 0))
		wantFrames(t, ends[backName], f.toServer(in, lvs.Masquerade).frame(t))
	})
}

// TestPriorityTags: Linux removes any number of them, so no such frame may reach the host unseen. XDP parses none, but
// that is not its driver's fault.
func TestPriorityTags(t *testing.T) {
	for name, w := range map[string]way{"at TC": byTC, "at XDP": handedToTC} {
		t.Run(name, func(t *testing.T) {
			r := newScene(t)
			f := families[0]
			ends := r.wire(t, w)
			in := f.request(lvs.UDP, masqPort)
			withTags := func(n int) []byte {
				return slices.Insert(in.frame(t), 12, slices.Repeat([]byte{0x81, 0, 0x60, 0}, n)...)
			}

			for _, n := range []int{1, 2} {
				must.NoError(t, unix.Send(ends[frontName], withTags(n), 0))
				wantFrames(t, ends[backName], f.toServer(in, lvs.Masquerade).frame(t))
			}
			r.sendCounted(t, ends[frontName], withTags(3), "drop forged")
			r.wantFallback(t, r.front, "")
		})
	}
}

// TestMarkFromOutside: a frame that arrives with the mark for TC does not get there.
func TestMarkFromOutside(t *testing.T) {
	r := newScene(t)
	r.flagDevice(t, 2, 0)

	verdict, handed := r.receive(r.front, families[0].request(lvs.TCP, routePort).frame(t))
	if source := net.HardwareAddr(handed[6:12]); verdict != xdpPass || source[0]&1 == 0 {
		t.Fatalf("verdict %d and source %s, want it passed with a multicast address", verdict, source)
	}

	r.counted(map[string]uint64{"drop forged": 1}, func() { r.drops("with the mark", r.front, handed) })
}

// TestOffloadsByRouteAndNAT: whatever a sender leaves to the device, the wire carries finished segments. The MTU is
// compared with one segment, to the byte.
func TestOffloadsByRouteAndNAT(t *testing.T) {
	r := newScene(t)
	front, back := r.plugIn(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		size := 1500 - f.reply(p).headers(t)
		carries := func(from, to cable, in, want ipPacket) {
			o, frame := in.offloaded(t, size)
			from.send(t, o, frame)
			for i, segment := range want.segments(size) {
				sameBytes(t, fmt.Sprintf("segment %d of %d bytes to %s", i, len(in.payload), in.to), segment.frame(t), to.next(t))
			}
		}

		payloads := []int{1, size, 5*size + 7, 60_000}
		if p == lvs.TCP {
			payloads = append(payloads, bigTCP)
		}

		for _, payload := range payloads {
			for forwarding, port := range forwardings {
				in := r.established(f.request(p, port), payload)
				carries(front, back, in, f.toServer(in, forwarding))
			}

			reply := f.reply(p)
			reply.flags = "A"
			reply.payload = pattern(payload)
			carries(back, front, reply, f.toClient(reply))
		}

		f.tooBig.mtu = 1500
		f.wantsError(t, front, r.established(f.request(p, routePort), 10_000), size+1, f.tooBig)
	})
}

// TestJumboHeader: NAT finds TCP behind the hop-by-hop header that BIG TCP gives to IPv6.
func TestJumboHeader(t *testing.T) {
	r := newScene(t)
	f := families[1]
	jumbo := func(s ipPacket) []byte {
		frame := changed(s.frame(t), ethernetHeader+4, 0, 0, unix.IPPROTO_HOPOPTS)
		return slices.Insert(frame, ethernetHeader+f.header, unix.IPPROTO_TCP, 0, 0xc2, 4, 0, 1, 0, 0)
	}

	var skb struct { // struct __sk_buff
		_       [10]uint32
		Ifindex uint32
		_       [33]uint32
		GSOSize uint32
	}

	skb.Ifindex = uint32(r.front)
	skb.GSOSize = 1440
	in := r.established(f.request(lvs.TCP, masqPort), 3000)
	run := ebpf.RunOptions{Data: jumbo(in), DataOut: make([]byte, 4096), Context: skb}
	_, err := r.borrowed.programsAtTC(t).DroverTc.Run(&run)
	must.NoError(t, err)
	sameBytes(t, "to the server", jumbo(f.toServer(in, lvs.Masquerade)), run.DataOut)
}
