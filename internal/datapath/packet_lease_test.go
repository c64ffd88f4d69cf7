package datapath

import (
	"testing"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"

	"github.com/drover-lvs/drover/test/must"
)

// TestLease: while a lease lasts, ARP requests and solicitations for the VIP reach the host. After it runs out they are
// dropped, until the address must have expired. Then they reach the host again.
func TestLease(t *testing.T) {
	r := newScene(t)
	asks := map[string][]byte{"ARP": arpFrame(t)}
	for _, f := range families {
		if f.vip.Is6() {
			solicitation := append([]byte{135, 0, 0, 0, 0, 0, 0, 0}, f.vip.AsSlice()...)
			asks["neighbour solicitation"] = f.rest(t, layers.IPProtocolICMPv6, gopacket.Payload(append(solicitation, make([]byte, 8)...)))
		}
	}

	for what, frame := range asks {
		for _, f := range families {
			must.NoError(t, r.table.SetVIPs([]VIP{{Addr: f.vip, Lasts: time.Minute}}))
		}

		r.passes(what+" while the lease lasts", r.front, frame)

		for ago, dropped := range map[time.Duration]bool{time.Second: true, 4 * time.Second: true, 5 * time.Second: false} {
			if !dropped {
				r.endLeases(ago)
				r.passes(what+" when it ran out "+ago.String()+" ago", r.front, frame)
			} else if verdict := r.verdictAfterLeases(t, ago, frame); verdict != xdpDrop {
				t.Errorf("%s when it ran out %v ago: verdict %d, want a drop", what, ago, verdict)
			}
		}

		for _, f := range families {
			must.NoError(t, r.table.SetVIPs([]VIP{{Addr: f.vip}}))
		}

		r.passes(what+" without a lease", r.front, frame)
	}
}

// endLeases sets the leases of both VIPs to have run out some time ago.
func (r *rig) endLeases(ago time.Duration) {
	r.t.Helper()
	for _, f := range families {
		must.NoError(r.t, r.table.maps.Leases.Put(mapped(f.vip), leaseDeadline(-ago)))
	}
}

// verdictAfterLeases returns the verdict for a frame that arrives some time after the leases ran out, or at most 400 ms
// later. Leases go by the real clock, so it repeats a run that a busy machine has delayed for longer.
func (r *rig) verdictAfterLeases(t *testing.T, ago time.Duration, frame []byte) (verdict uint32) {
	t.Helper()

	must.Eventually(t, "a run that is not delayed", func() bool {
		begin := time.Now()
		r.endLeases(ago)
		verdict, _ = r.receive(r.front, frame)
		return time.Since(begin) < 400*time.Millisecond
	})

	return verdict
}
