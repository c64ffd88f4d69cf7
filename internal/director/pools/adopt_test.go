package pools

import (
	"net/netip"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestAdopt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vs := virtual(1, 11, 12)
		vs.RealServers[0].Checks[0].StartDown = true // alpha
		s := newScene(t, vs)
		left := lvs.ServiceState{Service: vs.Template, Destinations: []lvs.Destination{
			vs.RealServers[0].Destination, {Addr: netip.MustParseAddrPort("198.51.100.99:80"), Weight: 1},
		}}
		left.ServiceKey = vs.Services[0]
		s.table.services = []lvs.ServiceState{left}
		s.inherits = true
		s.run()
		defer s.end()

		s.wants("at the start", "TCP 192.0.2.1:80 wrr: 198.51.100.99:80=1 198.51.100.11:80=1")
		s.report("100.12", true)
		s.report("100.11", false)
		s.wants("after the first checks", "TCP 192.0.2.1:80 wrr: 198.51.100.99:80=1 198.51.100.12:80=1")
	})
}
