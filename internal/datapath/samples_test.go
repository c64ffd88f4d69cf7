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
		Client: c.request.from, Virtual: c.request.to, Destination: c.server().Addr, Forwarding: c.pool.forwarding, FromClient: client, FromServer: server,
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
		client = lvs.Side{Packets: 3, SYNs: 1, ACK: true, Bytes: 18, Opening: "GET ", Acked: 34, Gap: true, Gaps: 1, Waited: 75 * time.Millisecond}
		server = lvs.Side{Packets: 6, SYNs: 1, ACK: true, Bytes: 1134, Opening: "HTTP", Status: "503", Repeats: 3, RepeatSize: 1100, Resent: 3, Acked: 18, Greeted: true}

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
		c.wantsSides("the second status", lvs.Side{Packets: 2, SYNs: 1, ACK: true, Bytes: 17, Opening: "POST", Gap: true, Gaps: 1},
			lvs.Side{Packets: 3, SYNs: 1, ACK: true, Bytes: 39, Opening: "HTTP", Status: "500"})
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
