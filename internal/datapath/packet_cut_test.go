package datapath

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// cutLengths maps IP lengths to those of the fragments that Linux makes for an MTU of 1,400.
var cutLengths = map[int][]int{
	1399: {1399}, 1400: {1400}, 1401: {1396, 25}, 1500: {1396, 124}, 2776: {1396, 1400}, 2777: {1396, 1396, 25},
	wideMTU: {1396, 1396, 1396, 1396, 1396, 1396, 744},
}

// cutsAll sends a packet in each length, and in fragments that are too large. after returns it as it must leave.
func (n narrowing) cutsAll(t *testing.T, in ipPacket, after func(ipPacket) ipPacket) {
	t.Helper()

	for length, want := range cutLengths {
		in = in.sized(length)
		if diff := cmp.Diff(want, n.carries(t, after(in), in.frame(t))); diff != "" {
			t.Errorf("%d bytes to %v: fragments (-want +got):\n%s", length, in.to, diff)
		}
	}

	in = in.sized(4500)
	n.carries(t, after(in), in.fragments(t, 1480, 64, 1480)...)
}

// TestCut: without DF, a packet that does not fit arrives in fragments, by every method and in both directions.
func TestCut(t *testing.T) {
	eachCutScene(t, func(t *testing.T, s cutScene) {
		onOneCPU(t)
		f := families[0]
		for _, p := range protocols {
			flow := s.openFullNAT(fullNATPools[0], p, clientPort)
			n := s.narrow(t, backName, 1400)
			for forwarding, port := range forwardings {
				n.cutsAll(t, f.request(p, port), func(in ipPacket) ipPacket { return f.toServer(in, forwarding) })
			}

			n.cutsAll(t, flow.request, flow.toServer)
			n = s.narrow(t, frontName, 1400)
			n.cutsAll(t, f.reply(p), f.toClient)
			n.cutsAll(t, flow.reply, flow.toClient)
		}

		sctp := f.request(lvs.SCTP, masqPort).sized(3000)
		s.narrow(t, backName, 1400).carries(t, f.toServer(sctp, lvs.Masquerade), sctp.frame(t))
	})
}

// TestCutInTunnels: each tunnel packet holds a fragment, so the server has no outer ones to reassemble.
func TestCutInTunnels(t *testing.T) {
	eachCutScene(t, func(t *testing.T, s cutScene) {
		n := s.narrow(t, backName, 1500)
		s.eachTunnel(t, func(t *testing.T, p tunnelPool) {
			if p.inner.vip.Is6() {
				return
			}

			onOneCPU(t)
			n.overhead = p.overhead()

			in := p.inner.request(lvs.UDP, p.port)
			most := n.mtu - n.overhead
			for length, pieces := range map[int]int{most: 1, most + 1: 2, 4000: 3} {
				in = in.sized(length)
				if got := n.carries(t, in.sent(backMAC, serverMAC(p.host)), in.frame(t)); len(got) != pieces {
					t.Errorf("%d bytes left as %v, want %d packets", length, got, pieces)
				}
			}

			in = in.sized(3000)
			n.carries(t, in.sent(backMAC, serverMAC(p.host)), in.fragments(t, 1480, 1480)...)
		})
	})
}

// TestCutWithoutPathDiscovery: with pmtu_disc=0 a tunnel takes a packet of any size, as in ip_vs.
func TestCutWithoutPathDiscovery(t *testing.T) {
	s := newCutScene(t, byTC)
	p := tunnelPools()[0]
	s.tune("pmtu_disc", "0")

	n := s.narrow(t, backName, 1500)
	in := p.large(t, 1500)
	n.overhead = p.overhead()
	n.anyID = true
	n.carries(t, in.sent(backMAC, serverMAC(p.host)), in.frame(t))
}

