package datapath

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestOptionsOnThisHost: local clients are balanced, and a local server's replies get the VIP.
func TestOptionsOnThisHost(t *testing.T) {
	const localPort = 8001
	r := newScene(t)
	r.table.network = new(nexthop.Resolver)
	defer r.table.network.Close()
	tc := r.borrowed.programsAtTC(t)

	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		in := f.request(p, masqPort).with(longOptions)
		in.source = make([]byte, 6)
		in.destination = make([]byte, 6)
		out := r.atEgress(tc.LeaveByLo, in.frame(t))
		sameBytes(t, "a local client's", f.toServer(in, lvs.Masquerade).frame(t), out)

		server := f.destination(serverPort, lvs.Masquerade, 1)
		server.Addr = netip.AddrPortFrom(f.director(), serverPort)
		r.addService(f.service(p, localPort), server)
		request := f.request(p, localPort).with(longOptions)
		r.wants("to a local server", r.front, request.frame(t), xdpPass, request.dnat(server.Addr).frame(t))

		reply := f.reply(p).snat(server.Addr).with(longOptions)
		want := reply.snat(request.to).fragments(t, 32)
		for i, frame := range reply.fragments(t, 32) {
			sameBytes(t, "a local server's", want[i], r.atEgress(tc.LeaveByInterface, frame))
		}
	})
}

// TestOptionsCut: each piece has the options, and less data for that. NAT64 removes them first.
func TestOptionsCut(t *testing.T) {
	eachCutScene(t, func(t *testing.T, s cutScene) {
		onOneCPU(t)
		f := families[0]
		pool := tunnelPools()[0]
		n := s.narrow(t, backName, 1400)

		in := f.request(lvs.UDP, masqPort).sized(2740).with(longOptions)
		got := n.carries(t, f.toServer(in, lvs.Masquerade), in.frame(t))
		if diff := cmp.Diff([]int{1396, 1396, 108}, got); diff != "" {
			t.Errorf("fragments (-want +got):\n%s", diff)
		}

		in = f.request(lvs.UDP, pool.port).sized(3000).with(longOptions)
		n.overhead = pool.overhead()
		n.carries(t, in.sent(backMAC, serverMAC(pool.host)), in.frame(t))

		flow := s.openFullNAT(nat64Pool, lvs.UDP, clientPort)
		in = flow.reply.sized(3000).with(longOptions)
		s.narrow(t, frontName, 1500).carries(t, flow.toClient(in), in.frame(t))
	})
}

// TestOptionsWithOffloads: the options count towards each segment's size, and an answer inherits no offload.
func TestOptionsWithOffloads(t *testing.T) {
	r := newTunnelScene(t)
	front, back := r.plugIn(t)

	for _, f := range families {
		for _, o := range []ipOptions{shortOptions, longOptions} {
			in := r.established(f.request(lvs.TCP, masqPort).with(o), 5000)
			size := 1500 - in.headers(t)
			offloads, frame := in.offloaded(t, size)
			front.send(t, offloads, frame)
			for i, want := range f.toServer(in, lvs.Masquerade).segments(size) {
				sameBytes(t, fmt.Sprintf("%s, %s, segment %d", f.name, o.name, i), want.frame(t), back.next(t))
			}

			offloads, frame = in.offloaded(t, size+1)
			r.counted(map[string]uint64{"answer too_big": 1}, func() {
				front.send(t, offloads, frame)
				front.next(t)
			})
		}

		in := r.established(f.request(lvs.TCP, routePort).with(longOptions), 100)
		r.receive(r.front, in.frame(t))
		_, err := r.table.Reset(f.service(lvs.TCP, routePort), f.destination(routePort, lvs.DirectRoute, 1).Addr)
		must.NoError(t, err)
		offloads, frame := in.offloaded(t, 1000)
		front.send(t, offloads, frame)
		sameBytes(t, f.name+", reset", resetOf(t, in.with(ipOptions{})), front.next(t))
	}

	r.eachTunnel(t, func(t *testing.T, p tunnelPool) {
		onOneCPU(t)
		request := p.inner.request(lvs.TCP, p.port).with(longOptions)
		for _, payload := range []int{100, 5000} {
			r.turn(1000) // so that it does not follow the last packet through lo
			r.wantsSegments(t, front, back, r.established(request, payload), 1000)
		}
	})
}

// TestOptionsBeyondFirstBuffer: XDP leaves a frame to TC if the options push the ports out of its first buffer.
func TestOptionsBeyondFirstBuffer(t *testing.T) {
	r := newScene(t)
	f := families[1]
	in := f.request(lvs.TCP, masqPort).with(longOptions)
	frame := in.frame(t)
	want := f.toServer(in, lvs.Masquerade).frame(t)

	for first := ethernetHeader; first <= len(frame) && !t.Failed(); first++ {
		r.counted(map[string]uint64{"forward masq_in": 1}, func() {
			_, out := r.receiveSplit(t, r.front, frame, first)
			sameBytes(t, fmt.Sprintf("%d bytes first", first), want, out)
		})
	}
}
