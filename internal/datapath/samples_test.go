package datapath

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// samplesOf returns the samples of a service.
func (r *rig) samplesOf(k lvs.ServiceKey) (found []lvs.Sample) {
	r.t.Helper()

	all, err := r.table.Samples()
	must.NoError(r.t, err)

	for _, s := range all { //nolint:gocritic // a test's few copies
		if s.Virtual == k.Addr {
			found = append(found, s)
		}
	}

	return found
}

func (c *talk) wantsSides(when string, client, server lvs.Side) lvs.Sample {
	c.t.Helper()

	got := c.samplesOf(c.service.ServiceKey)
	want := []lvs.Sample{{
		Protocol: lvs.TCP, Client: c.request.from, Virtual: c.request.to, Destination: c.server().Addr, Forwarding: c.pool.forwarding, FromClient: client, FromServer: server,
	}}
	if diff := cmp.Diff(want, got, cmpopts.IgnoreTypes(time.Time{}), cmpopts.EquateComparable(netip.AddrPort{})); diff != "" {
		c.t.Fatalf("%s (-want +got):\n%s", when, diff)
	}

	return got[0]
}

// TestSampleFollowsBothSides has a server whose sequence numbers wrap around.
func TestSampleFollowsBothSides(t *testing.T) {
	const get, answer = "GET / HTTP/1.0\r\n\r\n", "HTTP/1.1 503 Service Unavailable\r\n"
	eachTalk(t, 0, func(t *testing.T, c *talk) {
		c.turn(1000)
		c.shake()
		client := lvs.Side{Packets: 1, SYNs: 1}
		server := lvs.Side{Packets: 1, SYNs: 1}
		c.wantsSides("SYN-ACK", client, server)

		c.turn(50)
		c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1, data: get})
		c.fromServer(tcpSegment{flags: "A", ack: clientISN + 1 + uint32(len(get)), data: answer})

		for range 4 {
			c.fromServer(tcpSegment{flags: "A", seq: uint32(len(answer)), ack: clientISN + 1 + uint32(len(get)), data: strings.Repeat("x", 1100)})
		}

		c.turn(75)
		c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1 + uint32(len(get)), ack: uint32(len(answer))}.with(nop, nop, sack(2000, 2100)))
		client = lvs.Side{Packets: 3, SYNs: 1, ACK: true, Bytes: 18, FirstFlight: 18, Opening: "GET / HTTP/1", Acked: 34, Gap: true, Gaps: 1, Waited: 75 * time.Millisecond}
		server = lvs.Side{Packets: 6, SYNs: 1, ACK: true, Bytes: 1134, Opening: "HTTP/1.1 503", Repeats: 3, RepeatSize: 1100, Resent: 3, Acked: 18, Greeted: true}

		s := c.wantsSides("data", client, server)
		after := func(at time.Time) time.Duration { return at.Sub(s.Began).Round(25*time.Millisecond) / time.Millisecond }
		got := []time.Duration{after(s.FromClient.SentAt), after(s.FromClient.AckedAt), after(s.FromClient.LastAt), after(s.FromServer.LastAt)}
		if diff := cmp.Diff([]time.Duration{50, 125, 125, 50}, got); diff != "" {
			t.Errorf("the times in ms (-want +got):\n%s", diff)
		}

		duplicate := sack(1, 20)
		c.fromClient(tcpSegment{flags: "FA", seq: clientISN + 1 + uint32(len(get)), ack: uint32(len(answer))}.with(nop, nop, duplicate))
		c.fromServer(tcpSegment{flags: "R", seq: 1134})
		c.fromServer(tcpSegment{flags: "R", seq: 1134})
		client.Packets = 4
		client.FIN = true
		client.Gap = false
		server.Packets = 7
		server.RST = true
		c.wantsSides("closed", client, server)
	})
}

func TestSampleOfFastOpenAndContinue(t *testing.T) {
	const proceed = "HTTP/1.1 100 Continue\r\n\r\n"
	eachTalk(t, 0, func(_ *testing.T, c *talk) {
		c.turn(1000)
		syn := fullSYN
		syn.data = "POST / HTTP/1.1\r\n"
		c.serverGets("SYN", c.fromClient(syn), syn)
		c.fromServer(c.fullSYNACK())
		c.fromServer(tcpSegment{flags: "A", ack: clientISN + 1, data: proceed})
		c.fromClient(tcpSegment{flags: "A", seq: clientISN + 18}.with(nop, nop, stamps(clientClock, serverClock), nop, nop, sack(10, 20)))
		c.fromServer(tcpSegment{flags: "A", seq: uint32(len(proceed)), ack: clientISN + 1, data: "HTTP/1.1 500 x"})
		c.wantsSides("the second status", lvs.Side{Packets: 2, SYNs: 1, ACK: true, Bytes: 17, Opening: "POST / HTTP/", Gap: true, Gaps: 1},
			lvs.Side{Packets: 3, SYNs: 1, ACK: true, Bytes: 39, Opening: "HTTP/1.1 500"})
	})
}