// TestCutForNAT64: a server's packet stays whole if it fits, and is cut to 1,280 otherwise.
func TestCutForNAT64(t *testing.T) {
	eachCutScene(t, func(t *testing.T, s cutScene) {
		onOneCPU(t)

		for _, p := range protocols {
			f := s.openFullNAT(nat64Pool, p, clientPort)
			for _, row := range []struct {
				mtu, length int
				want        []int
			}{
				{1500, 1480, []int{1500}},
				{1500, 1481, []int{1280, 277}},
				{1400, 1380, []int{1400}},
				{1400, 1381, []int{1280, 177}},
				{2000, 1481, []int{1280, 277}},
				{1500, 3000, []int{1280, 1280, 564}},
			} {
				in := f.reply.sized(row.length)
				want := f.toClient(in)
				in.noChecksum = row.length == 3000
				if diff := cmp.Diff(row.want, s.narrow(t, frontName, row.mtu).carries(t, want, in.frame(t))); diff != "" {
					t.Errorf("%d bytes for an MTU of %d (-want +got):\n%s", row.length, row.mtu, diff)
				}
			}

			in := f.reply.sized(3000)
			if got := s.narrow(t, frontName, 1500).carries(t, f.toClient(in), in.fragments(t, 1240, 1480)...); slices.Max(got) != 1280 {
				t.Errorf("fragments left as %v, want at most 1280 bytes", got)
			}

			// A client's fragments, and its packets of up to 1,280 bytes, have no DF in IPv4.
			n := s.narrow(t, backName, 1280)
			in = f.request.sized(3000)
			n.carries(t, f.toServer(in), in.fragments(t, 1448, 1448)...)
		}

		f := s.openFullNAT(nat64Pool, lvs.UDP, clientPort)
		n := s.narrow(t, backName, 1000)
		in := f.request.sized(1280)

		n.anyID = true
		n.carries(t, f.toServer(in), in.frame(t))
	})
}

// TestCutForNarrowPath: after a router's "packet too big", NAT64 cuts for that client, as an IPv6 sender would. The
// server need not heed the error, because its packets have no DF.
func TestCutForNarrowPath(t *testing.T) {
	const pathMTU = 1400
	s := newCutScene(t, byTC)
	onOneCPU(t)
	n := s.narrow(t, frontName, 1500)
	leavesAs := func(when string, f fullNATFlow, length int, want ...int) {
		t.Helper()
		in := f.reply.sized(length)
		if diff := cmp.Diff(want, n.carries(t, f.toClient(in), in.frame(t))); diff != "" {
			t.Errorf("%d bytes %s (-want +got):\n%s", length, when, diff)
		}
	}

	first := s.openFullNAT(nat64Pool, lvs.UDP, clientPort)
	tooBig := first.front.tooBig
	tooBig.mtu = pathMTU
	report, _ := first.fromOutside(t, tooBig, icmpError{}, 8)
	s.receive(s.front, report.frame(t))

	next := s.openFullNAT(nat64Pool, lvs.UDP, clientPort+1)
	leavesAs("that fit the path", next, pathMTU-20, pathMTU)
	leavesAs("that don't fit", next, pathMTU-19, 1280, 177)

	request := first.front.otherClient(lvs.UDP, nat64Pool.port)
	s.receive(s.front, request.frame(t))
	leavesAs("to another client", s.flowOf(nat64Pool, request), 1480, 1500)

	s.turn(600_000)
	leavesAs("after ten minutes", s.openFullNAT(nat64Pool, lvs.UDP, clientPort+2), 1480, 1500)
}

// TestCutLongest: the kernel adds headers only to packets of under 16 KiB. docs/known-problems.md
// promises 15,000 bytes.
func TestCutLongest(t *testing.T) {
	s := newCutScene(t, byTC)
	f := families[0]
	onOneCPU(t)
	n := s.narrow(t, backName, 1500)
	for _, name := range []string{frontName, frontName + "_peer"} {
		must.NoError(t, netlink.LinkSetMTU(links.Device(t, name), 20_000))
	}

	in := f.request(lvs.UDP, routePort).sized(15_000)
	n.carries(t, f.toServer(in, lvs.DirectRoute), in.frame(t))

	n.from.send(t, offloads{}, in.sized(17_000).frame(t))
	must.Eventually(t, "the longer one is counted", func() bool { return s.outcomes()["drop resize"] == 1 })
}

