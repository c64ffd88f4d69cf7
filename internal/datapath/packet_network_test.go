package datapath

import (
	"encoding/binary"
	"fmt"
	"net"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/loopback"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestForwardingSwitchedOff: writing 0 to ip_forward, as tutorials on direct routing advise, also switches forwarding
// off on lo, and next-hop lookups then fail. Servers and clients keep the hops that they have.
func TestForwardingSwitchedOff(t *testing.T) {
	r := newScene(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		off := map[string]string{"net/ipv4/ip_forward": "0", "net/ipv6/conf/all/forwarding": "0"}
		on := map[string]string{"net/ipv4/ip_forward": "1", "net/ipv6/conf/all/forwarding": "1"}
		must.NoError(t, writeSettings(on))

		in := f.request(p, masqPort)
		out := f.reply(p)
		for _, when := range []string{"on", "off"} {
			if when == "off" {
				must.NoError(t, writeSettings(off))
				for _, name := range loopback.Sysctls {
					if value, err := sysctl.Get(name); err != nil || value != "0" {
						t.Fatalf("%s is %q, %v: the kernel does not carry the switch over to lo", name, value, err)
					}
				}
			}

			r.turn(60_000 / 2) // all hops are old
			r.wants("request, "+when, r.front, in.frame(t), xdpRedirect, f.toServer(in, lvs.Masquerade).frame(t))
			r.wants("reply, "+when, r.back, out.frame(t), xdpRedirect, f.toClient(out).frame(t))
		}
	})
}

// TestDirectorsMACChanges: an interface's new MAC (a bond that changes its active port,
// `ip link set address`) is followed with no command of ours, and without the neighbours, which the
// kernel forgets with the old MAC. No frame goes to the host meanwhile, which would reset its
// connection.
func TestDirectorsMACChanges(t *testing.T) {
	eachWay(t, func(t *testing.T, r *rig, ends map[string]int) {
		mac := net.HardwareAddr{2, 0, 0, 0, 2, 0x70}
		r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
			mac[5]++
			must.NoError(t, netlink.LinkSetHardwareAddr(links.Device(t, frontName), mac))
			in := f.request(p, routePort)
			foreign := in
			in.destination = mac
			foreign.destination = net.HardwareAddr{2, 0, 0, 0, 2, 0x99}

			before := r.outcomes()["forward route"]
			for range 3 {
				must.NoError(t, unix.Send(ends[frontName], foreign.frame(t), 0))
				must.NoError(t, unix.Send(ends[frontName], in.frame(t), 0))
				wantFrames(t, ends[backName], f.toServer(in, lvs.DirectRoute).frame(t))
			}

			if n := r.outcomes()["forward route"] - before; n != 3 {
				t.Errorf("%d frames were forwarded, want 3: those for another machine must pass", n)
			}

			var stored uint64
			must.NoError(t, r.objects.IngressMacs.Lookup(uint32(r.front), &stored))
			if stored != macWord(mac) {
				t.Errorf("the stored MAC is %#x, want %#x", stored, macWord(mac))
			}
		})
	})
}

// TestServerIdleForWeeks: a server without a packet for so long that the clock is more than half its
// range further on still has its next hop looked up.
func TestServerIdleForWeeks(t *testing.T) {
	r := newScene(t)
	f := families[0]
	in := f.request(lvs.UDP, routePort)
	moved := net.HardwareAddr{2, 0, 0, 0, 3, 0x77}

	r.wants("first", r.front, in.frame(t), xdpRedirect, f.toServer(in, lvs.DirectRoute).frame(t))
	permanent(t, r.back, f.server.String(), moved)

	for range 30 {
		r.turn(24 * 3600 * 1000) // the connection expires at one of them
	}

	r.wants("weeks later", r.front, in.frame(t), xdpRedirect, in.sent(backMAC, moved).frame(t))
}

// TestHeaderBehindThePacket: an IP packet that ends before its TCP or UDP header does has none, whatever
// the Ethernet frame is padded with.
func TestHeaderBehindThePacket(t *testing.T) {
	r := newScene(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		whole := f.request(p, routePort).frame(t)
		minimum := map[lvs.Protocol]int{lvs.TCP: 20, lvs.UDP: 8}[p]
		for _, length := range []int{0, minimum - 1} {
			frame := append([]byte(nil), whole...)
			ip := frame[14:]
			if f.header == 20 {
				binary.BigEndian.PutUint16(ip[2:], uint16(20+length))
			} else {
				binary.BigEndian.PutUint16(ip[4:], uint16(length))
			}

			r.counted(map[string]uint64{"pass malformed": 1}, func() {
				r.passes(fmt.Sprintf("%d bytes of %s", length, p), r.front, frame)
			})
		}
	})
}