func TestSampleOfALostRequestAndAnAlert(t *testing.T) {
	const alert = "\x15\x03\x03\x00\x02\x02\x28"
	eachTalk(t, 0, func(t *testing.T, c *talk) {
		c.turn(1000)
		c.shake()
		c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1 + 500})
		c.fromServer(tcpSegment{flags: "A", ack: clientISN + 1, data: alert})

		s := c.wantsSides("500 bytes are missing", lvs.Side{Packets: 2, SYNs: 1, ACK: true, Bytes: 500},
			lvs.Side{Packets: 2, SYNs: 1, ACK: true, Bytes: 7, Opening: alert})
		if !s.FromClient.SentAt.IsZero() {
			t.Errorf("the client's data has arrived at %v", s.FromClient.SentAt)
		}
	})
}

// TestSampleCountsEachGapOnce: a receiver repeats its ACK for each segment behind a gap.
func TestSampleCountsEachGapOnce(t *testing.T) {
	eachTalk(t, 0, func(_ *testing.T, c *talk) {
		c.turn(1000)
		c.shake()
		for _, ack := range []uint32{0, 0, 0, 500, 500} {
			c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1, ack: ack}.with(nop, nop, sack(2000, 2100)))
		}
		c.wantsSides("two gaps", lvs.Side{Packets: 6, SYNs: 1, ACK: true, Acked: 500, Gap: true, Gaps: 2, Greeted: true}, lvs.Side{Packets: 1, SYNs: 1})
	})
}

func TestSampleBehindTheSynProxy(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(_ *testing.T, c *talk) {
		c.turn(1000)
		c.pend()
		c.wantsSides("the cookie's ACK", lvs.Side{Packets: 1, ACK: true}, lvs.Side{})
	})
}

// TestOnlyTheSampleLeavesTheShortPath: a server gets one sample in its interval, which is followed for a limited time.
func TestOnlyTheSampleLeavesTheShortPath(t *testing.T) {
	r := newRig(t, 4096)
	f := families[0]
	key := f.service(lvs.TCP, routePort)
	r.addService(key, f.destination(routePort, lvs.DirectRoute, 1))

	quick := func(port uint16, flags byte, n int) uint64 {
		before := r.inLanes()
		for range n {
			r.receive(r.front, flow{lvs.TCP, netip.AddrPortFrom(f.client, port), key.Addr}.frame(frontMAC, flags))
		}
		return r.inLanes() - before
	}

	r.turn(1000)
	quick(1001, flagSYN, 2) // a server's first two packets look up its hop
	got := []uint64{quick(1002, flagSYN, 1), quick(1002, flagACK, 10), quick(1001, flagACK, 125), quick(1001, flagACK, 10)}
	r.turn(200)
	got = append(got, quick(1003, flagSYN, 1), quick(1003, flagACK, 10))
	r.turn(8000)
	got = append(got, quick(1003, flagACK, 10))
	if diff := cmp.Diff([]uint64{1, 10, 0, 9, 0, 0, 9}, got); diff != "" {
		t.Errorf("packets on the short path (-want +got):\n%s", diff)
	}

	samples := r.samplesOf(key)
	if len(samples) != 2 || samples[0].Client.Port() != 1001 || !samples[0].Left || !samples[1].Left || !samples[0].FromClient.BareSYN {
		t.Errorf("want two samples that were left, of bare SYNs, got %+v", samples)
	}
}

// TestSampleOfUDP has a client that asks two questions in turn, as glibc does, and a large one that comes in fragments.
func TestSampleOfUDP(t *testing.T) {
	r := newScene(t)
	for _, f := range families {
		first := f.request(lvs.UDP, masqPort)
		second, reply := first, f.reply(lvs.UDP)
		first.payload = append([]byte("question one"), pattern(288)...)
		second.payload = append([]byte("question two"), pattern(288)...)
		reply.payload = []byte("no idea")

		r.turn(5000)
		for range 3 {
			for _, frame := range append(first.fragments(t, cuts...), second.frame(t)) {
				r.receive(r.front, frame)
			}
		}

		r.receive(r.back, reply.frame(t))
		wants := func(when string, client lvs.Side, left bool) {
			got := r.samplesOf(f.service(lvs.UDP, masqPort))[0]
			server := lvs.Side{Packets: 1, Bytes: 7, Opening: "no idea", RepeatSize: 7}
			diff := cmp.Diff([]lvs.Side{client, server}, []lvs.Side{got.FromClient, got.FromServer}, cmpopts.IgnoreTypes(time.Time{}))
			if diff != "" || got.Protocol != lvs.UDP || got.Left != left {
				t.Errorf("%s: %v, left %v (-want +got):\n%s", when, got.Protocol, got.Left, diff)
			}
		}

		wants("answered", lvs.Side{Packets: 6, Bytes: 300, Opening: "question one", Repeats: 2, RepeatSize: 300}, false)
		for range 10 {
			r.receive(r.front, second.frame(t))
		}

		wants("it goes on", lvs.Side{Packets: 8, Bytes: 300, Opening: "question one", Repeats: 2, RepeatSize: 300}, true)
	}
}
