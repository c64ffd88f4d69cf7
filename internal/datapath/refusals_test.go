package datapath

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// refusingScene is wired so that XDP redirects to a veth that takes no frames.
func refusingScene(t *testing.T, connections uint32) (*rig, map[string]int) {
	t.Helper()

	r := newRig(t, connections)
	f := families[0]
	r.addService(f.service(lvs.UDP, routePort), f.destination(routePort, lvs.DirectRoute, 1))

	ends := r.wire(t, handedToTC)
	r.flagDevice(t, 2, deviceTakes)
	return r, ends
}

// TestRefusals: a refused frame is counted with its device, and the next one goes by TC. Other programs' frames are
// not counted.
func TestRefusals(t *testing.T) {
	r, ends := refusingScene(t, 4096)
	r.traceRefusals(t)
	f := families[0]
	in := f.request(lvs.UDP, routePort)

	t.Run("another namespace with the same indexes", func(t *testing.T) {
		// Any size would do, and other tests load the programs for TC with this size too.
		other, ends := refusingScene(t, spliceConnections)
		other.sendCounted(t, ends[frontName], in.frame(t), "forward route")
	})

	must.NoError(t, r.objects.XdpPorts.Delete(uint32(r.back))) // as if it ran another program
	byBack := in
	byBack.destination = backMAC
	r.sendCounted(t, ends[backName], byBack.frame(t), "forward route")

	r.sendCounted(t, ends[frontName], in.frame(t), "drop device")
	must.NoError(t, unix.Send(ends[frontName], in.frame(t), 0))
	wantFrames(t, ends[backName], f.toServer(in, lvs.DirectRoute).frame(t))

	got, err := readRefusals(&r.objects.directorMaps)
	must.NoError(t, err)

	want := []Refusal{{backName, "it takes no frames from XDP", 1}}
	older := []Refusal{{backName, "it has no transmit queue for XDP", 1}} // before Linux 6.3
	if diff := cmp.Diff(want, got); diff != "" && !slices.Equal(older, got) {
		t.Errorf("refusals (-want +got):\n%s", diff)
	}

	counted, err := readCounters(r.objects.Outcomes, r.objects.Lanes)
	must.NoError(t, err)
	if n := Forwarded(counted); n != 2 {
		t.Errorf("%d packets are forwarded, want 3 less the refused one", n)
	}
}
