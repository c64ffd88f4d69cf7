package machines

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/lvs"
)

func TestDrainCountsCopies(t *testing.T) {
	a := agentAt(11)
	servers := map[lvs.ServiceKey][]lvs.Destination{}
	add := func(service string, d lvs.Destination) {
		key := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort(service)}
		d.Addr = netip.AddrPortFrom(a.address, 80)
		a.services = append(a.services, key)
		servers[key] = []lvs.Destination{d}
	}

	add("192.0.2.100:80", lvs.Destination{ActiveConns: 2})
	add("192.0.2.101:80", lvs.Destination{ActiveConns: 5})
	add("192.0.2.101:443", lvs.Destination{Weight: 1}) // after a takeover it would get connections
	add("192.0.2.100:443", lvs.Destination{ActiveConns: 1})

	own := netip.MustParseAddr("192.0.2.100")
	standby := netip.MustParseAddr("192.0.2.101")
	want := &wire.DrainProgress{Connections: 8, Forwards: []netip.Addr{own}, Copies: map[netip.Addr]int{standby: 5}, Kept: []string{a.services[2].Text()}}
	if diff := cmp.Diff(want, a.progressIn(servers, []netip.Addr{standby}), cmpopts.EquateComparable(own)); diff != "" {
		t.Errorf("progress (-want +got):\n%s", diff)
	}
}
