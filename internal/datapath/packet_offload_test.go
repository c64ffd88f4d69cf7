package datapath

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// established opens a connection, and returns its next packet, with a payload of the given size.
func (r *rig) established(s ipPacket, payload int) ipPacket {
	r.t.Helper()
	r.receive(r.front, s.frame(r.t))
	s.flags = "A"
	s.payload = pattern(payload)
	return s
}

// headers returns the bytes in front of a packet's payload.
func (s ipPacket) headers(t *testing.T) int {
	t.Helper()
	s.payload = nil
	return len(s.packet(t))
}

// maskSegment is maskTunnel for a segment: GSO counts the outer identification up, with DF too.
func maskSegment(t *testing.T, frame []byte) []byte {
	t.Helper()
	frame = maskTunnel(t, frame)
	if ip := frame[ethernetHeader:]; ip[0]>>4 == 4 {
		clear(ip[4:6])
	}
	return frame
}

// TestOffloadsInTunnels: whatever a sender leaves to the device, the wire carries the frames that XDP makes of the
// finished segments.
func TestOffloadsInTunnels(t *testing.T) {
	r := newTunnelScene(t)
	front, back := r.plugIn(t)
	r.eachTunnel(t, func(t *testing.T, p tunnelPool) {
		for _, protocol := range protocols {
			request := p.inner.request(protocol, p.port)
			size := 1500 - p.overhead() - request.headers(t)

			most := 0xffff - p.overhead() - request.headers(t) // for the outer header's length field
			payloads := []int{1, size, 2 * size, 5*size + 7, most, most + 1, most + p.overhead()}
			if protocol == lvs.TCP {
				payloads = append(payloads, bigTCP)
			}

			r.subtest(t, protocol.String(), func(t *testing.T) {
				onOneCPU(t) // each has its own queue of received frames
				for _, payload := range payloads {
					r.turn(1000) // so that it does not follow the last packet through lo
					r.wantsSegments(t, front, back, r.established(request, payload), size)
				}
			})
		}
	})
}

// inTunnel returns the frames that XDP makes of a packet's segments.
func (r *rig) inTunnel(t *testing.T, in ipPacket, size int) (frames [][]byte) {
	t.Helper()
	for _, segment := range in.segments(size) {
		_, out := r.receive(r.front, segment.frame(t))
		frames = append(frames, maskSegment(t, out))
	}
	return frames
}

func (c cable) wantsInTunnel(t *testing.T, frames [][]byte) {
	t.Helper()
	for i, want := range frames {
		sameBytes(t, fmt.Sprintf("segment %d of %d", i+1, len(frames)), want, maskSegment(t, c.next(t)))
	}
}

func (r *rig) wantsSegments(t *testing.T, front, back cable, in ipPacket, size int) {
	t.Helper()

	want := r.inTunnel(t, in, size)
	before := r.outcomes()["forward tunnel"]
	o, frame := in.offloaded(t, size)
	front.send(t, o, frame)
	back.wantsInTunnel(t, want)
	if n := r.outcomes()["forward tunnel"] - before; n != 1 {
		t.Errorf("%d bytes were counted as %d packets, want 1", len(frame), n)
	}
}

// wantsError sends a packet with offloads, and expects an ICMP error that quotes it as it was sent.
func (f family) wantsError(t *testing.T, c cable, in ipPacket, size int, kind icmpError) {
	t.Helper()

	o, frame := in.offloaded(t, size)
	c.send(t, o, frame)
	in.payload = in.payload[:min(len(in.payload), size)]

	want := f.answer(t, in, kind)
	want.quote = frame[ethernetHeader:][:len(want.quote)]
	sameBytes(t, fmt.Sprintf("error %d about %d bytes", kind.kind, len(frame)), want.frame(t), c.next(t))
}

// TestOffloadsInErrors: an error inherits no offload from its packet, or the device would write a checksum into it.
func TestOffloadsInErrors(t *testing.T) {
	r := newTunnelScene(t)
	front, _ := r.plugIn(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		for _, payload := range []int{0, 1, 1000, 60_000} {
			refused := f.request(p, emptyPort)
			last := r.established(f.request(p, masqPort), payload)
			refused.payload = last.payload
			last.hops = 1
			f.wantsError(t, front, refused, 1000, f.unreachable)
			f.wantsError(t, front, last, 1000, f.exceeded)
		}
	})

	r.eachTunnel(t, func(t *testing.T, p tunnelPool) {
		tooBig := p.inner.tooBig
		tooBig.mtu = uint16(1500 - p.overhead())
		for _, protocol := range protocols {
			in := r.established(p.inner.request(protocol, p.port), 10_000)
			p.inner.wantsError(t, front, in, int(tooBig.mtu)-in.headers(t)+1, tooBig)
		}
	})
}

func TestOffloadsInResets(t *testing.T) {
	r := newScene(t)
	front, _ := r.plugIn(t)
	for _, f := range families {
		in := r.established(f.request(lvs.TCP, routePort), 0)
		r.receive(r.front, in.frame(t))
		_, err := r.table.Reset(f.service(lvs.TCP, routePort), f.destination(routePort, lvs.DirectRoute, 1).Addr)
		must.NoError(t, err)

		for _, payload := range []int{0, 1, 60_000, bigTCP} {
			for _, in.flags = range []string{"A", "F"} {
				in.payload = pattern(payload)
				o, frame := in.offloaded(t, 1000)
				front.send(t, o, frame)
				sameBytes(t, fmt.Sprintf("%s, %s with %d bytes", f.name, in.flags, payload), resetOf(t, in), front.next(t))
			}
		}
	}
}
