package machines

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
)

// TestQuietDuties: a port must be quiet only if quick_probe needs it, because the server's reset bypasses the director.
func TestQuietDuties(t *testing.T) {
	p := plan{servers: map[netip.Addr]duties{}}
	server := netip.MustParseAddrPort("192.0.2.11:80")
	for _, row := range []struct {
		port       uint16
		forwarding lvs.Forwarding
		quickProbe bool
	}{
		{80, lvs.DirectRoute, true},
		{80, lvs.Tunnel, true},
		{443, lvs.Tunnel, true},
		{0, lvs.DirectRoute, true},
		{81, lvs.DirectRoute, false},
		{81, lvs.Tunnel, false},
		{82, lvs.Masquerade, true},
		{83, lvs.Masquerade, false},
	} {
		key := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.AddrPortFrom(netip.MustParseAddr("192.0.2.100"), row.port)}
		p.addServer(&lvs.Destination{Addr: server, Forwarding: row.forwarding}, []lvs.ServiceKey{key}, row.quickProbe)
	}

	if loud := p.servers[server.Addr()].loud; len(loud) != 1 || loud[0].String() != "192.0.2.100:81" {
		t.Errorf("the services without quick_probe are %v", loud)
	}
	if diff := cmp.Diff([]uint16{80, 443}, p.servers[server.Addr()].quiet); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