// TestCutOffloads: the kernel finishes checksums and splits GSO packets before they are cut.
func TestCutOffloads(t *testing.T) {
	s := newCutScene(t, byTC)
	f := families[0]
	onOneCPU(t)

	pools := tunnelPools()
	pool := pools[slices.IndexFunc(pools, func(p tunnelPool) bool { return p.name == "gue-csum IPv4 in IPv6" })]
	for _, p := range protocols {
		flow := s.openFullNAT(nat64Pool, p, clientPort)
		for _, row := range []struct {
			out      string
			overhead int
			in       ipPacket
			after    func(ipPacket) ipPacket
		}{
			{backName, 0, s.established(f.request(p, masqPort), 0), func(in ipPacket) ipPacket { return f.toServer(in, lvs.Masquerade) }},
			{backName, pool.overhead(), s.established(f.request(p, pool.port), 0), func(in ipPacket) ipPacket { return in.sent(backMAC, serverMAC(pool.host)) }},
			{frontName, 0, flow.reply, flow.toClient},
		} {
			n := s.narrow(t, row.out, 1400)
			size := 1500 - row.in.headerBytes()
			n.overhead = row.overhead

			for _, length := range []int{1500, 5000} {
				in := row.in.sized(length)
				o, frame := in.offloaded(t, size)
				n.from.send(t, o, frame)
				for _, segment := range in.segments(size) {
					n.reassembles(t, row.after(segment))
				}
			}
		}
	}
}

// TestCutIsCounted: the server counts the packet once. The outcomes count it, and then each piece.
func TestCutIsCounted(t *testing.T) {
	s := newCutScene(t, byTC)
	f := families[0]
	n := s.narrow(t, backName, 1400)
	in := f.request(lvs.UDP, routePort).sized(3000)
	s.counted(map[string]uint64{"hold cut": 1, "forward route": 1, "forward fragment": 2}, func() {
		n.carries(t, f.toServer(in, lvs.DirectRoute), in.frame(t))
	})

	service, err := s.table.Service(f.service(lvs.UDP, routePort))
	must.NoError(t, err)
	if got := service.Stats; got.InPkts != 1 || got.InBytes != 3000 {
		t.Errorf("the service counts %d packets and %d bytes, want 1 and 3000", got.InPkts, got.InBytes)
	}

	// No fragment can describe data beyond 64 KB.
	n.from.send(t, offloads{}, in.fragment(t, in.transport(t)[:64], 0, true))
	n.to.next(t)

	s.counted(map[string]uint64{"hold cut": 1, "drop fragment": 1}, func() {
		n.from.send(t, offloads{}, in.fragment(t, pattern(1480), 0xffff&^7-1400, true))
		must.Eventually(t, "the fragment is dropped", func() bool { return s.outcomes()["drop fragment"] > 0 })
	})
}

// TestCutKeepsTheCardsSum: a receiver behind veth still uses it. A test run fails if it is wrong.
func TestCutKeepsTheCardsSum(t *testing.T) {
	const pieceAt = ethernetHeader + 22 // of struct carrier
	r := newScene(t)
	f := families[0]
	for _, length := range []int{1600, 1601} {
		in := f.request(lvs.UDP, routePort).sized(length)
		_, carrier := r.receive(r.front, in.frame(t))
		for i, want := range f.toServer(in, lvs.DirectRoute).fragments(t, 1480) {
			binary.NativeEndian.PutUint16(carrier[pieceAt:], uint16(i+1))
			run := ebpf.RunOptions{Data: carrier, DataOut: make([]byte, 2048), Flags: unix.BPF_F_TEST_SKB_CHECKSUM_COMPLETE}
			_, err := r.borrowed.programsAtTC(t).SendSegment.Run(&run)
			if errors.Is(err, unix.EINVAL) { // an older kernel
				run.Flags = 0
				_, err = r.borrowed.programsAtTC(t).SendSegment.Run(&run)
			}

			must.NoError(t, err)
			sameBytes(t, "a piece", want, run.DataOut)
		}
	}
}
