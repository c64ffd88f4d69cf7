package api

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestRouterAddresses(t *testing.T) {
	var got []string
	gauge := func(_ *prometheus.Desc, value float64, labels ...string) {
		got = append(got, fmt.Sprint(labels, value))
	}

	vip := netip.MustParseAddr("2001:db8::1")
	for _, state := range []string{"MASTER", "BACKUP"} {
		r := status.RouterStatus{State: state, Addresses: []netip.Addr{vip, netip.MustParseAddr("fe80::1"), vip}}
		collectRouterAddresses(gauge, &r, []string{"VI_1"})
	}

	if diff := cmp.Diff([]string{"[VI_1 2001:db8::1] 1", "[VI_1 2001:db8::1] 0"}, got); diff != "" {
		t.Errorf("samples (-want +got):\n%s", diff)
	}
}
