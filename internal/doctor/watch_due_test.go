package doctor

import (
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestLargeSiteIsProbedInFewPolls(t *testing.T) {
	s := newSite(lvs.DirectRoute, "192.0.2.")
	s.Services[0].Destinations = nil
	for i := range 2000 {
		addr := netip.AddrFrom4([4]byte{198, 18, byte(i >> 8), byte(i)})
		s.Services[0].Destinations = append(s.Services[0].Destinations, lvs.Destination{Addr: netip.AddrPortFrom(addr, 80), Weight: 1})
	}

	f := &Facts{Director: s.Director, Host: s.host, At: time.Now()}
	f.derive()
	if got := len(dueServers(f)); got != 200 {
		t.Errorf("%d servers in one poll, want 200", got)
	}
}
