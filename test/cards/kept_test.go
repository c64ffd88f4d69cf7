//go:build kernel61

package cards

import (
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
)

// TestKept runs layouts in which a search has found a fault. It needs Linux 6.1.
func TestKept(t *testing.T) {
	addDrover(t, "drover")

	// virtio_net refuses to let go of its XDP program at a large MTU.
	for _, l := range []Layout{
		{Card: Virtio, Back: IGB, Mode: lab.TUN},
		{Card: Virtio, Bond: LACP, Mode: lab.NAT},
	} {
		l.Kernel = "6.1"
		l.Family = lab.V4
		l.MTU = Standard
		l.Event = ChangeMTU

		t.Run(string(l.Mode), func(t *testing.T) {
			t.Log(l)
			if !judge(t, l, false) {
				t.Error("ip_vs fails too")
			}
		})
	}
}
