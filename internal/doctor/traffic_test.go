package doctor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestLookAtIPVS(t *testing.T) {
	for _, method := range []lvs.Forwarding{lvs.Masquerade, lvs.DirectRoute, lvs.Tunnel} {
		for _, forged := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(method, "192.0.2.")
				s.IPVS = true
				s.machines[1].noRouteBack = true
				s.connect(farAway, forged)

				f := &Facts{Director: s.Director, Host: s.host}
				f.derive()
				time.Sleep(100 * time.Millisecond)

				seen, _ := f.look(s, time.Now(), nil)
				time.Sleep(2850 * time.Millisecond) // the rounding of Expires differs most
				_, _ = f.look(s, time.Now(), seen)
				if got := f.servers[1].far.halfOpen; len(got) != 1 || got[0].repeated() == forged {
					t.Errorf("%v, with a single SYN %v: got the handshakes %v", method, forged, got)
				}
			})
		}
	}
}

func TestAServerThatHasLeftMayHaveStuckClients(t *testing.T) {
	s := &server{history: &history{}, siblings: new([]*server)}
	if s.looksReal([]handshake{{client: farAway}}) {
		t.Error("one SYN looks like a real client")
	}
}
