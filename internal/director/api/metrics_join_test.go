package api

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// TestServerInfo: in a group of services, each server has the port that its traffic is counted under.
func TestServerInfo(t *testing.T) {
	t.Parallel()

	at := netip.MustParseAddrPort
	var got []string
	collectServerInfo(func(_ *prometheus.Desc, _ float64, labels ...string) { got = append(got, strings.Join(labels, " ")) }, &status.VirtualStatus{
		Name:     "web",
		Services: []lvs.ServiceKey{{Protocol: lvs.TCP, Addr: at("192.0.2.100:443")}, {Mark: 7}},
		Servers: []status.ServerStatus{
			{Name: "direct", Address: at("192.0.2.11:80"), Forwarding: "Route"},
			{Name: "nat", Address: at("192.0.2.12:8080"), Forwarding: "Masq"},
		},
	})

	want := []string{
		"web direct tcp/192.0.2.100:443 192.0.2.11:443", "web nat tcp/192.0.2.100:443 192.0.2.12:8080",
		"web direct mark/7 192.0.2.11:0", "web nat mark/7 192.0.2.12:8080",
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("labels (-want +got):\n%s", diff)
	}
}
