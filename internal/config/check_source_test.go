package config

import (
	"maps"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
)

func TestCheckVIPs(t *testing.T) {
	vips := func(cidr string) []vrrpconf.VIP { return []vrrpconf.VIP{{Prefix: netip.MustParsePrefix(cidr)}} }
	pool := func(service string, forwarding lvs.Forwarding) VirtualServer {
		return VirtualServer{
			Services:    []lvs.ServiceKey{{Addr: netip.MustParseAddrPort(service)}},
			RealServers: []RealServer{{Destination: lvs.Destination{Forwarding: forwarding}}},
		}
	}

	got := (*Config).CheckVIPs(&Config{
		VRRP: vrrpconf.VRRP{
			Instances:       []vrrpconf.Instance{{VIPs: vips("198.51.100.254/24"), Excluded: vips("2001:db8::100/64")}},
			StaticAddresses: vips("192.0.2.1/24"),
		},
		VirtualServers: []VirtualServer{
			pool("[2001:db8::100]:80", lvs.DirectRoute), pool("[2001:db8::100]:443", lvs.Masquerade),
			pool("192.0.2.100:80", lvs.Masquerade),
		},
	})

	addr := netip.MustParseAddr
	want := map[netip.Addr]bool{addr("198.51.100.254"): false, addr("2001:db8::100"): true}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
