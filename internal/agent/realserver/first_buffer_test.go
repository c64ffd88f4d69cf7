package realserver

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// emptyFirstBuffer is how mlx5 delivers every frame at a large MTU.
const emptyFirstBuffer = 0

// runSplit is runXDP on a kernel whose test runs can split a frame.
func (r *rig) runSplit(frame []byte, firstBuffer int) (verdict uint32, out []byte) {
	r.t.Helper()

	verdict, out, err := r.runXDP(frame, firstBuffer)
	if errors.Is(err, unix.EINVAL) {
		r.t.Skip("this kernel's test runs can't choose the length of the first buffer")
	}

	must.NoError(r.t, err)
	return verdict, out
}

// TestHeadersBeyondFirstBuffer ends the first buffer at each byte of each tunnel's headers. Every
// packet is unpacked once, and counted once.
func TestHeadersBeyondFirstBuffer(t *testing.T) {
	const ect0, ce = 2, 3
	r := newRig(t)
	wantCounted := map[string]uint64{}
	wantLeft := uint64(0)

	for _, w := range tunnels {
		for _, out := range families {
			for _, in := range families {
				packet := inner(t, in, in.vip, ect0, 100)
				wrapped := w.wrap(t, out, in, ce, packet)
				want := frame(t, in, inner(t, in, in.vip, ce, 100))

				for first := emptyFirstBuffer; first < len(wrapped)-100; first++ {
					verdict, got := r.runSplit(wrapped, first)
					name := fmt.Sprintf("%s, %s in %s, %d bytes in the first buffer", w.name, in.name, out.name, first)
					check(t, name, uint32(xdpPass), verdict)
					check(t, name, want, got)

					wantCounted["decap "+w.counter]++
					if first < len(wrapped)-len(packet) {
						wantLeft++
					}
				}
			}
		}
	}

	left, err := sum(r.objects.LeftToTc, 0)
	must.NoError(t, err)
	check(t, "left to TC", wantLeft, left)
	check(t, "counters", wantCounted, r.counted())
}

func TestGuardsBeyondFirstBuffer(t *testing.T) {
	r := newRig(t)
	forVIP := tunnels[0].wrap(t, v4, v4, 0, inner(t, v4, v4.vip, 0, 100))
	forServer := tunnels[0].wrap(t, v4, v4, 0, inner(t, v4, v4.server, 0, 100))

	verdict, out := r.runSplit(forServer, emptyFirstBuffer)
	check(t, "verdict without a VIP", uint32(xdpPass), verdict)
	check(t, "frame without a VIP", forServer, out)

	r.set(Config{VIPs: []netip.Addr{v4.vip}, Sources: []netip.Addr{v4.client}})
	verdict, _ = r.runSplit(forVIP, emptyFirstBuffer)
	check(t, "verdict on another sender", uint32(xdpDrop), verdict)

	// A driver may also pass a frame without showing it to XDP.
	verdict, _, err := runAtTC(r.objects.DroverDecapRest, forVIP, 0)
	must.NoError(t, err)
	check(t, "verdict on another sender, past XDP", uint32(xdpDrop), verdict)
	check(t, "counters", map[string]uint64{"pass not_vip": 1, "drop source": 2}, r.counted())
}

func TestFragmentsBeyondFirstBuffer(t *testing.T) {
	r := newFragmentRig(t)
	packet := inner(t, v4, v4.vip, 0, 1000)
	all := fragments(tunnels[0].wrap(t, v4, v4, 0, packet), 1, 400)

	r.runSplit(all[0], emptyFirstBuffer)
	_, out := r.runSplit(all[1], emptyFirstBuffer)
	check(t, "frame", frame(t, v4, packet), out)
	check(t, "counters", map[string]uint64{"hold reassembly": 1, "decap ipip": 1}, r.counted())
}
